package verify

import "regexp"

// knownRules is the latest protocol version that this package implements.
const knownRules = 3

// neverLeaves matches the known payload types that are not for leaves.
var neverLeaves = regexp.MustCompile(`^application/vnd\.quantum-audit-trail\.(status|vote|acknowledgement|audit)\+json$`)

// foundingRules returns the protocol version that limits.blockBytes of genesis encodes (section 7).
func foundingRules(blockBytes uint64) uint64 {
	const base = 2_097_152
	if blockBytes < base+2 || blockBytes > base+255 {
		return 1
	}
	return blockBytes - base
}

// unreadable returns the verdict on a certified leaf whose payload has a fault (step 6 of section 9).
func (p proven) unreadable(followed []Change) error {
	l := p.entry
	later := l.kind == "" && !neverLeaves.MatchString(l.payloadType)
	if r := p.records; r != nil && r.genesis.index == 0 {
		later = later || r.genesis.foundingRules > knownRules
	}
	for _, change := range followed {
		later = later || change.rules > knownRules
	}
	if later {
		return undecided("unknown-rules", "leaf %d is in the ledger, but this release cannot read it: it supports "+
			"protocol versions up to %d; upgrade, and verify again", l.index, knownRules)
	}
	return invalid("bad-entry", "leaf %d is not a valid entry: %v", l.index, l.fault)
}
