package ijson

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// MaxWhole is the largest whole number, 2^53 - 1.
const MaxWhole = 1<<53 - 1

// Value is a part of a validated document, or a member that is missing from it.
type Value struct {
	raw  []byte
	path string
	err  *error // shared by all values of the document
}

// Err returns the first fault found in the document so far.
func (v Value) Err() error { return *v.err }

// Failf records a fault of this value, unless the document has one already. The message follows the value's path.
func (v Value) Failf(format string, args ...any) {
	if *v.err == nil {
		*v.err = fmt.Errorf("%s %s", v.path, fmt.Sprintf(format, args...))
	}
}

// Raw returns the value as it is spelled in the document.
func (v Value) Raw() []byte { return v.raw }

// Exists reports whether the value is in the document.
func (v Value) Exists() bool { return len(v.raw) > 0 }

// Kind returns one of n, f, t, ", 0, { and [, or zero if the value is missing or the document has a fault.
func (v Value) Kind() jsontext.Kind {
	if v.Err() != nil {
		return 0
	}
	return jsontext.Value(v.raw).Kind()
}

func (v Value) expect(kind jsontext.Kind, what string) bool {
	if !v.Exists() {
		v.Failf("is missing")
	} else if v.Kind() != kind {
		v.Failf("must be %s", what)
	}
	return v.Err() == nil
}

// Str returns a string of any length.
func (v Value) Str() string {
	if !v.expect('"', "a string") {
		return ""
	}
	text, err := jsontext.AppendUnquote(nil, v.raw)
	if err != nil {
		v.Failf("is not a valid string: %v", err)
	}
	return string(text)
}

// Text returns a string for which [IsText] holds.
func (v Value) Text(limit int) string {
	text := v.Str()
	if !IsText(text, limit) {
		v.Failf("must be a text of 1 to %d bytes without control characters", limit)
	}
	return text
}

// IsText reports whether s has 1 to limit bytes, and neither control characters nor noncharacters.
func IsText(s string, limit int) bool {
	return s != "" && len(s) <= limit && !strings.ContainsFunc(s, func(r rune) bool {
		return r < 0x20 || r >= 0x7f && r <= 0x9f || r >= 0xfdd0 && r <= 0xfdef || r&0xfffe == 0xfffe
	})
}

// Constant requires the string want.
func (v Value) Constant(want string) {
	if v.Str() != want {
		v.Failf("must be %q", want)
	}
}

// Whole returns a number from 0 to [MaxWhole] without sign, fraction or exponent.
func (v Value) Whole() uint64 { return v.Between(0, MaxWhole) }

// Between returns a whole number from low to high.
func (v Value) Between(low, high uint64) uint64 {
	if !v.expect('0', "a number") {
		return 0
	}
	n, err := strconv.ParseUint(string(v.raw), 10, 64)
	if err != nil || n < low || n > high {
		v.Failf("must be a whole number from %d to %d", low, high)
		return 0
	}
	return n
}

// Items iterates over an array of low to high elements, and stops at the first fault.
func (v Value) Items(low, high int) iter.Seq[Value] {
	return func(yield func(Value) bool) {
		if !v.expect('[', "an array") {
			return
		}
		count := 0
		for raw := range v.children() {
			if count++; count > high {
				break
			}
			if !yield(Value{raw, v.path + "[" + strconv.Itoa(count-1) + "]", v.err}) {
				return
			}
		}
		if count < low || count > high {
			v.Failf("must have %d to %d elements", low, high)
		}
	}
}

// children iterates over the elements of an array, or over the alternating names and values of an object.
func (v Value) children() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		decoder := newDecoder(v.raw)
		_, err := decoder.ReadToken()
		for err == nil && v.Err() == nil && decoder.PeekKind() != ']' && decoder.PeekKind() != '}' {
			var child jsontext.Value
			if child, err = decoder.ReadValue(); err == nil {
				end := int(decoder.InputOffset())
				if !yield(v.raw[end-len(child) : end : end]) {
					return
				}
			}
		}
		if err != nil {
			v.Failf("is not valid JSON: %v", err)
		}
	}
}

// Object is a value whose members can be looked up.
type Object struct {
	Value
	members map[string][]byte
}

// Object returns an object with any members.
func (v Value) Object() Object {
	o := Object{v, map[string][]byte{}}
	if !v.expect('{', "an object") {
		return o
	}
	var name []byte
	for raw := range v.children() {
		if name == nil {
			name = raw
			continue
		}
		o.members[Value{name, v.path, v.err}.Str()], name = raw, nil
	}
	return o
}

// Only rejects members with other names. A missing member is a fault once it is read.
func (o Object) Only(names ...string) Object {
	for _, name := range o.Names() {
		if !slices.Contains(names, name) {
			o.Failf("has the unknown member %.64q; if a newer release wrote it, upgrade", name)
		}
	}
	return o
}

// Names returns the sorted names of the members.
func (o Object) Names() []string { return slices.Sorted(maps.Keys(o.members)) }

// Get returns a member, which may be missing.
func (o Object) Get(name string) Value { return Value{o.members[name], o.path + "." + name, o.err} }
