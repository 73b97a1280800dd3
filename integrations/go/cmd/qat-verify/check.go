package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"quantum-audit-trail.example/qat/verify"
)

// options reads the files that the user trusts.
func (a *arguments) options() (options verify.Options, err error) {
	options.Inquiry = a.inquiry
	if a.policy != "" {
		options.Policy, err = verify.ReadPolicy(a.policy)
	} else if a.checkpoint != "" {
		options.Checkpoint, err = verify.ReadCheckpoint(a.checkpoint)
	}
	if a.keys != "" && err == nil {
		options.Keys, err = verify.ReadKeys(a.keys)
	}
	return options, err
}

func (a *arguments) verify(path string, stdin io.Reader, options verify.Options) (*verify.Result, error) {
	proof, err := open(path, stdin)
	if err != nil {
		return nil, err
	}
	trusted := cmp.Or(a.policy, a.checkpoint)
	if trusted == "" {
		options.Policy, err = proof.BundledPolicy()
		if errors.Is(err, os.ErrNotExist) && !a.trustBundled {
			return nil, untrusted("no trust policy was given")
		}
		if err != nil {
			return nil, err
		}
	}
	// A proof that contradicts its own policy is false, so it is verified even if that policy is not trusted.
	result, err := proof.Verify(options)
	switch {
	case err != nil:
		return nil, err
	case trusted == "" && !a.trustBundled:
		return nil, untrusted("the proof is consistent, but its policy is not trusted")
	case trusted != "" && cameWith(path, trusted):
		return nil, untrusted(trusted + " is not trusted, because it is in the directory of the proof")
	case a.event != "" && len(a.shownEntries(result)) == 0:
		return nil, failure{exit: exitInvalid, code: "not-found", message: fmt.Sprintf("the proof has no event with the id %q", a.event)}
	}
	return result, nil
}

// shownEntries returns the entries to print: those with the event of --event, and not the epoch leaf behind a list.
func (a *arguments) shownEntries(result *verify.Result) []verify.Entry {
	return slices.DeleteFunc(slices.Clone(result.Entries), func(entry verify.Entry) bool {
		return a.event != "" && len(a.shownEvents(entry)) == 0 || result.Completeness != nil && entry.Kind == verify.KindEpoch
	})
}

func open(path string, stdin io.Reader) (*verify.Proof, error) {
	if path == "-" {
		return verify.Read("standard input", stdin)
	}
	return verify.Open(path)
}

func untrusted(why string) error {
	return failure{exit: exitUndecided, code: "no-trusted-policy", message: "nothing is verified: " + why +
		". Anybody can create such a proof. Give a --policy from somebody you trust, or a --checkpoint that you have saved"}
}

// cameWith reports whether a file is in the directory of a proof, or is a link to the policy there.
func cameWith(proof, file string) bool {
	same := func(a, b string) bool {
		first, firstErr := os.Stat(a)
		second, secondErr := os.Stat(b)
		return firstErr == nil && secondErr == nil && os.SameFile(first, second)
	}
	if same(file, filepath.Join(proof, "policy")) {
		return true
	}
	path, _ := filepath.Abs(file)
	target, _ := filepath.EvalSymlinks(path)
	for _, dir := range []string{path, target} {
		for dir != filepath.Dir(dir) {
			if dir = filepath.Dir(dir); same(dir, proof) {
				return true
			}
		}
	}
	return false
}

// shownEvents returns the events of an entry that --event selects.
func (a *arguments) shownEvents(entry verify.Entry) []verify.Event {
	return slices.DeleteFunc(append([]verify.Event{}, entry.Events...), func(event verify.Event) bool {
		return a.event != "" && event.ID != a.event
	})
}
