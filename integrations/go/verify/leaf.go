package verify

import (
	"strings"
	"time"
	"unicode"

	"quantum-audit-trail.example/qat/internal/ijson"
)

// Kind says what a leaf of the ledger is.
type Kind string

// A leaf is either a submitter's entry or one of the ledger's own records.
const (
	KindEntry    Kind = "entry"
	KindGenesis  Kind = "genesis"
	KindMember   Kind = "member"
	KindSeal     Kind = "seal"
	KindChange   Kind = "change"
	KindDecision Kind = "decision"
	KindEpoch    Kind = "epoch"
	// KindGroup is the signature leaf of a signed group. Its event leaves are entries.
	KindGroup Kind = "group"
)

var kinds = map[string]Kind{
	"application/cloudevents+json":                      KindEntry,
	"application/cloudevents-batch+json":                KindEntry,
	"application/vnd.in-toto+json":                      KindEntry,
	"application/vnd.quantum-audit-trail.genesis+json":  KindGenesis,
	"application/vnd.quantum-audit-trail.member+json":   KindMember,
	"application/vnd.quantum-audit-trail.seal+json":     KindSeal,
	"application/vnd.quantum-audit-trail.change+json":   KindChange,
	"application/vnd.quantum-audit-trail.decision+json": KindDecision,
	"application/vnd.quantum-audit-trail.epoch+json":    KindEpoch,
	"application/vnd.quantum-audit-trail.group+json":    KindGroup,
}

// leaf is an envelope with its decoded payload. Only the fields of its kind are set.
type leaf struct {
	*envelope
	kind   Kind
	ledger string // empty for member records and entries
	// fault says why the payload is not valid. It matters only once the leaf is known to be in the tree.
	fault error

	events    []Event
	clockSkew time.Duration
	member    *member // also the member that a change puts
	seal      *seal
	change    *change
	epoch     *epochRecord
	// signedTree is the tree of the events that a signature leaf covers.
	signedTree    Checkpoint
	foundingRules uint64
	// submitterID is the id of the key that the leaf admits as a submitter's.
	submitterID string
}

type seal struct {
	firstIndex, count, height uint64
	proposer                  string
	time                      time.Time
}

func parseLeaf(data []byte) (*leaf, error) {
	if err := checkSize(data, maxLeafBytes); err != nil {
		return nil, err
	}
	v := ijson.ParseCanonical(data, "envelope")
	l := readLeaf(v)
	return l, v.Err()
}

func readLeaf(v ijson.Value) *leaf { return decodeLeaf(readEnvelope(v)) }

// decodeLeaf reads the payload by section 4, 5, 7 or 16.
func decodeLeaf(e *envelope) *leaf {
	l := &leaf{envelope: e, kind: kinds[e.payloadType]}
	parse := ijson.ParseCanonical
	if l.kind == KindEntry || l.kind == KindDecision {
		parse = ijson.Parse
	}
	v := parse(e.payload, "payload")
	switch l.kind {
	case KindEntry:
		l.readEntry(v)
	case KindDecision:
		l.readDecision(v)
	case KindGenesis:
		l.readGenesis(v.Object())
	case KindSeal:
		l.readSeal(v.Object())
	case KindEpoch:
		l.readEpoch(v.Object())
	case KindGroup:
		l.readGroup(v.Object())
	case KindMember:
		l.member = readMember(v)
	case KindChange:
		o := v.Object()
		l.change, l.ledger = readChange(o), readOrigin(o.Get("ledger"))
		l.member = l.change.put
	default:
		v.Failf("has the type %s, which no leaf has; a newer verifier may know it", e.payloadType)
	}
	if l.fault = v.Err(); l.fault == nil && l.member != nil && l.member.kind == "submitter" {
		l.submitterID = l.member.key.ID()
	}
	return l
}

func (l *leaf) readEntry(v ijson.Value) {
	switch l.payloadType {
	case "application/cloudevents+json":
		l.events = []Event{readEvent(v)}
	case "application/cloudevents-batch+json":
		l.events = readBatch(v)
	default:
		l.events = readStatement(v)
	}
}

func (l *leaf) readGenesis(o ijson.Object) {
	o.Only("adminQuorum", "cosigners", "ledger", "limits", "members", "time")
	o.Get("adminQuorum").Between(1, maxSignatures)
	o.Get("cosigners").Whole()
	l.ledger = readOrigin(o.Get("ledger"))
	limits := o.Get("limits").Object().Only("blockBytes", "blockEntries", "clockSkewMs")
	l.foundingRules = foundingRules(limits.Get("blockBytes").Between(131_074, 4_194_304))
	limits.Get("blockEntries").Between(1, 4_096)
	l.clockSkew = time.Duration(limits.Get("clockSkewMs").Between(1, 86_400_000)) * time.Millisecond
	for item := range o.Get("members").Items(1, 4_096) {
		readHash(item)
	}
	readInstant(o.Get("time"))
}

func (l *leaf) readSeal(o ijson.Object) {
	o.Only("count", "entriesRoot", "firstIndex", "height", "ledger", "previous", "proposer", "term", "time")
	readHash(o.Get("entriesRoot"))
	readHash(o.Get("previous"))
	o.Get("term").Whole()
	l.ledger = o.Get("ledger").Text(191)
	l.seal = &seal{
		firstIndex: o.Get("firstIndex").Whole(),
		count:      o.Get("count").Whole(),
		height:     o.Get("height").Whole(),
		proposer:   o.Get("proposer").Text(63),
		time:       readInstant(o.Get("time")),
	}
}

func readOrigin(v ijson.Value) string {
	origin := v.Text(191)
	if !isKeyName(origin) {
		v.Failf("must not contain white space or a plus sign")
	}
	return origin
}

// isKeyName applies the rule of C2SP signed-note.
func isKeyName(name string) bool {
	return name != "" && !strings.ContainsFunc(name, func(r rune) bool { return r == '+' || unicode.IsSpace(r) })
}
