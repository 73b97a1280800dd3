// Command qat-verify verifies the proofs of a Quantum Audit Trail ledger offline. Its options, verdicts and exit codes
// are those of "qat verify". Run it with --help for the details.
package main

import (
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"

	"quantum-audit-trail.example/qat/verify"
)

const (
	exitVerified  = 0
	exitInvalid   = 1
	exitUsage     = 2
	exitFile      = 5
	exitUndecided = 6
	exitNotShown  = 8
)

//go:embed usage.txt
var usage string

func main() {
	os.Exit(run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// reporter prints the results for people or for programs.
type reporter interface {
	verified(input string, result *verify.Result, a *arguments) error
	failed(input string, f failure)
}

func run(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	a, err := parseArguments(args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, usage)
		return exitVerified
	}
	var report reporter = textReporter{stdout, stderr}
	if err == nil && a.json || err != nil && slices.Contains(args, "--json") {
		report = jsonReporter{stdout}
	}
	if err != nil {
		report.failed("", failure{exit: exitUsage, code: "usage", message: err.Error() + ". See: qat-verify --help"})
		return exitUsage
	}
	options, err := a.options()
	if err != nil {
		f := failureOf(err)
		report.failed("", f)
		return f.exit
	}
	status := exitVerified
	for _, path := range a.paths {
		exit := exitVerified
		result, err := a.verify(path, stdin, options)
		if err == nil {
			err = report.verified(path, result, a)
		}
		if err != nil {
			f := failureOf(err)
			report.failed(path, f)
			exit = f.exit
		} else if a.inquiry != nil && len(result.Completeness.NotShown()) > 0 {
			exit = exitNotShown
		}
		// The first failure counts, as in "qat verify".
		if status == exitVerified || status == exitNotShown && exit != exitVerified {
			status = exit
		}
	}
	return status
}

// failure has the exit code and the error code that "qat verify" gives for the same cause.
type failure struct {
	exit                int
	code, step, message string
}

func (f failure) Error() string { return f.message }

func failureOf(err error) failure {
	if f, ok := errors.AsType[failure](err); ok {
		return f
	}
	f := failure{exit: exitFile, code: "file", message: err.Error()}
	if fault, ok := errors.AsType[*verify.Error](err); ok {
		f.step = fault.Code
	}
	switch {
	case errors.Is(err, verify.ErrInvalid):
		f.exit, f.code = exitInvalid, "verification-failed"
	case errors.Is(err, verify.ErrUndecided):
		f.exit, f.code = exitUndecided, "not-judged"
	}
	return f
}
