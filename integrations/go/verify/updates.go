package verify

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// Change is a membership change that a policy has followed.
type Change struct {
	// Sequence is 1 for the first change of a ledger.
	Sequence uint64 `json:"sequence"`
	// ID is the id of the change's leaf.
	ID Hash `json:"id"`
	// Member is the name of the member that the change adds, replaces or removes.
	Member  string `json:"member"`
	Removed bool   `json:"removed"`

	rules uint64
}

// update is a change with the proof that its block was certified.
type update struct {
	*leaf
	proof *inclusionProof
}

var errTruncated = errors.New("it is truncated")

func parseUpdates(data []byte) ([]update, error) {
	if err := checkSize(data, maxUpdatesBytes); err != nil {
		return nil, err
	}
	if len(data) < 2 {
		return nil, errTruncated
	}
	count, rest := int(binary.BigEndian.Uint16(data)), data[2:]
	if count > maxUpdates {
		return nil, fmt.Errorf("it has more than %d updates", maxUpdates)
	}
	updates := make([]update, count)
	for i := range updates {
		var parts [2][]byte
		for j := range parts {
			if len(rest) < 4 || uint64(binary.BigEndian.Uint32(rest)) > uint64(len(rest)-4) {
				return nil, errTruncated
			}
			end := 4 + int(binary.BigEndian.Uint32(rest))
			parts[j], rest = rest[4:end], rest[end:]
		}
		if err := updates[i].parse(parts[0], parts[1]); err != nil {
			return nil, fmt.Errorf("update %d: %w", i+1, err)
		}
	}
	if len(rest) > 0 {
		return nil, errors.New("other data follows the last update")
	}
	return updates, nil
}

func (u *update) parse(change, proof []byte) (err error) {
	if u.leaf, err = parseLeaf(change); err != nil {
		return err
	}
	if u.fault != nil {
		return u.fault
	}
	if u.kind != KindChange {
		return errors.New("its leaf is not a membership change")
	}
	u.proof, err = parseInclusionProof(proof)
	return err
}

// Update verifies the membership changes in a policy-updates file, and returns the policy after them. It skips the
// changes that p reflects already. A longer chain is followed by one call for each file.
func (p *Policy) Update(updates []byte) (*Policy, []Change, error) {
	parsed, err := parseUpdates(updates)
	if err != nil {
		return nil, nil, malformed(updatesFile, err)
	}
	if _, ok := p.Sequence(); !ok {
		return nil, nil, malformed(policyFile, errors.New("it needs exactly one group of validators to follow changes"))
	}
	return p.follow(parsed, math.MaxUint64)
}

// follow is step 2 of section 9: it applies the updates that lead to the policy of a tree of this size.
func (p *Policy) follow(updates []update, size uint64) (*Policy, []Change, error) {
	start, ok := p.Sequence()
	if !ok {
		return p, nil, nil
	}
	var changes []Change
	var boundary uint64
	for _, u := range updates {
		if u.change.sequence <= start || u.proof.note.Size >= size {
			continue
		}
		err := p.checkUpdate(u, boundary)
		if err == nil {
			p, err = p.next(u.ledger, u.change)
		}
		if fault, ok := errors.AsType[*Error](err); ok {
			fault.Err = fmt.Errorf("membership change %d: %w", u.change.sequence, fault.Err)
		}
		if err != nil {
			return nil, nil, err
		}
		boundary = u.proof.note.Size
		followed := Change{u.change.sequence, u.id, u.change.remove, u.member == nil, u.change.rules}
		if u.member != nil {
			followed.Member = u.member.name
		}
		changes = append(changes, followed)
	}
	return p, changes, nil
}

// checkUpdate is steps 1 to 3 of following an update.
func (p *Policy) checkUpdate(u update, previousSize uint64) error {
	validators, sequence := p.validators()
	if u.change.sequence != sequence+1 {
		return undecided("stale-change", "the policy needs change %d next", sequence+1)
	}
	quorum := validators.name
	if p.hasGroup(hybridGroup) {
		quorum = hybridGroup
	}
	boundary := u.proof.note
	s, err := p.verifyLines(boundary)
	if err != nil {
		return err
	}
	if err := s.checkQuorum(quorum); err != nil {
		return err
	}
	if u.ledger != boundary.Origin {
		return invalid("wrong-ledger", "it is of the ledger %s, not of %s", u.ledger, boundary.Origin)
	}
	if boundary.Size <= previousSize {
		return invalid("out-of-range", "its tree is not larger than that of the change before it")
	}
	return boundary.checkInclusion(u.proof.index, u.id, u.proof.path)
}
