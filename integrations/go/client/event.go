package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"
)

// Event is a CloudEvent. Source, Type and Subject are required.
type Event struct {
	// ID is unique for its source. Derive it from your own data, such as a build number, to make recording idempotent
	// across restarts of your program. If it is empty, a random one is generated.
	ID string
	// Source is a URI reference that names the producer, such as /ci/payments.
	Source string
	// Type says what happened, such as com.example.build.finished.
	Type string
	// Subject says to what it happened.
	Subject string
	// Time is when it happened. If it is zero, the node fills in its own.
	Time time.Time
	// Data is encoded with [encoding/json]. A [json.RawMessage] keeps the spelling of its numbers.
	Data any
	// Extensions are further attributes, such as traceparent. Their values are strings, booleans or 32-bit integers.
	Extensions map[string]any
}

func (e Event) encode() ([]byte, error) {
	attributes := map[string]any{"specversion": "1.0", "id": e.ID, "source": e.Source, "type": e.Type, "subject": e.Subject}
	if e.Source == "" || e.Type == "" || e.Subject == "" {
		return nil, errors.New("an event needs a source, a type and a subject")
	}
	if !e.Time.IsZero() {
		attributes["time"] = e.Time.UTC()
	}
	if e.Data != nil {
		attributes["data"] = e.Data
	}
	for name, value := range e.Extensions {
		if _, taken := attributes[name]; taken {
			return nil, fmt.Errorf("the extension %q would replace a field of the event", name)
		}
		attributes[name] = value
	}
	for name, value := range attributes {
		// The encoder would replace invalid bytes, so that different ids could become equal.
		if text, ok := value.(string); ok && !utf8.ValidString(text) {
			return nil, fmt.Errorf("the %s of the event is not UTF-8", name)
		}
	}
	return marshal(attributes)
}

// marshal leaves <, > and & as they are, because the ledger keeps the event for people to read.
func marshal(value any) ([]byte, error) {
	var buffer bytes.Buffer
	encoder := json.NewEncoder(&buffer)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return nil, fmt.Errorf("the event cannot be encoded: %w", err)
	}
	return buffer.Bytes(), nil
}
