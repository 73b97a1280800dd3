package verify

// evidence is a bundle or a proof set: leaves that claim to be in the tree of one checkpoint.
type evidence interface {
	certificate() *note
	// included checks the claim against the checkpoint's root, and returns the entries with their records.
	included() ([]proven, error)
}

type proven struct {
	entry   *placed
	records *records // a bundle may have none
}

// bundle is the proof of one entry.
type bundle struct {
	entry   *leaf
	proof   *inclusionProof
	records *records
}

func (b *bundle) certificate() *note { return b.proof.note }

func (b *bundle) included() ([]proven, error) {
	tree := b.proof.note.Checkpoint
	if err := tree.checkInclusion(b.proof.index, b.entry.id, b.proof.path); err != nil {
		return nil, err
	}
	if b.records != nil {
		if err := b.records.checkInclusion(tree); err != nil {
			return nil, err
		}
	}
	return []proven{{&placed{leaf: b.entry, index: b.proof.index}, b.records}}, nil
}
