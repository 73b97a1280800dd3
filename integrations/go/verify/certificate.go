package verify

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

const (
	year10000    = 253_402_300_800
	clockAllowed = 24 * time.Hour
)

// Cosignature says that a validator or an outside witness signed the checkpoint.
type Cosignature struct {
	// Name is the signer's name in the policy.
	Name string
	// Timestamp is the time by the signer's clock, in seconds since 1970. In [Result.Misdated] it can be any number.
	Timestamp uint64
}

// Time returns the timestamp in UTC, or the zero time if it is in the year 10000 or later.
func (c Cosignature) Time() time.Time {
	if c.Timestamp >= year10000 {
		return time.Time{}
	}
	return time.Unix(int64(c.Timestamp), 0).UTC()
}

// signatures has the verified lines of a certificate.
type signatures struct {
	policy    *Policy
	origin    string
	log       []uint64          // the times of the log's lines
	cosigners map[string]uint64 // the earliest time of each ML-DSA witness, by name
	order     []string          // the names of cosigners, as in the certificate
	twins     map[string]string // Ed25519 witnesses that signed, with the names of their ML-DSA witnesses
}

// verifyLines is step 3 of section 9, and the first sentence of step 4.
func (p *Policy) verifyLines(n *note) (*signatures, error) {
	if !slices.ContainsFunc(p.logs, func(log policyKey) bool { return log.key.name == n.Origin }) {
		return nil, undecided("wrong-origin", "the checkpoint is of the ledger %q, which is not in the policy", n.Origin)
	}
	s := &signatures{policy: p, origin: n.Origin, cosigners: map[string]uint64{}, twins: map[string]string{}}
	signers := slices.DeleteFunc(slices.Clone(p.logs), func(log policyKey) bool { return log.key.name != n.Origin })
	signers = append(signers, p.witnesses...)
	for _, line := range n.lines {
		for _, signer := range signers {
			if signer.key.keyRef != line.keyRef {
				continue
			}
			twin := p.twinOf(signer)
			if signer.key.algorithm != typeMLDSA44 && twin == "" {
				continue
			}
			timestamp, err := signer.key.verify(n.Checkpoint, line.signature)
			if err != nil {
				return nil, err
			}
			s.add(signer, twin, timestamp)
		}
	}
	return s, nil
}

func (s *signatures) add(signer policyKey, twin string, timestamp uint64) {
	switch {
	case twin != "":
		s.twins[signer.name] = twin
	case signer.name != "":
		earlier, signed := s.cosigners[signer.name]
		if !signed {
			earlier, s.order = timestamp, append(s.order, signer.name)
		}
		s.cosigners[signer.name] = min(earlier, timestamp)
	default:
		s.log = append(s.log, timestamp)
	}
}

// twinOf returns the name of the ML-DSA witness to which an Ed25519 witness of a hybrid ledger belongs, if any.
func (p *Policy) twinOf(signer policyKey) string {
	keyName, hasSuffix := strings.CutSuffix(signer.key.name, ed25519Suffix)
	if signer.name == "" || signer.key.algorithm != typeEd25519Cosignature || !hasSuffix {
		return ""
	}
	for _, witness := range p.witnesses {
		if witness.key.algorithm == typeMLDSA44 && witness.key.name == keyName {
			return witness.name
		}
	}
	return ""
}

// window is the range of timestamps that are possible, with both ends.
type window struct{ earliest, latest uint64 }

var anyTime = window{0, math.MaxUint64}

func (w window) has(timestamp uint64) bool { return w.earliest <= timestamp && timestamp <= w.latest }

// satisfy reports whether the lines with possible times satisfy the named witness or group.
func (s *signatures) satisfy(quorum string, possible window) bool {
	met := map[string]bool{noQuorum: true}
	for name, timestamp := range s.cosigners {
		met[name] = possible.has(timestamp)
	}
	for _, g := range s.policy.groups {
		var count uint64
		for _, member := range g.members {
			twin, isEd25519 := s.twins[member]
			if met[member] || isEd25519 && g.name == ed25519Group && met[twin] {
				count++
			}
		}
		needed := g.threshold
		if slices.Contains(g.members, ed25519Group) {
			needed = uint64(max(len(g.members), 2))
		}
		met[g.name] = count >= needed
	}
	return met[quorum] && quorum != ed25519Group
}

