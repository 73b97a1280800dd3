// Package ijson reads the JSON of section 1 of FORMATS.md: I-JSON (RFC 7493) and its canonical form (RFC 8785).
//
// A document is validated once and then read lazily, so memory does not depend on how many values it has. The
// accessors of a [Value] return zero values after the first fault, which [Value.Err] reports.
package ijson

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/go-json-experiment/json/jsontext"
)

const (
	maxDepth = 64
	// No leaf has room for so many members. The bound keeps the detection of duplicate names cheap.
	maxMembers = 1 << 16
)

// Parse validates data as I-JSON. The name, such as "seal", begins the paths in error messages.
func Parse(data []byte, name string) Value {
	v := Value{raw: bytes.Trim(data, " \t\r\n"), path: name, err: new(error)}
	if err := validate(data); err != nil {
		v.Failf("is not valid JSON: %v", err)
	}
	return v
}

// ParseCanonical is like [Parse], but also requires the form of RFC 8785.
func ParseCanonical(data []byte, name string) Value {
	v := Parse(data, name)
	if len(v.raw) != len(data) {
		v.Failf("has white space before or after it, which an editor may have added")
	}
	if !bytes.Equal(v.Canonical(), data) {
		v.Failf("is not canonical JSON (RFC 8785)")
	}
	return v
}

// Canonical returns the value in the form of RFC 8785.
func (v Value) Canonical() []byte {
	if v.Err() != nil {
		return nil
	}
	canonical := jsontext.Value(bytes.Clone(v.raw))
	if err := canonical.Canonicalize(); err != nil {
		v.Failf("has no canonical form: %v", err)
	}
	return canonical
}

// validate adds the limits on depth and numbers to the decoder's checks of syntax, UTF-8 and duplicate names.
func validate(data []byte) error {
	if bytes.HasPrefix(data, []byte("\ufeff")) {
		return errors.New("it begins with a byte order mark")
	}
	decoder := newDecoder(data)
	for {
		token, err := decoder.ReadToken()
		if err == io.EOF || errors.Is(err, io.ErrUnexpectedEOF) {
			return errors.New("it is empty or truncated")
		}
		if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
			return fmt.Errorf("%v at byte %d", syntax.Err, syntax.ByteOffset)
		}
		if err != nil {
			return err
		}
		if token.Kind() == '0' {
			if _, err := strconv.ParseFloat(token.String(), 64); err != nil {
				return errors.New("a number is outside the range of a double")
			}
		}
		depth := decoder.StackDepth()
		if depth == 0 {
			break
		}
		if depth > maxDepth {
			return fmt.Errorf("it is nested more than %d levels deep", maxDepth)
		}
		if kind, tokens := decoder.StackIndex(depth); kind == '{' && tokens > 2*maxMembers {
			return fmt.Errorf("an object has more than %d members", maxMembers)
		}
	}
	if _, err := decoder.ReadToken(); err != io.EOF {
		return errors.New("other data follows the value")
	}
	return nil
}

// newDecoder uses a bytes.Buffer, which the decoder reads in place.
func newDecoder(data []byte) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(data))
}
