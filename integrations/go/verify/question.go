package verify

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"quantum-audit-trail.example/qat/internal/ijson"
)

// Question selects the entries that meet all of its fields that are not empty (section 17).
type Question struct {
	// Source and Type are patterns, in which * stands for any text.
	Source string `json:"source,omitempty"`
	Type   string `json:"type,omitempty"`
	// The other fields are literal. Submitter is a member's name.
	Subject     string `json:"subject,omitempty"`
	Submitter   string `json:"submitter,omitempty"`
	PayloadType string `json:"payloadType,omitempty"`
	// SubjectName selects the subjects that begin with it and an @.
	SubjectName string `json:"subjectName,omitempty"`
}

func (q Question) String() string {
	var parts []string
	for _, field := range [][2]string{
		{"source", q.Source}, {"type", q.Type}, {"subject", q.Subject}, {"any version of", q.SubjectName},
		{"submitter", q.Submitter}, {"payload type", q.PayloadType},
	} {
		if field[1] != "" {
			parts = append(parts, fmt.Sprintf("%s %q", field[0], field[1]))
		}
	}
	return strings.Join(parts, " and ")
}

func readQuestion(v ijson.Value) Question {
	o := v.Object().Only("source", "type", "subject", "subjectName", "submitter", "payloadType")
	text := func(name string, limit int) string {
		if !o.Get(name).Exists() {
			return ""
		}
		return o.Get(name).Text(limit)
	}
	q := Question{
		Source: text("source", maxAttribute), Type: text("type", maxAttribute), Subject: text("subject", maxAttribute),
		Submitter: text("submitter", 63), PayloadType: text("payloadType", 128), SubjectName: text("subjectName", maxAttribute),
	}
	if q.SubjectName != "" && !isSubjectName(q.SubjectName) {
		o.Get("subjectName").Failf("must have no *, and at most three @")
	}
	if q == (Question{}) {
		o.Failf("must not be empty")
	}
	if kind := kinds[q.PayloadType]; q.PayloadType != "" && kind != KindMember && kind != KindChange && kind != KindDecision {
		o.Get("payloadType").Failf("must be that of a member record, a change or a decision")
	}
	return q
}

// Inquiry is what the verifier asked for. The sender of a proof chooses its questions and its period, so they must be
// compared with this.
type Inquiry struct {
	// Question has an exact subject, if any, or NAME@* for all versions. Any other * in it is refused.
	Question Question
	// From is the start of the period. The zero value stands for the beginning of 1970.
	From time.Time
	// To is the first instant after the period. The zero value accepts any.
	To time.Time
	// Kind is empty, or "deployment" in place of the question's type.
	Kind string
}

// Questions returns the questions that a proof must answer, or why none can.
func (i Inquiry) Questions() ([]Question, error) {
	q := i.Question
	if name, found := strings.CutSuffix(q.Subject, "@*"); found && isSubjectName(name) && q.SubjectName == "" {
		q.Subject, q.SubjectName = "", name
	}
	switch {
	case strings.Contains(q.Subject, "*"):
		// Searches read the star as a pattern, so an empty list for it would mislead.
		return nil, errors.New("the subject must be an exact name, or NAME@* for all versions")
	case i.Kind == "":
		return []Question{q}, nil
	case kindTypes[i.Kind] == nil || q.Type != "":
		return nil, errors.New(`the kind must be "deployment" or "exception", and takes the place of the type`)
	}
	var all []Question
	for _, q.Type = range kindTypes[i.Kind] {
		all = append(all, q)
	}
	return all, nil
}

func (i Inquiry) checkAnsweredBy(c *Completeness, warnings []Warning) error {
	// The times of a ledger are whole milliseconds from 1970 on.
	i.From, i.To = time.UnixMilli(max(i.From.UnixMilli(), 0)), i.To.Truncate(time.Millisecond)
	asked, err := i.Questions()
	switch {
	case err != nil:
		return undecided("bad-question", "%v", err)
	case c == nil:
		return invalid("incomplete", "it is not a proof of completeness, so it does not show that nothing was left out")
	case len(c.Questions) != len(asked) || slices.ContainsFunc(asked, func(q Question) bool { return !slices.Contains(c.Questions, q) }):
		return invalid("other-question", "it answers %.300s, and not exactly %.300s", fmt.Sprint(c.Questions), fmt.Sprint(asked))
	case !c.From.Equal(i.From) || !i.To.IsZero() && !c.To.Equal(i.To):
		return invalid("other-question", "it covers another period, from %s through %s",
			c.From.Format(InstantLayout), c.To.Add(-time.Millisecond).Format(InstantLayout))
	}
	for _, w := range warnings {
		if w.Code == "unanswerable" {
			return undecided(w.Code, "this question cannot have an answer. %s", w.Message)
		}
	}
	return nil
}

// hasNamesKey is that of the row which states that an epoch has the names of all its subjects.
const hasNamesKey = "\x07"

func isSubjectName(name string) bool {
	return name != "" && !strings.Contains(name, "*") && strings.Count(name, "@") <= 3
}

func subjectKey(subject string) string { return hashedKey("\x03", subject) }

func subjectNameKey(name string) string { return hashedKey("\x08", name) }

func hashedKey(prefix, text string) string {
	hash := sha256.Sum256([]byte(text))
	return prefix + string(hash[:])
}

// lookup is one condition of a question.
type lookup struct {
	prefix string
	// accepts is asked only about keys that begin with prefix.
	accepts func(key string) bool
	// count is what the postings of the accepted rows must say about an entry.
	count func(proven) int
}

func (q Question) lookups() (all []lookup) {
	exact := func(key string, count func(proven) int) {
		all = append(all, lookup{key, func(other string) bool { return other == key }, count})
	}
	if q.Source != "" || q.Type != "" {
		all = append(all, patternLookup(cmp.Or(q.Source, "*"), cmp.Or(q.Type, "*")))
	}
	if q.Subject != "" {
		exact(subjectKey(q.Subject), countEvents(func(e Event) bool { return e.Subject == q.Subject }))
	}
	if q.SubjectName != "" {
		exact(subjectNameKey(q.SubjectName), countEvents(func(e Event) bool { return strings.HasPrefix(e.Subject, q.SubjectName+"@") }))
	}
	if q.Submitter != "" {
		exact("\x04"+q.Submitter+"\x00", func(p proven) int {
			if s := p.records.submitter; s == nil || s.member.name != q.Submitter {
				return 0
			}
			return len(p.entry.events)
		})
	}
	if q.PayloadType != "" {
		exact("\x05"+q.PayloadType+"\x00", func(p proven) int {
			if p.entry.payloadType != q.PayloadType {
				return 0
			}
			return 1
		})
	}
	return all
}

func patternLookup(source, eventType string) lookup {
	prefix, _, _ := strings.Cut("\x01"+source+"\x00"+eventType, "*")
	first, second := source, eventType
	if byType, _, _ := strings.Cut("\x02"+eventType+"\x00"+source, "*"); len(byType) > len(prefix) {
		prefix, first, second = byType, eventType, source
	}
	return lookup{
		prefix: prefix,
		accepts: func(key string) bool {
			a, b, found := strings.Cut(key[1:], "\x00")
			return found && matches(first, a) && matches(second, b)
		},
		count: countEvents(func(e Event) bool { return matches(source, e.Source) && matches(eventType, e.Type) }),
	}
}

func countEvents(meets func(Event) bool) func(proven) int {
	return func(p proven) (count int) {
		for _, event := range p.entry.events {
			if meets(event) {
				count++
			}
		}
		return count
	}
}
