package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"time"

	"quantum-audit-trail.example/qat/verify"
)

// unsupported are options of "qat verify". They are refused by name, so that nobody takes their checks for done.
var unsupported = map[string]string{
	"tsa-roots":   "time stamps",
	"compromised": "compromised keys",
	"disclosed":   "disclosed values",
}

type arguments struct {
	paths                           []string
	policy, checkpoint, keys, event string
	trustBundled, json              bool
	inquiry                         *verify.Inquiry
}

// parseArguments accepts options before, between and after the paths.
func parseArguments(args []string) (*arguments, error) {
	a := &arguments{}
	var question verify.Question
	var kind, from, to string
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.BoolVar(&a.trustBundled, "trust-bundled-policy", false, "")
	flags.BoolVar(&a.json, "json", false, "")
	for name, target := range map[string]*string{
		"policy": &a.policy, "checkpoint": &a.checkpoint, "keys": &a.keys, "event": &a.event, "from": &from, "to": &to, "kind": &kind,
		"source": &question.Source, "type": &question.Type, "subject": &question.Subject, "submitter": &question.Submitter,
	} {
		flags.Func(name, "", setOnce(target))
	}
	for name := range unsupported {
		flags.BoolFunc(name, "", func(string) error { return nil })
	}
	for len(args) > 0 {
		if err := flags.Parse(args); err != nil {
			return nil, err
		}
		rest := flags.Args()
		if parsed := len(args) - len(rest); len(rest) == 0 || parsed > 0 && args[parsed-1] == "--" {
			a.paths = append(a.paths, rest...)
			break
		}
		a.paths, args = append(a.paths, rest[0]), rest[1:]
	}
	var err error
	flags.Visit(func(f *flag.Flag) {
		if what, found := unsupported[f.Name]; found {
			err = fmt.Errorf(`--%s is not supported: this program does not check %s. Use "qat verify"`, f.Name, what)
		}
	})
	if err != nil {
		return nil, err
	}
	if a.inquiry, err = parseInquiry(question, kind, from, to); err != nil {
		return nil, err
	}
	return a, a.check()
}

// setOnce refuses what would silently drop a check: an empty value, such as an unset variable, or a second one.
func setOnce(target *string) func(string) error {
	return func(value string) error {
		if value == "" || *target != "" {
			return errors.New("it needs exactly one value that is not empty")
		}
		*target = value
		return nil
	}
}

func (a *arguments) check() error {
	switch {
	case len(a.paths) == 0:
		return errors.New("give the path of a proof")
	case a.policy != "" && a.checkpoint != "", a.trustBundled && a.policy+a.checkpoint != "":
		return errors.New("give only one of --policy, --checkpoint and --trust-bundled-policy")
	}
	return nil
}

func parseInquiry(question verify.Question, kind, from, to string) (*verify.Inquiry, error) {
	if question == (verify.Question{}) && kind+from+to == "" {
		return nil, nil
	}
	if question == (verify.Question{}) && kind == "" {
		return nil, errors.New("--from and --to need --source, --type, --kind, --subject or --submitter")
	}
	inquiry := &verify.Inquiry{Question: question, Kind: kind}
	_, err := inquiry.Questions()
	if err != nil {
		return nil, err
	}
	if from != "" {
		inquiry.From, _, err = parseSpan(from)
	}
	if to != "" && err == nil {
		_, inquiry.To, err = parseSpan(to)
	}
	if err == nil && to != "" && !inquiry.From.Before(inquiry.To) {
		err = errors.New("--from is later than --to")
	}
	return inquiry, err
}

var quarterPattern = regexp.MustCompile(`^(\d{4})-Q([1-4])$`)

// parseSpan returns the first instant of a time, day, month or quarter, and the first one after it.
func parseSpan(text string) (start, end time.Time, err error) {
	upper := strings.ToUpper(text)
	if start, err = time.Parse(time.RFC3339, upper); err == nil {
		start = start.Truncate(time.Millisecond)
		return start, start.Add(time.Millisecond), nil
	}
	if start, err = time.Parse(time.DateOnly, upper); err == nil {
		return start, start.AddDate(0, 0, 1), nil
	}
	if start, err = time.Parse("2006-01", upper); err == nil {
		return start, start.AddDate(0, 1, 0), nil
	}
	if match := quarterPattern.FindStringSubmatch(upper); match != nil {
		year, _ := strconv.Atoi(match[1])
		quarter, _ := strconv.Atoi(match[2])
		start = time.Date(year, time.Month(3*quarter-2), 1, 0, 0, 0, 0, time.UTC)
		return start, start.AddDate(0, 3, 0), nil
	}
	return start, end, fmt.Errorf("%q is not a time such as 2026-01-31T12:00:00Z, 2026-01-31, 2026-01 or 2026-Q1", text)
}
