package verify

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"quantum-audit-trail.example/qat/internal/ijson"
)

const (
	maxCompleteBytes = 67_108_864
	maxQuestions     = 256
)

// Completeness says that List has all entries that the ledger recorded in a period and that answer one of the
// questions. The sender chose the questions and the period: compare them with what you asked, or set [Options.Inquiry].
type Completeness struct {
	Questions []Question
	// The period begins at From, and ends before To, by the times of the block seals.
	From, To time.Time
	// List is in the order of the indexes. It may be empty.
	List []Listed
}

// Listed is an entry that answers a question.
type Listed struct {
	Index uint64
	Time  time.Time
	// Shown means that the entry is among [Result.Entries]. Otherwise it was pruned or withheld.
	Shown bool
}

// NotShown returns the indexes of the listed entries that the proof does not contain.
func (c *Completeness) NotShown() (indexes []uint64) {
	for _, listed := range c.List {
		if !listed.Shown {
			indexes = append(indexes, listed.Index)
		}
	}
	return indexes
}

// completeProof is the content of complete.json (section 17).
type completeProof struct {
	questions []Question
	from, to  time.Time
	epochs    []epochProof
}

func parseComplete(data []byte) (*completeProof, error) {
	if err := checkSize(data, maxCompleteBytes); err != nil {
		return nil, err
	}
	o := ijson.ParseCanonical(data, "file").Object().Only("epochs", "from", "questions", "to")
	c := &completeProof{from: readInstant(o.Get("from")), to: readInstant(o.Get("to"))}
	if !c.from.Before(c.to) {
		o.Get("from").Failf("must be earlier than the end of the period")
	}
	for item := range o.Get("questions").Items(1, maxQuestions) {
		c.questions = append(c.questions, readQuestion(item))
	}
	for item := range o.Get("epochs").Items(1, maxCompleteBytes) {
		c.epochs = append(c.epochs, readEpochProof(item))
	}
	return c, o.Err()
}

// verify is steps 2 to 7 of section 17. The leaves have been verified with their records.
func (c *completeProof) verify(origin string, set *proofSet) (*Completeness, []Warning, error) {
	leaves := set.entries
	var epochLeaves []proven
	shown := map[uint64]proven{}
	for _, item := range leaves {
		if item.entry.kind == KindEpoch {
			epochLeaves = append(epochLeaves, item)
		} else {
			shown[item.entry.index] = item
		}
	}
	if len(epochLeaves) != 1 {
		return nil, nil, invalid("incomplete", "a proof of completeness needs exactly one epoch leaf, and this has %d", len(epochLeaves))
	}
	if ledger := epochLeaves[0].entry.ledger; ledger != origin {
		return nil, nil, invalid("incomplete", "its epoch leaf is of the ledger %q", ledger)
	}
	if err := c.checkChain(epochLeaves[0].entry.epoch); err != nil {
		return nil, nil, err
	}
	fixed := epochLeaves[0].records.seal.seal.time
	if fixed.Before(c.to) {
		return nil, nil, invalid("incomplete", "its epoch leaf was recorded before the end of the period")
	}
	var questions [][]lookup
	for _, q := range c.questions {
		questions = append(questions, q.lookups())
	}
	list, answered := map[uint64]time.Time{}, map[int]bool{}
	for _, e := range c.epochs {
		if err := c.listEpoch(e, questions, shown, list, answered); err != nil {
			return nil, nil, invalid("incomplete", "epoch %d: %v", e.record.number, err)
		}
	}
	for _, item := range leaves {
		if _, listed := list[item.entry.index]; !listed && item.entry.kind != KindEpoch {
			return nil, nil, invalid("incomplete", "entry %d does not answer a question within the period", item.entry.index)
		}
	}
	result := &Completeness{Questions: c.questions, From: c.from, To: c.to}
	for _, index := range slices.Sorted(maps.Keys(list)) {
		_, isShown := shown[index]
		result.List = append(result.List, Listed{index, list[index], isShown})
	}
	return result, c.warnings(answered, fixed, set.leaves), nil
}

// checkChain is steps 2 and 3: the records lead to the certified one, and span the period.
func (c *completeProof) checkChain(certified *epochRecord) error {
	expected := certified.hash
	for _, e := range slices.Backward(c.epochs) {
		if e.record.hash != expected {
			return invalid("incomplete", "the record of epoch %d is not the one that the ledger has certified", e.record.number)
		}
		expected = e.record.previous
	}
	if before := c.epochs[0].record.before; before != nil && !before.Before(c.from) {
		return invalid("incomplete", "its epochs do not reach back to the start of the period")
	}
	if certified.after.Before(c.to) {
		return invalid("incomplete", "its epochs end before the period does")
	}
	return nil
}

// listEpoch adds the entries of one epoch that answer a question to the list, and notes that question.
func (c *completeProof) listEpoch(e epochProof, questions [][]lookup, shown map[uint64]proven, list map[uint64]time.Time, answered map[int]bool) error {
	if err := e.checkRoot(); err != nil {
		return err
	}
	needsNames := slices.ContainsFunc(c.questions, func(q Question) bool { return q.SubjectName != "" })
	if needsNames && !slices.ContainsFunc(e.rows, func(r row) bool { return r.key == hasNamesKey }) {
		return errors.New("it does not show that the index has the names of subjects")
	}
	needed := map[*row]bool{}
	for question, lookups := range questions {
		found := make([]map[uint64]posting, len(lookups))
		for i, l := range lookups {
			rows, err := e.accepted(l)
			if err != nil {
				return err
			}
			for _, r := range rows {
				needed[r] = true
			}
			found[i] = e.find(rows, c.from, c.to)
		}
		for index, first := range found[0] {
			if slices.ContainsFunc(found, func(by map[uint64]posting) bool { _, ok := by[index]; return !ok }) {
				continue
			}
			list[index], answered[question] = first.time, true
			if item, isShown := shown[index]; isShown && !agrees(item, lookups, found) {
				return fmt.Errorf("entry %d does not have the time or the number of events that its postings state", index)
			}
		}
	}
	for i := range e.rows {
		if r := &e.rows[i]; r.postings != nil && !needed[r] {
			return fmt.Errorf("row %d has postings that no question needs", r.at)
		}
	}
	return nil
}

// agrees is step 7 for one entry and one question that it answers.
func agrees(item proven, lookups []lookup, found []map[uint64]posting) bool {
	for i, l := range lookups {
		stated := found[i][item.entry.index]
		if !stated.time.Equal(item.records.seal.seal.time) || stated.count != l.count(item) {
			return false
		}
	}
	return true
}
