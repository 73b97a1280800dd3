package verify

import (
	"slices"
	"time"

	"quantum-audit-trail.example/qat/internal/ijson"
)

// placed is a leaf with its index in the tree.
type placed struct {
	*leaf
	index uint64
	path  []Hash // only in bundles
}

// records are the ledger's own records about an entry. Only an entry of section 4 has a submitter.
type records struct {
	genesis, seal, submitter *placed
	// Only an event leaf has a signature leaf, and a path in the tree of its group.
	group     *placed
	eventPath []Hash
}

// Submitter is the ledger's record of the key that signed an entry. If the ledger has several records of one key, the
// sender of the proof chose this one.
type Submitter struct {
	Name   string `json:"name"`
	Team   string `json:"team"`
	Record Hash   `json:"record"`
}

// Recorded describes the block of an entry.
type Recorded struct {
	Height   uint64
	Proposer string
	// Time is that of the block seal, and the same in every proof.
	Time time.Time
	// Within bounds the error of Time by the clocks of SignedBy. Both are zero with a saved checkpoint.
	Within   time.Duration
	SignedBy []string
}

func parseRecords(data []byte) (*records, error) {
	if err := checkSize(data, maxRecordsBytes); err != nil {
		return nil, err
	}
	o := ijson.ParseCanonical(data, "records").Object().Only("genesis", "group", "seal", "submitter")
	read := func(name string, fits func(*leaf) bool, more ...string) *placed {
		record := o.Get(name).Object().Only(append(more, "index", "leaf", "path")...)
		l := readLeaf(record.Get("leaf"))
		if l.fault != nil {
			record.Failf("is not valid: %v", l.fault)
		} else if !fits(l) {
			record.Failf("is a leaf of another kind")
		}
		return &placed{l, record.Get("index").Whole(), readPath(record.Get("path"))}
	}
	r := &records{genesis: read("genesis", (*leaf).isGenesis), seal: read("seal", (*leaf).isSeal)}
	if o.Get("submitter").Exists() {
		r.submitter = read("submitter", (*leaf).admitsSubmitter)
	}
	if group := o.Get("group"); group.Exists() {
		r.group = read("group", (*leaf).isGroup, "eventPath")
		r.eventPath = readEventPath(group.Object().Get("eventPath"))
	}
	return r, o.Err()
}

func (l *leaf) isGenesis() bool       { return l.kind == KindGenesis && l.fault == nil }
func (l *leaf) isSeal() bool          { return l.kind == KindSeal && l.fault == nil }
func (l *leaf) admitsSubmitter() bool { return l.submitterID != "" }

func readPath(v ijson.Value) (path []Hash) {
	for item := range v.Items(0, maxPathHashes) {
		path = append(path, readHash(item))
	}
	return path
}

func (r *records) checkInclusion(c Checkpoint) error {
	for _, record := range []*placed{r.genesis, r.seal, r.group, r.submitter} {
		if record == nil {
			continue
		}
		if err := c.checkInclusion(record.index, record.id, record.path); err != nil {
			return err
		}
	}
	return nil
}

// check is step 7 of section 9 for leaves that are known to be in the tree, without the times.
func (r *records) check(entry *placed, origin string) error {
	block := r.seal.seal
	if r.genesis.index != 0 {
		return invalid("out-of-range", "the genesis record is not the first leaf")
	}
	if r.seal.index != block.firstIndex+block.count || entry.index < block.firstIndex || entry.index > r.seal.index {
		return invalid("out-of-range", "the seal is not that of the block of entry %d", entry.index)
	}
	for _, record := range []*placed{r.genesis, r.seal, r.group, r.submitter} {
		if record != nil && record.ledger != "" && record.ledger != origin {
			return invalid("wrong-ledger", "leaf %d is of the ledger %q", record.index, record.ledger)
		}
	}
	for _, event := range entry.events {
		if entry.kind == KindEntry && event.ledger != "" && event.ledger != origin {
			return invalid("wrong-ledger", "entry %d has an event for the ledger %q", entry.index, event.ledger)
		}
	}
	if (r.submitter != nil) != (entry.kind == KindEntry) {
		return invalid("wrong-submitter", "an entry needs the record of its submitter, and no other leaf has one")
	}
	if err := r.checkGroup(entry); err != nil {
		return err
	}
	if r.submitter == nil {
		return nil
	}
	return r.checkSubmitter(entry)
}

func (r *records) checkSubmitter(entry *placed) error {
	m, signed := r.submitter.member, proven{entry, r}.signed()
	if r.submitter.index >= r.seal.seal.firstIndex || !slices.Equal(signed.keyIDs, []string{r.submitter.submitterID}) {
		return invalid("wrong-submitter", "the record at index %d does not admit the key of entry %d before its block",
			r.submitter.index, entry.index)
	}
	for _, event := range entry.events {
		if !matchesAny(m.sources, event.Source) || !matchesAny(m.types, event.Type) {
			return invalid("not-permitted", "%s may not record events of type %q from %q", m.name, event.Type, event.Source)
		}
	}
	return signed.checkSignature(0, m.key)
}

// earliestCosignature returns the time before which nobody can have cosigned the entry's block.
func (r *records) earliestCosignature() time.Time {
	return r.seal.seal.time.Add(-3 * r.genesis.clockSkew)
}

// bound compares the time of the seal with the verifier's clock, and with the cosignatures to bound its error.
func (r *records) bound(recorded *Recorded, c *Certificate, now time.Time) error {
	if recorded.Time.After(now.Add(clockAllowed)) {
		return aheadOfClock("the time of the block seal", now)
	}
	// A timestamp is rounded down, so the signature was made before the next second.
	recorded.Within = max(r.genesis.clockSkew, c.RecordedBy.Add(time.Second).Sub(recorded.Time), recorded.Time.Sub(c.RecordedBy))
	for _, signer := range c.earlier {
		recorded.Within = max(recorded.Within, recorded.Time.Sub(signer.Time()))
		recorded.SignedBy = append(recorded.SignedBy, signer.Name)
	}
	return nil
}
