package verify

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// The files of a proof (section 9).
const (
	entryFile    = "entry.dsse.json"
	proofFile    = "entry.tlog-proof"
	recordsFile  = "entry.records.json"
	setFile      = "proofs.json"
	policyFile   = "policy"
	updatesFile  = "policy-updates"
	anchorsFile  = "anchors.json"
	completeFile = "complete.json"
)

const (
	maxUpdatesFiles = 16
	// MaxFileBytes is the limit on the size of a ZIP archive or an HTML page.
	MaxFileBytes = 134_217_728
)

// fileLimits has the limit on the size of each file that a proof can have.
var fileLimits = func() map[string]int {
	limits := map[string]int{
		entryFile: maxLeafBytes, proofFile: maxProofBytes, recordsFile: maxRecordsBytes, setFile: maxSetBytes,
		policyFile: maxPolicyBytes, anchorsFile: maxAnchorsBytes, completeFile: maxCompleteBytes,
	}
	for number := 1; number <= maxUpdatesFiles; number++ {
		limits[updatesFileName(number)] = maxUpdatesBytes
	}
	return limits
}()

// Proof is what "qat prove" wrote: a directory, a ZIP archive or an HTML page. Nothing in it is trusted before
// [Proof.Verify] has succeeded.
type Proof struct {
	name  string
	files map[string][]byte
}

// source returns a file of a proof. The error for a missing file is [fs.ErrNotExist].
type source func(name string, limit int) ([]byte, error)

// load reads the files that belong to a proof, and ignores all others.
func load(name string, read source) (*Proof, error) {
	p := &Proof{name, map[string][]byte{}}
	for _, file := range slices.Sorted(maps.Keys(fileLimits)) {
		data, err := read(file, fileLimits[file])
		if err == nil {
			p.files[file] = data
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, malformed(filepath.Join(name, file), err)
		}
	}
	return p, nil
}

// Open opens the proof at path.
func Open(path string) (*Proof, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return load(path, directory(path))
	}
	data, err := readFile(path, MaxFileBytes)
	if err != nil {
		return nil, malformed(path, err)
	}
	return unpack(path, data)
}

// Read reads a ZIP archive or an HTML page. The name is used in error messages.
func Read(name string, r io.Reader) (*Proof, error) {
	data, err := readLimited(r, MaxFileBytes)
	if err != nil {
		return nil, malformed(name, err)
	}
	return unpack(name, data)
}

func unpack(name string, data []byte) (*Proof, error) {
	open := openPage
	if bytes.HasPrefix(data, []byte("PK")) {
		open = openZIP
	}
	files, err := open(data)
	if err != nil {
		return nil, malformed(name, err)
	}
	return load(name, files)
}

func directory(dir string) source {
	return func(name string, limit int) ([]byte, error) {
		path := filepath.Join(dir, name)
		// Opening a named pipe would block.
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
			return nil, errors.New("it is not a regular file")
		}
		return readFile(path, limit)
	}
}

func inMemory(files map[string][]byte) source {
	return func(name string, limit int) ([]byte, error) {
		data, found := files[name]
		if !found {
			return nil, fs.ErrNotExist
		}
		if len(data) > limit {
			return nil, tooLarge(limit)
		}
		return data, nil
	}
}

// parseFile parses one file of the proof. The error for a missing file matches [fs.ErrNotExist].
func parseFile[T any](p *Proof, name string, parse func([]byte) (T, error)) (value T, err error) {
	err = fs.ErrNotExist
	if p.has(name) {
		value, err = parse(p.files[name])
	}
	return value, malformed(filepath.Join(p.name, name), err)
}

// parseOptional is like parseFile, but returns the zero value for a missing file.
func parseOptional[T any](p *Proof, name string, parse func([]byte) (T, error)) (value T, err error) {
	if !p.has(name) {
		return value, nil
	}
	return parseFile(p, name, parse)
}

func (p *Proof) has(name string) bool {
	_, found := p.files[name]
	return found
}

// BundledPolicy returns the policy that came with the proof. Only the sender vouches for it: anybody can create a
// ledger of any name, and a proof that is consistent with its policy.
func (p *Proof) BundledPolicy() (*Policy, error) {
	return parseFile(p, policyFile, parsePolicy)
}

func (p *Proof) readEvidence() (evidence, error) {
	switch isSet, isBundle := p.has(setFile), p.has(entryFile) || p.has(proofFile); {
	case isSet && isBundle:
		return nil, malformed(p.name, fmt.Errorf("it contains both %s and the files of a single entry", setFile))
	case isSet:
		return parseFile(p, setFile, parseSet)
	case isBundle:
		return p.readBundle()
	}
	return nil, malformed(p.name, fmt.Errorf("it contains neither %s nor %s", entryFile, setFile))
}

func (p *Proof) readBundle() (b *bundle, err error) {
	b = &bundle{}
	if b.entry, err = parseFile(p, entryFile, parseLeaf); err != nil {
		return nil, err
	}
	if b.proof, err = parseFile(p, proofFile, parseInclusionProof); err != nil {
		return nil, err
	}
	b.records, err = parseOptional(p, recordsFile, parseRecords)
	return b, err
}

func updatesFileName(number int) string {
	if number == 1 {
		return updatesFile
	}
	return fmt.Sprintf("%s.%d", updatesFile, number)
}

func (p *Proof) readUpdates() (all []update, err error) {
	for number := 1; number <= maxUpdatesFiles; number++ {
		name := updatesFileName(number)
		if !p.has(name) {
			continue
		}
		if number > 1 && !p.has(updatesFileName(number-1)) {
			return nil, malformed(p.name, fmt.Errorf("it has %s, but lacks %s", name, updatesFileName(number-1)))
		}
		updates, err := parseFile(p, name, parseUpdates)
		if err != nil {
			return nil, err
		}
		all = append(all, updates...)
	}
	return all, nil
}
