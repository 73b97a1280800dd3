package verify

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"quantum-audit-trail.example/qat/internal/ijson"
)

// proofSet proves several entries under one certificate.
type proofSet struct {
	note    *note
	entries []proven
	leaves  []*placed
	root    Hash // computed from all leaves and subtrees
}

// setContent is the file of a proof set.
type setContent struct {
	certificate string
	entries     []uint64
	leaves      []*placed
	eventPaths  map[uint64][]Hash
	subtrees    []subtree
}

func parseSet(data []byte) (*proofSet, error) {
	content, err := parseSetContent(data)
	if err != nil {
		return nil, err
	}
	s := &proofSet{leaves: content.leaves}
	if s.note, err = parseNote([]byte(content.certificate)); err != nil {
		return nil, err
	}
	if s.root, err = content.root(s.note.Size); err != nil {
		return nil, err
	}
	s.entries, err = content.withRecords()
	return s, err
}

func parseSetContent(data []byte) (*setContent, error) {
	if err := checkSize(data, maxSetBytes); err != nil {
		return nil, err
	}
	o := ijson.ParseCanonical(data, "set").Object().Only("certificate", "entries", "leaves", "subtrees")
	s := &setContent{certificate: o.Get("certificate").Str(), eventPaths: map[uint64][]Hash{}}
	for item := range o.Get("entries").Items(1, maxSetLeaves) {
		index := item.Whole()
		if len(s.entries) > 0 && index <= s.entries[len(s.entries)-1] {
			item.Failf("is not in ascending order")
		}
		s.entries = append(s.entries, index)
	}
	for item := range o.Get("leaves").Items(1, maxSetLeaves) {
		fields := item.Object().Only("eventPath", "index", "leaf")
		l := &placed{leaf: readLeaf(fields.Get("leaf")), index: fields.Get("index").Whole()}
		if len(s.leaves) > 0 && l.index <= s.leaves[len(s.leaves)-1].index {
			item.Failf("is not in ascending order")
		}
		if path := fields.Get("eventPath"); l.place != nil {
			s.eventPaths[l.index] = readEventPath(path)
		} else if path.Exists() {
			path.Failf("is only for an event leaf")
		}
		s.leaves = append(s.leaves, l)
	}
	for item := range o.Get("subtrees").Items(0, maxSetLeaves*maxPathHashes) {
		fields := item.Object().Only("end", "hash", "start")
		s.subtrees = append(s.subtrees, subtree{fields.Get("start").Whole(), fields.Get("end").Whole(), readHash(fields.Get("hash"))})
	}
	return s, o.Err()
}

func (s *proofSet) certificate() *note { return s.note }

func (s *proofSet) included() ([]proven, error) {
	if s.root != s.note.Root {
		return nil, invalid("bad-inclusion", "the leaves of the set do not lead to the root of the checkpoint")
	}
	return s.entries, nil
}

// withRecords finds the records of each entry among the leaves.
func (s *setContent) withRecords() ([]proven, error) {
	var seals []*placed
	submitters := map[string][]*placed{}
	for _, l := range s.leaves {
		if l.fault != nil && (l.kind == KindSeal || l.kind == KindMember || l.kind == KindChange) {
			return nil, fmt.Errorf("its leaf %d is not a valid record: %w", l.index, l.fault)
		}
		if l.isSeal() {
			seals = append(seals, l)
		} else if l.admitsSubmitter() {
			submitters[l.submitterID] = append(submitters[l.submitterID], l)
		}
	}
	all := make([]proven, len(s.entries))
	for i, index := range s.entries {
		at, found := search(s.leaves, index)
		sealAt, _ := search(seals, index)
		if !found || sealAt == len(seals) || !s.leaves[0].isGenesis() {
			return nil, fmt.Errorf("it lacks entry %d, its block seal or the genesis record", index)
		}
		entry, r := s.leaves[at], &records{genesis: s.leaves[0], seal: seals[sealAt]}
		if entry.kind == KindEntry {
			candidates := submitters[entry.keyIDs[0]]
			before, _ := search(candidates, r.seal.seal.firstIndex)
			if before == 0 {
				return nil, fmt.Errorf("it lacks the record of the submitter of entry %d", index)
			}
			r.submitter = candidates[before-1]
		}
		if entry.place != nil {
			groupAt, found := search(s.leaves, entry.place.signatureIndex(index))
			if !found || !s.leaves[groupAt].isGroup() {
				return nil, fmt.Errorf("it lacks the signature leaf of entry %d", index)
			}
			r.group, r.eventPath = s.leaves[groupAt], s.eventPaths[index]
		}
		all[i] = proven{entry, r}
	}
	return all, nil
}

// search returns the position of the first leaf at or after index.
func search(leaves []*placed, index uint64) (position int, found bool) {
	return slices.BinarySearchFunc(leaves, index, func(l *placed, index uint64) int { return cmp.Compare(l.index, index) })
}

// root hashes the tree once, instead of following the inclusion path of each leaf.
func (s *setContent) root(size uint64) (Hash, error) {
	if last := s.leaves[len(s.leaves)-1].index; last >= size {
		return Hash{}, fmt.Errorf("its leaf %d is not in a tree of %d leaves", last, size)
	}
	known := make([]subtree, len(s.leaves))
	for i, l := range s.leaves {
		known[i] = subtree{l.index, l.index + 1, l.id}
	}
	rest := s.subtrees
	root, ok := foldTree(0, size, known, func(start, end uint64) (hash Hash, ok bool) {
		if ok = len(rest) > 0 && rest[0].start == start && rest[0].end == end; ok {
			hash, rest = rest[0].hash, rest[1:]
		}
		return hash, ok
	})
	if !ok || len(rest) > 0 {
		return Hash{}, errors.New("its subtrees are not exactly those that its leaves need")
	}
	return root, nil
}
