package verify

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// lateIndex is longer than an epoch lasts on a ledger that is in use.
const lateIndex = 48 * time.Hour

var (
	// Readers show membership changes as events of such types.
	membershipType = regexp.MustCompile(`^dev\.quantum-audit-trail\.(member|rules)\.`)
	// Readers put this before the type of an event whose submitter may not use it.
	readersPrefix = regexp.MustCompile(`^not (by administrators|by a node|proven): `)
)

// Warning says what a valid proof leaves in doubt.
type Warning struct {
	// Code is "unanswerable", "unconfirmed-submitter", "near-miss", "late-index" or "time-stamp-not-checked".
	Code string `json:"code"`
	// Message is for people, and may change.
	Message string `json:"message"`
}

// stampWarnings ignores a malformed file, as a verifier without a saved checkpoint must.
func (p *Proof) stampWarnings() []Warning {
	anchors, err := parseOptional(p, anchorsFile, parseAnchors)
	if err != nil || !slices.ContainsFunc(anchors, func(a anchor) bool { return a.stamped }) {
		return nil
	}
	return []Warning{{"time-stamp-not-checked", `The proof has a time stamp, which was not checked. "qat verify --tsa-roots" checks it.`}}
}

// warnings takes the questions that have an entry, the time of the epoch leaf, and the verified leaves of the set.
func (c *completeProof) warnings(answered map[int]bool, fixed time.Time, leaves []*placed) (all []Warning) {
	add := func(code, message string) {
		if w := (Warning{code, message}); !slices.Contains(all, w) {
			all = append(all, w)
		}
	}
	members := map[string]string{}
	for _, l := range leaves {
		if m := l.member; m != nil && l.fault == nil && members[m.name] != "submitter" {
			members[m.name] = m.kind
		}
	}
	for i, q := range c.questions {
		why := c.whyNeverListed(q)
		if why == "" && !answered[i] {
			why = c.whyEmpty(q)
		}
		switch kind := members[q.Submitter]; {
		case why != "":
			add("unanswerable", why)
		case answered[i] || q.Submitter == "" || kind == "submitter":
		case kind == "":
			add("unconfirmed-submitter", fmt.Sprintf("The proof does not show that %q was ever a submitter. The list is also empty "+
				"for a misspelled name, for the name of a token, and for an admin, whose decisions it leaves out.", q.Submitter))
		default:
			add("unanswerable", fmt.Sprintf("%q is an admin or a node. Decisions and the ledger's own records are not listed by who signed them.", q.Submitter))
		}
	}
	all = append(all, c.nearMisses()...)
	if fixed.Sub(c.to) > lateIndex {
		add("late-index", fmt.Sprintf("The validators signed the index of this period only at %s. "+
			"Its completeness rests on the quorum of that time.", fixed.Format(InstantLayout)))
	}
	return all
}

// whyNeverListed says why no list has what the question asks for, whatever the ledger holds.
func (c *completeProof) whyNeverListed(q Question) string {
	isOfChanges := func(other Question) bool { return kinds[other.PayloadType] == KindChange }
	switch {
	case q.Submitter != "" && !isMemberName(q.Submitter):
		return fmt.Sprintf("No member can have the name %q.", q.Submitter)
	case q.Type == epochType:
		return noEpochLeaves
	case membershipType.MatchString(q.Type) && !slices.ContainsFunc(c.questions, isOfChanges):
		return "Membership changes are records of the ledger, and are not listed as events."
	case readersPrefix.MatchString(q.Type):
		return fmt.Sprintf("Ask for the type as it was recorded: %q.", readersPrefix.ReplaceAllString(q.Type, ""))
	}
	return ""
}

const noEpochLeaves = "Epoch leaves are records of the ledger, and are not listed as events."

// whyEmpty says why a question that found no entry could not have found what it asks for.
func (c *completeProof) whyEmpty(q Question) string {
	switch first := c.epochs[0].record; {
	case first.before == nil && !c.to.After(first.opened):
		return fmt.Sprintf("The period ends before the ledger began, at %s.", first.opened.Format(InstantLayout))
	case q.Source == epochSource:
		return noEpochLeaves
	case strings.Contains(q.Subject, "*"):
		return `In a subject, "*" is an ordinary character, and matches no other text.`
	}
	return ""
}