// checkQuorum requires the log's line and the quorum, at any time.
func (s *signatures) checkQuorum(quorum string) error {
	if len(s.log) == 0 {
		return undecided("no-log-signature", "no log key of the policy signed this checkpoint of %s; "+
			"either the members' keys have changed, or another ledger uses this name", s.origin)
	}
	if !s.satisfy(quorum, anyTime) {
		return undecided("quorum-not-met", "the cosignatures on the checkpoint do not satisfy the quorum %s of the policy", quorum)
	}
	return nil
}

func (s *signatures) holdIn(possible window) bool {
	return slices.ContainsFunc(s.log, possible.has) && s.satisfy(s.policy.quorum, possible)
}

// Certificate describes the verified signatures on the checkpoint of an entry.
type Certificate struct {
	// Cosigners are the ledger's validators, and Witnesses are the other signers that the policy names.
	Cosigners, Witnesses []Cosignature
	// Misdated signers were left out, because their times are in the future or long before the entry's block.
	Misdated []Cosignature
	// RecordedBy is the time by which more than half of the signers that count towards the quorum had signed.
	RecordedBy time.Time

	// earlier are the signers by RecordedBy, in the order of their times.
	earlier []Cosignature
}

// date is step 8 of section 9: it leaves out the lines with impossible times, and requires that the others suffice.
func (s *signatures) date(earliest, now time.Time) (*Certificate, error) {
	possible := window{uint64(max(earliest.Unix(), 0)), year10000 - 1}
	if !s.holdIn(possible) {
		return nil, invalid("bad-time", "the certificate needs a signature with an impossible time: "+
			"long before the block was sealed, or in the year 10000 or later")
	}
	possible.latest = min(possible.latest, uint64(max(now.Add(clockAllowed).Unix(), 0)))
	if !s.holdIn(possible) {
		return nil, aheadOfClock("a signature that the certificate needs", now)
	}
	return s.describe(possible), nil
}

func aheadOfClock(what string, now time.Time) error {
	return undecided("after-now", "%s is more than a day ahead of this machine's clock, which says %s",
		what, now.UTC().Format(time.RFC3339))
}

func (s *signatures) describe(possible window) *Certificate {
	counts := map[string]bool{s.policy.quorum: true}
	for _, g := range slices.Backward(s.policy.groups) {
		for _, member := range g.members {
			counts[member] = counts[member] || counts[g.name]
		}
	}
	validators, _ := s.policy.validators()
	c := &Certificate{}
	var counted []Cosignature
	for _, name := range s.order {
		line := Cosignature{name, s.cosigners[name]}
		switch {
		case !possible.has(line.Timestamp):
			c.Misdated = append(c.Misdated, line)
			continue
		case validators == nil || slices.Contains(validators.members, name):
			c.Cosigners = append(c.Cosigners, line)
		default:
			c.Witnesses = append(c.Witnesses, line)
		}
		if counts[name] {
			counted = append(counted, line)
		}
	}
	if len(counted) == 0 {
		c.RecordedBy = Cosignature{Timestamp: s.log[slices.IndexFunc(s.log, possible.has)]}.Time()
		return c
	}
	slices.SortStableFunc(counted, func(a, b Cosignature) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
	median := counted[len(counted)/2]
	c.RecordedBy = median.Time()
	c.earlier = slices.DeleteFunc(counted, func(line Cosignature) bool { return line.Timestamp > median.Timestamp })
	return c
}

func (c Cosignature) String() string {
	if c.Timestamp >= year10000 {
		return fmt.Sprintf("%s at second %d", c.Name, c.Timestamp)
	}
	return fmt.Sprintf("%s at %s", c.Name, c.Time().Format(time.RFC3339))
}
