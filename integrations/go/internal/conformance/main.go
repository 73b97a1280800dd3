// Command conformance runs the verifier on the shared set of proofs that test/proofs/write.ts generates, and prints
// one line of JSON for each case. The test that starts it compares the answers with those of the other verifiers.
package main

import (
	"encoding/json"
	"errors"
	"log"
	"os"
	"path/filepath"
	"time"

	"quantum-audit-trail.example/qat/verify"
)

type testCase struct {
	Name, Proof, Policy, Checkpoint, Keys string
	Now                                   int64
	Asked                                 *struct {
		Question struct {
			verify.Question
			Kind string
		}
		From, To int64
	}
}

type answer struct {
	Name     string   `json:"name"`
	Verdict  string   `json:"verdict"`
	Code     string   `json:"code,omitempty"`
	Message  string   `json:"message,omitempty"`
	Entries  []entry  `json:"entries,omitzero"`
	Listed   []uint64 `json:"listed,omitzero"`
	AsOf     int64    `json:"asOf,omitempty"`
	Warnings []string `json:"warnings,omitzero"`
}

type entry struct {
	Index      uint64      `json:"index"`
	ID         verify.Hash `json:"id"`
	RecordedBy int64       `json:"recordedBy,omitempty"`
	RecordedAt int64       `json:"recordedAt,omitempty"`
	Submitter  string      `json:"submitter,omitempty"`
}

var verdicts = map[error]string{
	verify.ErrInvalid:   "invalid",
	verify.ErrMalformed: "malformed",
	verify.ErrUndecided: "undecided",
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: conformance DIR")
	}
	dir := os.Args[1]
	data, err := os.ReadFile(filepath.Join(dir, "manifest.json"))
	if err != nil {
		log.Fatal(err)
	}
	var manifest struct{ Cases []testCase }
	if err := json.Unmarshal(data, &manifest); err != nil {
		log.Fatal(err)
	}
	out := json.NewEncoder(os.Stdout)
	for _, c := range manifest.Cases {
		if err := out.Encode(c.answer(dir)); err != nil {
			log.Fatal(err)
		}
	}
}

func (c testCase) verify(dir string) (result *verify.Result, err error) {
	options := verify.Options{Now: time.UnixMilli(c.Now)}
	if c.Asked != nil {
		options.Inquiry = &verify.Inquiry{Question: c.Asked.Question.Question, Kind: c.Asked.Question.Kind, From: time.UnixMilli(c.Asked.From)}
		if c.Asked.To != 0 {
			options.Inquiry.To = time.UnixMilli(c.Asked.To)
		}
	}
	if c.Checkpoint != "" {
		options.Checkpoint, err = verify.ReadCheckpoint(filepath.Join(dir, c.Checkpoint))
	} else {
		options.Policy, err = verify.ReadPolicy(filepath.Join(dir, c.Policy))
	}
	if err == nil && c.Keys != "" {
		options.Keys, err = verify.ReadKeys(filepath.Join(dir, c.Keys))
	}
	if err != nil {
		return nil, err
	}
	return verify.File(filepath.Join(dir, c.Proof), options)
}

func (c testCase) answer(dir string) answer {
	result, err := c.verify(dir)
	if fault, ok := errors.AsType[*verify.Error](err); ok {
		return answer{Name: c.Name, Verdict: verdicts[fault.Verdict], Code: fault.Code, Message: err.Error()}
	}
	if err != nil {
		log.Fatalf("%s: %v", c.Name, err)
	}
	a := answer{Name: c.Name, Verdict: "valid", Entries: []entry{}}
	if !result.AsOf.IsZero() {
		a.AsOf = result.AsOf.Unix()
	}
	for _, warning := range result.Warnings {
		a.Warnings = append(a.Warnings, warning.Code)
	}
	if c := result.Completeness; c != nil {
		a.Listed = []uint64{}
		for _, listed := range c.List {
			a.Listed = append(a.Listed, listed.Index)
		}
	}
	for _, proved := range result.Entries {
		e := entry{Index: proved.Index, ID: proved.ID}
		if proved.Certificate != nil {
			e.RecordedBy = proved.Certificate.RecordedBy.Unix()
		}
		if proved.Recorded != nil {
			e.RecordedAt = proved.Recorded.Time.UnixMilli()
		}
		if proved.Submitter != nil {
			e.Submitter = proved.Submitter.Name
		}
		a.Entries = append(a.Entries, e)
	}
	return a
}
