package verify

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// validatorLines are the lines of one validator in a policy.
type validatorLines struct {
	log, witness, ed25519 *policyKey
}

// next is steps 4 and 5 of following an update: it returns the policy after a verified change.
func (p *Policy) next(origin string, c *change) (*Policy, error) {
	current, _ := p.validators()
	validators, others, err := p.separate(origin, current)
	if err != nil {
		return nil, err
	}
	if c.put == nil {
		delete(validators, c.remove)
	} else if c.put.kind != "validator" {
		delete(validators, c.put.name)
	} else {
		label := c.put.name
		if known := validators[label]; known != nil {
			label = known.witness.name
		}
		validators[c.put.name] = linesOf(origin, label, c.put)
	}

	next := assemble(validators, fmt.Sprintf("%s/%d", validatorsGroup, c.sequence), c.cosigners)
	if p.hasGroup(hybridGroup) && !next.hasGroup(hybridGroup) {
		return nil, badPolicy("it leaves a validator of a hybrid ledger without an Ed25519 key")
	}
	rename := func(name string) string {
		switch {
		case name != current.name:
			return name
		case p.hasGroup(hybridGroup):
			return next.groups[0].name
		}
		return next.quorum
	}
	next.logs = append(next.logs, others.logs...)
	next.witnesses = append(next.witnesses, others.witnesses...)
	for _, g := range p.groups {
		if g.name == current.name || g.name == ed25519Group || g.name == hybridGroup {
			continue
		}
		g.members = slices.Clone(g.members)
		for i, member := range g.members {
			g.members[i] = rename(member)
		}
		next.groups = append(next.groups, g)
	}
	next.quorum = rename(p.quorum)

	// The parser has the rules for a valid policy.
	next, err = parsePolicy([]byte(next.String()))
	if err != nil {
		return nil, badPolicy("it leads to an invalid policy: %v", err)
	}
	return next, nil
}

// separate returns the lines of the validators by name, and the log and witness lines of everybody else.
func (p *Policy) separate(origin string, g *group) (validators map[string]*validatorLines, others Policy, err error) {
	validators, others.logs = map[string]*validatorLines{}, slices.Clone(p.logs)
	var rest []policyKey
	for _, witness := range p.witnesses {
		if !slices.Contains(g.members, witness.name) {
			rest = append(rest, witness)
			continue
		}
		name, ofLedger := strings.CutPrefix(witness.key.name, origin+"/")
		at := slices.IndexFunc(others.logs, func(log policyKey) bool {
			return log.key.name == origin && log.key.public == witness.key.public
		})
		if ofLedger && at >= 0 {
			log := others.logs[at]
			validators[name] = &validatorLines{log: &log, witness: &witness}
			others.logs = slices.Delete(others.logs, at, at+1)
		}
	}
	if len(validators) != len(g.members) {
		return nil, others, badPolicy("each member of the group %s must be a validator of %s with a log line", g.name, origin)
	}
	for _, witness := range rest {
		name, ofLedger := strings.CutPrefix(witness.key.name, origin+"/")
		name, hasSuffix := strings.CutSuffix(name, ed25519Suffix)
		if lines := validators[name]; ofLedger && hasSuffix && lines != nil && witness.key.algorithm == typeEd25519Cosignature {
			lines.ed25519 = &witness
		} else {
			others.witnesses = append(others.witnesses, witness)
		}
	}
	return validators, others, nil
}

// linesOf returns the lines of a validator that the policy knows by the name label.
func linesOf(origin, label string, m *member) *validatorLines {
	keyName := origin + "/" + m.name
	lines := &validatorLines{
		log:     &policyKey{"", newNoteKey(origin, typeMLDSA44, m.cosignerKey.public), m.url},
		witness: &policyKey{label, newNoteKey(keyName, typeMLDSA44, m.cosignerKey.public), m.url},
	}
	if m.ed25519Key != nil {
		key := newNoteKey(keyName+ed25519Suffix, typeEd25519Cosignature, m.ed25519Key)
		lines.ed25519 = &policyKey{label + ed25519Suffix, key, m.url}
	}
	return lines
}

// assemble returns the policy that nodes without outside witnesses write.
func assemble(validators map[string]*validatorLines, groupName string, threshold uint64) *Policy {
	p := &Policy{quorum: groupName}
	postQuantum, classical := group{groupName, threshold, nil}, group{ed25519Group, threshold, nil}
	var ed25519Lines []policyKey
	for _, name := range slices.Sorted(maps.Keys(validators)) {
		lines := validators[name]
		p.logs = append(p.logs, *lines.log)
		p.witnesses = append(p.witnesses, *lines.witness)
		postQuantum.members = append(postQuantum.members, lines.witness.name)
		if lines.ed25519 != nil {
			ed25519Lines = append(ed25519Lines, *lines.ed25519)
			classical.members = append(classical.members, lines.ed25519.name)
		}
	}
	p.witnesses = append(p.witnesses, ed25519Lines...)
	p.groups = []group{postQuantum}
	if len(ed25519Lines) == len(validators) {
		p.groups = append(p.groups, classical, group{hybridGroup, 2, []string{groupName, ed25519Group}})
		p.quorum = hybridGroup
	}
	return p
}
