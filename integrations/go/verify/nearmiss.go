package verify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

const nearMiss = "In or near this period, the ledger recorded events that this question leaves out: "

// nearMisses has at most one warning about subjects, and one about types (section 18).
func (c *completeProof) nearMisses() (all []Warning) {
	keys := map[string]bool{}
	for _, e := range c.epochs {
		for _, r := range e.rows {
			if r.postings == nil {
				keys[r.key] = true
			}
		}
	}
	for _, what := range []string{c.missedSubject(keys), c.missedType(keys)} {
		if what != "" {
			all = append(all, Warning{"near-miss", nearMiss + what})
		}
	}
	return all
}

func (c *completeProof) missedSubject(keys map[string]bool) string {
	for _, q := range c.questions {
		if q.Subject != "" && keys[subjectNameKey(q.Subject)] {
			return fmt.Sprintf("those about versions of %q. Ask for the subject %q.", q.Subject, q.Subject+"@*")
		}
		if q.SubjectName != "" && keys[subjectKey(q.SubjectName)] {
			return fmt.Sprintf("those about %q without a version.", q.SubjectName)
		}
	}
	return ""
}

func (c *completeProof) missedType(keys map[string]bool) string {
	if slices.ContainsFunc(c.questions, func(q Question) bool { return !isDeployment(q.Type) }) {
		return ""
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		pair := strings.Split(key[1:], "\x00")
		if key[0] != 1 && key[0] != 2 || len(pair) != 2 || !utf8.ValidString(key) {
			continue
		}
		if key[0] == 2 {
			slices.Reverse(pair)
		}
		hasSource := func(q Question) bool { return matches(cmp.Or(q.Source, "*"), pair[0]) }
		hasBoth := func(q Question) bool { return hasSource(q) && matches(q.Type, pair[1]) }
		if isDeployment(pair[1]) && slices.ContainsFunc(c.questions, hasSource) && !slices.ContainsFunc(c.questions, hasBoth) {
			return fmt.Sprintf("deployments of other types, such as %q.", pair[1])
		}
	}
	return ""
}
