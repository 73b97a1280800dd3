package verify

import (
	"regexp"
	"slices"
	"strings"

	"quantum-audit-trail.example/qat/internal/ijson"
)

var (
	namePattern   = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)
	reservedNames = []string{"genesis", "validators", "all", "any", "group", "log", "none", "quorum", "witness"}
	visibleASCII  = regexp.MustCompile(`^[!-~]+$`)
	urlPattern    = regexp.MustCompile(`^https?://[^\s\p{Z}\x{feff}]+$`)
)

// member has the parts of a member record (section 7) that proofs depend on.
type member struct {
	kind, name, team string

	// Of admins and submitters.
	key            Key
	sources, types []string

	// Of validators and learners.
	cosignerKey Key
	ed25519Key  []byte
	url         string
}

func isMemberName(name string) bool {
	return namePattern.MatchString(name) && !slices.Contains(reservedNames, name)
}

func readName(v ijson.Value) string {
	name := v.Str()
	if !isMemberName(name) {
		v.Failf("is not a valid name of a member")
	}
	return name
}

func readMember(v ijson.Value) *member {
	o := v.Object()
	m := &member{kind: o.Get("kind").Str(), name: readName(o.Get("name")), team: o.Get("team").Text(128)}
	switch m.kind {
	case "admin":
		o.Only("kind", "name", "team", "key")
		m.key = readRecordKey(o.Get("key"), "")
	case "submitter":
		o.Only("kind", "name", "team", "key", "sources", "types")
		m.key = readRecordKey(o.Get("key"), "")
		m.sources, m.types = readPatterns(o.Get("sources")), readPatterns(o.Get("types"))
	case "validator", "learner":
		o.Only("kind", "name", "team", "nodeKey", "cosignerKey", "ed25519Key", "peerId", "addresses", "url")
		m.readNode(o)
	default:
		o.Get("kind").Failf("must be validator, learner, admin or submitter")
	}
	return m
}

func (m *member) readNode(o ijson.Object) {
	readRecordKey(o.Get("nodeKey"), "ML-DSA-65")
	m.cosignerKey = readRecordKey(o.Get("cosignerKey"), "ML-DSA-44")
	if key := o.Get("ed25519Key"); key.Exists() {
		m.ed25519Key = readEd25519Key(key)
	}
	if !visibleASCII.MatchString(o.Get("peerId").Text(128)) {
		o.Get("peerId").Failf("must be visible ASCII")
	}
	for item := range o.Get("addresses").Items(1, 8) {
		if address := item.Text(256); !visibleASCII.MatchString(address) || !strings.HasPrefix(address, "/") {
			item.Failf("is not a multiaddr")
		}
	}
	if m.url = o.Get("url").Text(256); !urlPattern.MatchString(m.url) {
		o.Get("url").Failf("must be an HTTP or HTTPS URL")
	}
}

func readPatterns(v ijson.Value) (patterns []string) {
	for item := range v.Items(1, 64) {
		patterns = append(patterns, item.Text(maxAttribute))
	}
	return patterns
}

// change is a membership change. It either puts or removes a member.
type change struct {
	sequence  uint64
	cosigners uint64
	rules     uint64
	put       *member
	remove    string
}

func readChange(o ijson.Object) *change {
	o.Only("adminQuorum", "cosigners", "ledger", "put", "remove", "rules", "sequence")
	// Only a node knows the members, on which the bounds of these numbers depend.
	o.Get("adminQuorum").Whole()
	c := &change{sequence: o.Get("sequence").Whole(), cosigners: o.Get("cosigners").Whole()}
	if rules := o.Get("rules"); rules.Exists() {
		c.rules = rules.Whole()
	}
	switch put, remove := o.Get("put"), o.Get("remove"); {
	case put.Exists() == remove.Exists():
		o.Failf("must have either put or remove")
	case put.Exists():
		c.put = readMember(put)
	default:
		c.remove = readName(remove)
	}
	return c
}
