package verify

import (
	"encoding/base64"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"quantum-audit-trail.example/qat/internal/ijson"
)

const (
	maxClaims    = 512
	maxAttribute = 1024
)

var (
	attributeName = regexp.MustCompile(`^[a-z0-9]{1,64}$`)
	eventTime     = regexp.MustCompile(
		`^\d{4}-\d\d-\d\d[Tt]([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d{1,9})?([Zz]|[+-]([01]\d|2[0-3]):[0-5]\d)$`)
)

// Event has the attributes of a CloudEvent, or describes one subject of an in-toto statement. The event's data is in
// [Entry.Payload].
type Event struct {
	// ID is empty for a statement.
	ID      string `json:"id,omitempty"`
	Source  string `json:"source"`
	Type    string `json:"type"`
	Subject string `json:"subject"`
	// Time is the producer's claim, in RFC 3339. It is empty for a statement.
	Time string `json:"time,omitempty"`
	// AuthType and AuthID name the sender of the event, as claimed by the submitter.
	AuthType string `json:"authtype,omitempty"`
	AuthID   string `json:"authid,omitempty"`

	ledger string
}

// readEvent follows section 4, without the rules that nodes apply only to new events.
func readEvent(v ijson.Value) Event {
	o := v.Object()
	present := func(name string) bool { return o.Get(name).Exists() && o.Get(name).Kind() != 'n' }
	text := func(name string) string { return o.Get(name).Text(maxAttribute) }

	o.Get("specversion").Constant("1.0")
	event := Event{ID: text("id"), Source: text("source"), Type: text("type"), Subject: text("subject"), Time: text("time")}
	if !isEventTime(event.Time) {
		o.Get("time").Failf("must be an RFC 3339 date-time")
	}
	text("datacontenttype")
	if present("dataschema") {
		text("dataschema")
	}
	if present("ledger") {
		event.ledger = text("ledger")
	}
	if present("data_base64") {
		read64(o.Get("data_base64"), base64.StdEncoding)
		if o.Get("data").Exists() {
			o.Failf("has both data and data_base64")
		}
	}
	for _, name := range o.Names() {
		if name == "data" || name == "data_base64" || !present(name) {
			continue
		}
		if !attributeName.MatchString(name) {
			o.Failf("has the invalid attribute name %.64q", name)
		}
		checkAttribute(o.Get(name))
	}
	if o.Get("authtype").Kind() == '"' {
		event.AuthType = text("authtype")
	}
	if o.Get("authid").Kind() == '"' {
		event.AuthID = text("authid")
	}
	return event
}

func isEventTime(text string) bool {
	if !eventTime.MatchString(text) {
		return false
	}
	_, err := time.Parse(time.DateOnly, text[:len(time.DateOnly)])
	return err == nil
}

func checkAttribute(v ijson.Value) {
	switch v.Kind() {
	case 't', 'f':
	case '0':
		n, err := strconv.ParseFloat(string(v.Raw()), 64)
		if err != nil || n != math.Trunc(n) || n < math.MinInt32 || n > math.MaxInt32 {
			v.Failf("must be a 32-bit integer")
		}
	default:
		v.Text(maxAttribute)
	}
}

func readBatch(v ijson.Value) (events []Event) {
	seen := map[[2]string]bool{}
	for item := range v.Items(1, maxClaims) {
		event := readEvent(item)
		name := [2]string{event.Source, event.ID}
		if seen[name] {
			item.Failf("repeats the source and id of another event")
		}
		seen[name] = true
		events = append(events, event)
	}
	return events
}

// readStatement returns one claim for each subject of an in-toto statement.
func readStatement(v ijson.Value) (claims []Event) {
	o := v.Object()
	o.Get("_type").Constant("https://in-toto.io/Statement/v1")
	predicateType := o.Get("predicateType").Text(maxAttribute)
	for item := range o.Get("subject").Items(1, maxClaims) {
		subject := item.Object()
		name := readDigests(subject.Get("digest").Object())
		if subject.Get("name").Exists() {
			name = subject.Get("name").Text(maxAttribute)
		}
		claims = append(claims, Event{Source: "in-toto", Type: predicateType, Subject: name})
	}
	return claims
}

// readDigests returns the digest that stands for a subject without a name.
func readDigests(digests ijson.Object) string {
	algorithms := digests.Names()
	if len(algorithms) == 0 {
		digests.Failf("must not be empty")
		return ""
	}
	for _, algorithm := range algorithms {
		if !ijson.IsText(algorithm, 64) {
			digests.Failf("has the invalid algorithm name %.64q", algorithm)
		}
		digests.Get(algorithm).Text(959)
	}
	least := slices.MinFunc(algorithms, func(a, b string) int {
		return slices.Compare(utf16.Encode([]rune(a)), utf16.Encode([]rune(b)))
	})
	return least + ":" + digests.Get(least).Str()
}

// matches reports whether text matches a pattern in which * stands for any run of characters.
func matches(pattern, text string) bool {
	prefix, pattern, hasStar := strings.Cut(pattern, "*")
	text, ok := strings.CutPrefix(text, prefix)
	if !ok || !hasStar {
		return ok && text == ""
	}
	for {
		part, rest, more := strings.Cut(pattern, "*")
		if !more {
			return strings.HasSuffix(text, part)
		}
		if _, text, ok = strings.Cut(text, part); !ok {
			return false
		}
		pattern = rest
	}
}

func matchesAny(patterns []string, text string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, text) })
}
