// Package client records events in a Quantum Audit Trail ledger through a node's JSON-RPC interface.
//
// The node signs each event for the holder of a token. [Client.Record] retries until the event is final, and a retry
// never records an event twice. Finality is the node's statement; package verify checks a proof of it.
package client

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"time"
)

const (
	// DefaultTimeout bounds [Client.Record] if its context has no deadline.
	DefaultTimeout = time.Minute

	firstBackoff = 100 * time.Millisecond
	maxBackoff   = 5 * time.Second
	// nodeWait is how long one call asks the node to wait for finality.
	nodeWait = 10 * time.Second
)

// Client is safe for concurrent use, as long as its fields are not changed.
type Client struct {
	// URL is the node's JSON-RPC address, such as https://node.example:8480.
	URL string
	// Token is an API token with the role submitter, from "qat auth token add".
	Token string
	// HTTPClient is optional. Set it to trust a private certificate authority, for example.
	HTTPClient *http.Client
}

// Receipt says where the ledger has an event.
type Receipt struct {
	// EventID is the id of the event, which Record generates if the caller gave none.
	EventID string
	// EntryID is the id of the entry that contains the event, for "qat prove".
	EntryID string
	// Index is the entry's index in the tree, and Height that of its block.
	Index, Height uint64
	// Duplicate means that the ledger had the event already, perhaps from an earlier attempt of the same call.
	Duplicate bool
}

// UnconfirmedError means that the context ended, or a retry was refused, before the node confirmed finality. The event
// may still be recorded. Recording it again with this id is safe.
type UnconfirmedError struct {
	EventID string
	// Err is why the retries ended, usually the context's error. Last is why the last attempt failed.
	Err, Last error
}

func (e *UnconfirmedError) Error() string {
	return fmt.Sprintf("event %q is not confirmed as final, and may be recorded again with the same id: %v (last attempt: %v)",
		e.EventID, e.Err, e.Last)
}

// Unwrap returns Err.
func (e *UnconfirmedError) Unwrap() error { return e.Err }

type submission struct {
	ID            string
	Status        string
	Index, Height uint64
	Duplicate     bool
}

// Record submits an event, and waits until a checkpoint certificate covers it. It retries with exponential backoff
// while the node is unreachable, overloaded or without a quorum.
//
// A refusal by the node is an [*Error]. If an attempt may have recorded the event, the error is an [*UnconfirmedError].
func (c *Client) Record(ctx context.Context, event Event) (*Receipt, error) {
	endpoint, err := c.endpoint()
	if err != nil {
		return nil, err
	}
	// Every attempt sends the same bytes with the same id, which is what makes a retry idempotent.
	if event.ID == "" {
		event.ID = rand.Text()
	}
	encoded, err := event.encode()
	if err != nil {
		return nil, err
	}
	params := map[string]any{"event": json.RawMessage(encoded), "wait": "final", "timeoutMs": nodeWait.Milliseconds()}
	if _, bounded := ctx.Deadline(); !bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, DefaultTimeout)
		defer cancel()
	}

	last := errors.New("the node did not respond")
	for backoff := firstBackoff; ; backoff = min(2*backoff, maxBackoff) {
		var result submission
		err := c.call(ctx, endpoint, "event.submit", params, &result)
		if err == nil && result.Status == "final" && result.ID != "" {
			return &Receipt{event.ID, result.ID, result.Index, result.Height, result.Duplicate}, nil
		}
		if err == nil {
			err = transient{error: fmt.Errorf("the event is %q, but not final yet", result.Status)}
		}
		retry, isTransient := errors.AsType[transient](err)
		if !isTransient {
			// Only a conflict shows that no earlier attempt has recorded the event.
			if refusal, ok := errors.AsType[*Error](err); backoff == firstBackoff || ok && refusal.Code == "event-conflict" {
				return nil, err
			}
			return nil, &UnconfirmedError{event.ID, errors.New("a retry cannot succeed"), err}
		}
		if ctx.Err() == nil {
			last = retry.error
		}
		select {
		case <-ctx.Done():
			return nil, &UnconfirmedError{event.ID, ctx.Err(), last}
		case <-time.After(max(retry.after, backoff/2+mathrand.N(backoff/2))):
		}
	}
}
