package ijson

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

func TestParseCanonicalNamesTheFault(t *testing.T) {
	for text, want := range map[string]string{
		``:                      "empty",
		`{"a":1`:                "truncated",
		`{"a":1,"\u0061":2}`:    "duplicate",
		`"\ud800"`:              "surrogate",
		"\"\xff\"":              "UTF-8",
		"\ufeff{}":              "byte order mark",
		`1e999`:                 "range of a double",
		`{}{}`:                  "other data",
		"{}\n":                  "white space",
		`{"b":1,"a":2}`:         "not canonical",
		`1.0`:                   "not canonical",
		strings.Repeat("[", 65): "nested",
	} {
		if err := ParseCanonical([]byte(text), "test").Err(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error about %q", text, err, want)
		}
	}
}

func TestFirstFaultHasItsPath(t *testing.T) {
	o := Parse([]byte(` {"list": [1, -2, "x"]} `), "file").Object()
	for item := range o.Get("list").Items(0, 3) {
		item.Whole()
	}
	o.Get("missing").Str()
	if err := o.Err(); err == nil || !strings.HasPrefix(err.Error(), "file.list[1] must be a whole number") {
		t.Errorf("got %v", err)
	}
}

func walk(v Value) {
	switch v.Kind() {
	case '{':
		o := v.Object()
		for _, name := range o.Names() {
			walk(o.Get(name))
		}
	case '[':
		for item := range v.Items(0, len(v.Raw())) {
			walk(item)
		}
	case '"':
		v.Str()
	}
}

// Whatever is accepted must be JSON by the standard library, readable, and have a stable canonical form.
func FuzzParse(f *testing.F) {
	f.Add([]byte(`{"b": [1, 2.50, -0, 1e21, null, true], "a": {"\u00e9\ud83d\ude00": "\n"}}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		v := Parse(data, "input")
		if v.Err() != nil {
			return
		}
		walk(v)
		canonical := v.Canonical()
		again := ParseCanonical(canonical, "canonical form")
		if !json.Valid(data) || v.Err() != nil || again.Err() != nil || !bytes.Equal(again.Raw(), canonical) {
			t.Errorf("%q: %v, %v", data, v.Err(), again.Err())
		}
	})
}
