package verify

import (
	"encoding/base64"

	"quantum-audit-trail.example/qat/internal/ijson"
)

const (
	maxGroupEvents     = 256
	maxEventPathHashes = 8
	saltBytes          = 16
)

// GroupPlace says where an event is among the events that share its signature (section 19).
type GroupPlace struct {
	// Position counts from 0.
	Position uint64 `json:"position"`
	Size     uint64 `json:"size"`
}

func readGroupPlace(v ijson.Value) *GroupPlace {
	o := v.Object().Only("position", "salt", "size")
	if len(read64(o.Get("salt"), base64.StdEncoding)) != saltBytes {
		o.Get("salt").Failf("must have %d bytes", saltBytes)
	}
	place := &GroupPlace{o.Get("position").Whole(), o.Get("size").Between(2, maxGroupEvents)}
	if place.Position >= place.Size {
		o.Get("position").Failf("must be less than the size")
	}
	return place
}

// signatureIndex returns the index of the signature leaf for the event leaf at index.
func (g *GroupPlace) signatureIndex(index uint64) uint64 { return index + g.Size - g.Position }

func (l *leaf) readGroup(o ijson.Object) {
	o.Only("ledger", "root", "size")
	l.ledger = o.Get("ledger").Text(191)
	l.signedTree = Checkpoint{Size: o.Get("size").Between(2, maxGroupEvents), Root: readHash(o.Get("root"))}
}

func (l *leaf) isGroup() bool { return l.kind == KindGroup && l.fault == nil }

func readEventPath(v ijson.Value) (path []Hash) {
	for item := range v.Items(1, maxEventPathHashes) {
		path = append(path, readHash(item))
	}
	return path
}

// checkGroup checks that an event leaf belongs to the group in its records.
func (r *records) checkGroup(entry *placed) error {
	place, group := entry.place, r.group
	if (place == nil) != (group == nil) {
		return invalid("wrong-group", "an event leaf needs the signature leaf of its group, and no other leaf has one")
	}
	if place == nil {
		return nil
	}
	inBlock := entry.index >= r.seal.seal.firstIndex+place.Position && group.index < r.seal.index
	if !inBlock || group.index != place.signatureIndex(entry.index) ||
		group.signedTree.Size != place.Size || group.keyIDs[0] != entry.keyIDs[0] {
		return invalid("wrong-group", "leaf %d is not the signature leaf of entry %d", group.index, entry.index)
	}
	if group.signedTree.checkInclusion(place.Position, entry.id, r.eventPath) != nil {
		return invalid("wrong-group", "the signature of its group does not cover entry %d", entry.index)
	}
	return nil
}

// signed returns the envelope with the signature of an entry whose records are checked. An event leaf without records
// has none.
func (p proven) signed() *envelope {
	switch {
	case p.entry.place == nil:
		return p.entry.envelope
	case p.records == nil:
		return nil
	}
	return p.records.group.envelope
}
