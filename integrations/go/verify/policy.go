package verify

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Names with a fixed meaning in a policy (section 8).
const (
	validatorsGroup = "validators"
	ed25519Group    = "validators/ed25519"
	hybridGroup     = "validators/both"
	ed25519Suffix   = "/ed25519"
	noQuorum        = "none"
)

// Policy is a ledger's trust policy (C2SP tlog-policy): whose signatures make a checkpoint certificate.
// It is immutable, and safe for concurrent use.
type Policy struct {
	logs      []policyKey
	witnesses []policyKey
	groups    []group // each after its members
	quorum    string
}

type policyKey struct {
	name string // empty for a log
	key  noteKey
	url  string
}

type group struct {
	name      string
	threshold uint64
	members   []string
}

// ReadPolicy reads a policy file, which must come from somebody you trust and not from the proof.
// Unlike [ParsePolicy], it accepts the file as editors save it: with CR LF, a byte order mark, or in UTF-16.
func ReadPolicy(path string) (*Policy, error) {
	return parseUserFile(path, maxPolicyBytes, parseEditedPolicy)
}

// parseEditedPolicy accepts a missing final newline, unless truncation could have changed the quorum.
func parseEditedPolicy(data []byte) (*Policy, error) {
	p, err := parsePolicy(withFinalNewline(data))
	if err != nil || bytes.HasSuffix(data, []byte("\n")) {
		return p, err
	}
	isLonger := func(name string) bool { return name != p.quorum && strings.HasPrefix(name, p.quorum) }
	if slices.ContainsFunc(p.groups, func(g group) bool { return isLonger(g.name) }) ||
		slices.ContainsFunc(p.witnesses, func(w policyKey) bool { return isLonger(w.name) }) {
		return nil, errors.New("it does not end with a newline, and may be truncated within the name of its quorum")
	}
	return p, nil
}

// ParsePolicy parses a trust policy.
func ParsePolicy(data []byte) (*Policy, error) {
	policy, err := parsePolicy(data)
	return policy, malformed(policyFile, err)
}

func parsePolicy(data []byte) (*Policy, error) {
	text, err := strictText(data, maxPolicyBytes)
	if err != nil {
		return nil, err
	}
	parser := policyParser{defined: map[string]bool{}, grouped: map[string]bool{}, keys: map[[2]string]bool{}}
	number := 0
	for line := range strings.Lines(text) {
		number++
		if err := parser.parseLine(strings.TrimSuffix(line, "\n")); err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
	}
	if parser.quorum == "" {
		return nil, errors.New("it has no quorum line")
	}
	return &parser.Policy, nil
}

type policyParser struct {
	Policy
	defined map[string]bool
	grouped map[string]bool
	keys    map[[2]string]bool // by keyword and public key
}

func (p *policyParser) parseLine(line string) error {
	if strings.ContainsFunc(line, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }) {
		return errors.New("it contains a control character")
	}
	fields := strings.FieldsFunc(line, func(r rune) bool { return r == ' ' || r == '\t' })
	if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
		return nil
	}
	switch keyword, args := fields[0], fields[1:]; {
	case keyword == "log" && (len(args) == 1 || len(args) == 2):
		return p.addKey(&p.logs, keyword, "", args)
	case keyword == "witness" && (len(args) == 2 || len(args) == 3):
		if err := p.define(args[0]); err != nil {
			return err
		}
		return p.addKey(&p.witnesses, keyword, args[0], args[1:])
	case keyword == "group" && len(args) >= 3:
		return p.addGroup(args[0], args[1], args[2:])
	case keyword == "quorum" && len(args) == 1:
		if p.quorum != "" {
			return errors.New("there is a quorum line already")
		}
		if p.quorum = args[0]; p.quorum != noQuorum && !p.defined[p.quorum] {
			return fmt.Errorf("%.64q is not defined above", p.quorum)
		}
		return nil
	}
	return errors.New("it is not a valid log, witness, group or quorum line of a trust policy")
}

func (p *policyParser) define(name string) error {
	if name == noQuorum || p.defined[name] {
		return fmt.Errorf("the name %.64q is taken", name)
	}
	p.defined[name] = true
	return nil
}

func (p *policyParser) addKey(list *[]policyKey, keyword, name string, args []string) error {
	key, err := parseNoteKey(args[0])
	if err != nil {
		return err
	}
	use := [2]string{keyword, key.public}
	if p.keys[use] {
		return fmt.Errorf("another %s line has the same public key", keyword)
	}
	p.keys[use] = true
	*list = append(*list, policyKey{name, key, strings.Join(args[1:], "")})
	return nil
}

func (p *policyParser) addGroup(name, threshold string, members []string) error {
	k, ok := parseDecimal(threshold)
	switch threshold {
	case "any":
		k, ok = 1, true
	case "all":
		k, ok = uint64(len(members)), true
	}
	if !ok || k < 1 || k > uint64(len(members)) {
		return fmt.Errorf("the threshold must be any, all, or a number from 1 to %d", len(members))
	}
	for _, member := range members {
		if !p.defined[member] {
			return fmt.Errorf("%.64q is not defined above", member)
		}
		if p.grouped[member] {
			return fmt.Errorf("%.64q is a member of a group already", member)
		}
		p.grouped[member] = true
	}
	p.groups = append(p.groups, group{name, k, members})
	return p.define(name)
}

// String returns the policy in the form in which nodes write it, without comments.
func (p *Policy) String() string {
	var text strings.Builder
	line := func(fields ...string) { text.WriteString(strings.TrimRight(strings.Join(fields, " "), " ") + "\n") }
	for _, log := range p.logs {
		line("log", log.key.String(), log.url)
	}
	for _, witness := range p.witnesses {
		line("witness", witness.name, witness.key.String(), witness.url)
	}
	for _, g := range p.groups {
		line("group", g.name, fmt.Sprint(g.threshold), strings.Join(g.members, " "))
	}
	line("quorum", p.quorum)
	return text.String()
}

// Sequence returns how many membership changes the policy reflects. The second result is false for a policy without
// exactly one group of validators, which cannot follow changes.
func (p *Policy) Sequence() (uint64, bool) {
	g, sequence := p.validators()
	return sequence, g != nil
}

func (p *Policy) validators() (found *group, sequence uint64) {
	for i, g := range p.groups {
		number, hasPrefix := strings.CutPrefix(g.name, validatorsGroup+"/")
		n, isNumber := parseDecimal(number)
		if g.name != validatorsGroup && !(hasPrefix && isNumber && n > 0) {
			continue
		}
		if found != nil {
			return nil, 0
		}
		found, sequence = &p.groups[i], n
	}
	return found, sequence
}

func (p *Policy) hasGroup(name string) bool {
	return slices.ContainsFunc(p.groups, func(g group) bool { return g.name == name })
}
