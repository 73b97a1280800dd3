package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"quantum-audit-trail.example/qat/client"
)

// These tests script the failures of a node. test/go runs the client against a real one.

var event = client.Event{Source: "/ci", Type: "com.example.built", Subject: "web"}

// scripted responds to each request with the next handler, and returns the bodies that it has received.
func scripted(t *testing.T, steps ...http.HandlerFunc) (*client.Client, func() []string) {
	var mutex sync.Mutex
	var bodies []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mutex.Lock()
		step := steps[min(len(bodies), len(steps)-1)]
		bodies = append(bodies, string(body))
		mutex.Unlock()
		step(w, r)
	}))
	t.Cleanup(server.Close)
	return &client.Client{URL: server.URL, Token: "sample"}, func() []string {
		mutex.Lock()
		defer mutex.Unlock()
		return bodies
	}
}

func respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

func TestRetriesTheSameBytesUntilFinal(t *testing.T) {
	c, bodies := scripted(t,
		func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		respond(502, "<html>"),
		respond(200, `{"error":{"code":-32005,"message":"no leader","data":{"code":"unavailable","retryAfterMs":1}}}`),
		respond(200, `{"result":{"id":"ab","status":"ordered","index":7}}`),
		respond(200, `{"result":{"id":"ab","status":"final","index":7,"height":2,"duplicate":true}}`),
	)
	receipt, err := c.Record(t.Context(), event)
	if err != nil {
		t.Fatal(err)
	}
	if want := (client.Receipt{EventID: receipt.EventID, EntryID: "ab", Index: 7, Height: 2, Duplicate: true}); *receipt != want {
		t.Errorf("got %+v", receipt)
	}
	sent := bodies()
	if len(sent) != 5 || receipt.EventID == "" {
		t.Fatalf("%d requests with the id %q", len(sent), receipt.EventID)
	}
	for _, body := range sent {
		if body != sent[0] || !strings.Contains(body, receipt.EventID) {
			t.Errorf("a retry differs: %s", body)
		}
	}
}

func TestDoesNotRetryWhatCannotSucceed(t *testing.T) {
	for want, step := range map[string]http.HandlerFunc{
		"taken (event-conflict)": respond(200, `{"error":{"code":-32006,"message":"taken","data":{"code":"event-conflict"}}}`),
		"HTTP 200":               respond(200, "<html>"),
		"HTTP 302":               func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusFound) },
	} {
		c, bodies := scripted(t, step)
		if _, err := c.Record(t.Context(), event); err == nil || !strings.Contains(err.Error(), want) || len(bodies()) != 1 {
			t.Errorf("got %v after %d requests, want %s", err, len(bodies()), want)
		}
	}
}

func TestReportsTheIDOfAnUnconfirmedEvent(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	c, bodies := scripted(t, respond(200, `{"result":{"id":"ab","status":"pending"}}`), func(http.ResponseWriter, *http.Request) {
		cancel()
		panic(http.ErrAbortHandler)
	})
	_, err := c.Record(ctx, event)
	unconfirmed, ok := errors.AsType[*client.UnconfirmedError](err)
	if !ok || !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "pending") ||
		!strings.Contains(bodies()[0], `"id":"`+unconfirmed.EventID+`"`) {
		t.Errorf("got %v", err)
	}
}

func TestARefusalDoesNotHideAnEarlierAttempt(t *testing.T) {
	for code, isFinal := range map[string]bool{"unauthorized": false, "event-conflict": true} {
		c, _ := scripted(t, respond(200, `{"result":{"id":"ab","status":"ordered"}}`),
			respond(200, `{"error":{"code":-32000,"message":"no","data":{"code":"`+code+`"}}}`))
		_, err := c.Record(t.Context(), event)
		_, isRefused := errors.AsType[*client.Error](err)
		_, isUnconfirmed := errors.AsType[*client.UnconfirmedError](err)
		if isRefused != isFinal || isUnconfirmed == isFinal || !strings.Contains(err.Error(), code) {
			t.Errorf("%s: got %v", code, err)
		}
	}
}

func TestSendsNoInvalidEvent(t *testing.T) {
	c, bodies := scripted(t, respond(400, ""))
	for _, e := range []client.Event{
		{Source: "/ci"},
		{Source: "/ci", Type: "t", Subject: "\xff"},
		{Source: "/ci", Type: "t", Subject: "s", Data: func() {}},
		{Source: "/ci", Type: "t", Subject: "s", Extensions: map[string]any{"id": "other"}},
	} {
		if _, err := c.Record(t.Context(), e); err == nil || len(bodies()) > 0 {
			t.Errorf("%+v: got %v", e, err)
		}
	}
}
