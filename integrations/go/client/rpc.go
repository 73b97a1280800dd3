package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const (
	maxResponseBytes = 1 << 20
	// callTimeout ends a call to a node that hangs, so that it can be retried.
	callTimeout = nodeWait + 10*time.Second

	codeInternal    = -32603
	codeUnavailable = -32005
	codeRateLimited = -32008
)

// Error is a JSON-RPC error of the node.
type Error struct {
	// Code is stable, such as "event-conflict", "unauthorized" or "forbidden".
	Code    string
	Message string
}

func (e *Error) Error() string { return fmt.Sprintf("%s (%s)", e.Message, e.Code) }

// transient marks a failure that a retry may overcome, after at least the given time.
type transient struct {
	error
	after time.Duration
}

type response struct {
	Result json.RawMessage
	Error  *struct {
		Code    int
		Message string
		Data    struct {
			Code         string
			RetryAfterMs float64
		}
	}
}

// A redirect would turn the POST into a GET, or send the event to another host.
var defaultHTTPClient = &http.Client{
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func (c *Client) endpoint() (string, error) {
	address, err := url.Parse(c.URL)
	if err != nil || address.Scheme != "http" && address.Scheme != "https" || address.Host == "" {
		return "", errors.New("the URL of the node must be like https://node.example:8480")
	}
	if strings.ContainsFunc(strings.TrimSpace(c.Token), func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", errors.New("the token contains characters that no token has")
	}
	address.Path = strings.TrimSuffix(strings.TrimRight(address.Path, "/"), "/rpc") + "/rpc"
	return address.String(), nil
}

func (c *Client) call(ctx context.Context, endpoint, method string, params, result any) error {
	body, err := marshal(map[string]any{"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	if token := strings.TrimSpace(c.Token); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	httpClient := c.HTTPClient
	if httpClient == nil {
		httpClient = defaultHTTPClient
	}
	reply, err := httpClient.Do(request)
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted || errors.Is(err, http.ErrSchemeMismatch) {
		return err
	}
	if err != nil {
		return transient{error: err}
	}
	defer reply.Body.Close()
	return decode(reply, result)
}

func decode(reply *http.Response, result any) error {
	body, err := io.ReadAll(io.LimitReader(reply.Body, maxResponseBytes))
	if err != nil {
		return transient{error: err}
	}
	status := reply.StatusCode
	retry := status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
	seconds, _ := strconv.ParseUint(reply.Header.Get("Retry-After"), 10, 16)
	after := time.Duration(seconds) * time.Second

	var r response
	parsed := json.Unmarshal(body, &r) == nil
	switch {
	case parsed && r.Error != nil:
		err = &Error{r.Error.Data.Code, r.Error.Message}
		retry = retry || r.Error.Code == codeUnavailable || r.Error.Code == codeRateLimited || r.Error.Code == codeInternal
		after = max(after, time.Duration(r.Error.Data.RetryAfterMs)*time.Millisecond)
	case parsed && status == http.StatusOK && json.Unmarshal(r.Result, result) == nil:
		return nil
	default:
		err = fmt.Errorf("the server's response (HTTP %d) is not that of a node; check the URL", status)
	}
	if retry {
		return transient{err, after}
	}
	return err
}
