package verify

import (
	"errors"
	"fmt"
)

// Every error of this package matches exactly one of these with [errors.Is].
var (
	// ErrInvalid means that the proof is false.
	ErrInvalid = errors.New("the proof is invalid")
	// ErrMalformed means that a file is missing, unreadable, too large or not in its format. That proves nothing.
	ErrMalformed = errors.New("a file is not usable")
	// ErrUndecided means that the proof may hold with another policy, checkpoint, key or clock, or a newer release.
	ErrUndecided = errors.New("the proof cannot be decided")
)

// Error says why nothing was verified.
type Error struct {
	// Verdict is ErrInvalid, ErrMalformed or ErrUndecided.
	Verdict error
	// Code names the check that failed, as in section 9 of FORMATS.md: "bad-inclusion", for example.
	Code string
	// File is the name of the malformed file.
	File string
	// Err is the cause.
	Err error
}

func (e *Error) Error() string {
	if e.File != "" {
		return fmt.Sprintf("%s is not usable: %v", e.File, e.Err)
	}
	return fmt.Sprintf("%v: %v", e.Verdict, e.Err)
}

// Unwrap returns the verdict and the cause.
func (e *Error) Unwrap() []error { return []error{e.Verdict, e.Err} }

func invalid(code, format string, args ...any) error {
	return &Error{Verdict: ErrInvalid, Code: code, Err: fmt.Errorf(format, args...)}
}

func undecided(code, format string, args ...any) error {
	return &Error{Verdict: ErrUndecided, Code: code, Err: fmt.Errorf(format, args...)}
}

func badPolicy(format string, args ...any) error {
	return &Error{Verdict: ErrMalformed, Code: "bad-policy", File: "the policy", Err: fmt.Errorf(format, args...)}
}

// malformed attributes err to a file. It returns nil for nil.
func malformed(file string, err error) error {
	if err == nil {
		return nil
	}
	return &Error{Verdict: ErrMalformed, Code: "malformed", File: file, Err: err}
}
