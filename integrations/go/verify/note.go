package verify

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
)

// Checkpoint identifies the state of a ledger: its name, the number of its leaves, and the root of their tree.
type Checkpoint struct {
	Origin string `json:"origin"`
	Size   uint64 `json:"size"`
	Root   Hash   `json:"root"`
}

// String returns the three lines of a C2SP tlog-checkpoint.
func (c Checkpoint) String() string {
	return fmt.Sprintf("%s\n%d\n%s\n", c.Origin, c.Size, base64.StdEncoding.EncodeToString(c.Root[:]))
}

func parseCheckpoint(text string) (Checkpoint, error) {
	lines := strings.SplitN(text, "\n", 4)
	if len(lines) != 4 || lines[3] != "" {
		return Checkpoint{}, errors.New("a checkpoint must have exactly three lines")
	}
	if lines[0] == "" {
		return Checkpoint{}, errors.New("the origin of the checkpoint is empty")
	}
	size, ok := parseDecimal(lines[1])
	if !ok {
		return Checkpoint{}, errors.New("the size of the checkpoint is not a whole number")
	}
	root, ok := parseHash64(lines[2])
	if !ok {
		return Checkpoint{}, errors.New("the root of the checkpoint is not a hash in base64")
	}
	return Checkpoint{lines[0], size, root}, nil
}

// note is a checkpoint with signature lines that have not been verified yet (C2SP signed-note).
type note struct {
	Checkpoint
	lines []signatureLine
}

type keyRef struct {
	name string
	id   [4]byte
}

type signatureLine struct {
	keyRef
	signature []byte
}

func parseNote(data []byte) (*note, error) {
	text, err := strictText(data, maxNoteBytes)
	if err != nil {
		return nil, err
	}
	if strings.ContainsFunc(text, func(r rune) bool { return r < ' ' && r != '\n' }) {
		return nil, errors.New("the certificate contains a control character")
	}
	body, signatures, found := strings.Cut(text, "\n\n")
	if !found || signatures == "" {
		return nil, errors.New("the certificate has no signature lines")
	}
	n := &note{}
	if n.Checkpoint, err = parseCheckpoint(body + "\n"); err != nil {
		return nil, err
	}
	for text := range strings.Lines(signatures) {
		if len(n.lines) == maxNoteLines {
			return nil, fmt.Errorf("the certificate has more than %d signature lines", maxNoteLines)
		}
		text, hasDash := strings.CutPrefix(strings.TrimSuffix(text, "\n"), "— ")
		name, encoded, _ := strings.Cut(text, " ")
		data, ok := decode64(base64.StdEncoding, encoded)
		if !hasDash || !isKeyName(name) || !ok || len(data) < 5 {
			return nil, fmt.Errorf("signature line %d of the certificate is malformed", len(n.lines)+1)
		}
		n.lines = append(n.lines, signatureLine{keyRef{name, [4]byte(data)}, data[4:]})
	}
	return n, nil
}

// inclusionProof is a C2SP tlog-proof.
type inclusionProof struct {
	index uint64
	path  []Hash
	note  *note
}

func parseInclusionProof(data []byte) (*inclusionProof, error) {
	text, err := strictText(data, maxProofBytes)
	if err != nil {
		return nil, err
	}
	next := func() (line string) {
		line, text, _ = strings.Cut(text, "\n")
		return line
	}
	if next() != "c2sp.org/tlog-proof@v1" {
		return nil, errors.New("its first line is not c2sp.org/tlog-proof@v1")
	}
	line := next()
	if extra, found := strings.CutPrefix(line, "extra "); found {
		if _, ok := decode64(base64.StdEncoding, extra); !ok || extra == "" {
			return nil, errors.New("its extra line is empty or not canonical base64")
		}
		line = next()
	}
	number, found := strings.CutPrefix(line, "index ")
	index, ok := parseDecimal(number)
	if !found || !ok {
		return nil, errors.New("it has no valid index line")
	}
	p := &inclusionProof{index: index}
	for line := next(); line != ""; line = next() {
		hash, ok := parseHash64(line)
		if !ok || len(p.path) == maxPathHashes {
			return nil, fmt.Errorf("its inclusion path must be at most %d hashes in base64", maxPathHashes)
		}
		p.path = append(p.path, hash)
	}
	if text == "" {
		return nil, errors.New("it has no certificate")
	}
	p.note, err = parseNote([]byte(text))
	return p, err
}
