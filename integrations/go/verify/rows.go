package verify

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"quantum-audit-trail.example/qat/internal/ijson"
)

const (
	postingBytes = 10
	maxRowKey    = 2_050
)

// epochProof has some rows of an epoch's index, and the hashes that stand for the others.
type epochProof struct {
	record *epochRecord
	rows   []row
	hashes []byte
}

type row struct {
	at       uint64
	key      string
	digest   Hash
	postings []byte // nil if only the digest is given
}

func readEpochProof(v ijson.Value) epochProof {
	o := v.Object().Only("record", "rows", "hashes")
	e := epochProof{record: readEpochRecord(o.Get("record")), hashes: read64(o.Get("hashes"), base64.StdEncoding)}
	if len(e.hashes)%sha256.Size != 0 {
		o.Get("hashes").Failf("must consist of whole hashes")
	}
	for item := range o.Get("rows").Items(0, maxCompleteBytes) {
		e.rows = append(e.rows, readRow(item.Object()))
	}
	return e
}

func readRow(o ijson.Object) row {
	r := row{at: o.Get("at").Whole(), key: string(read64(o.Get("key"), base64.StdEncoding))}
	if r.key == "" || len(r.key) > maxRowKey {
		o.Get("key").Failf("must have 1 to %d bytes", maxRowKey)
	}
	if postings := o.Get("postings"); postings.Exists() {
		o.Only("at", "key", "postings")
		r.postings = read64(postings, base64.StdEncoding)
		if r.digest = sha256.Sum256(r.postings); len(r.postings) == 0 || len(r.postings)%postingBytes != 0 {
			postings.Failf("must consist of one or more whole postings")
		}
		return r
	}
	o.Only("at", "key", "digest")
	digest, ok := parseHash64(o.Get("digest").Str())
	if r.digest = digest; !ok {
		o.Get("digest").Failf("is not a hash in base64")
	}
	return r
}

// checkRoot is step 4 of section 17.
func (e epochProof) checkRoot() error {
	known := make([]subtree, len(e.rows))
	for i, r := range e.rows {
		if r.at >= e.record.rows || i > 0 && (r.at <= e.rows[i-1].at || r.key <= e.rows[i-1].key) {
			return errors.New("its rows are out of order or out of range")
		}
		known[i] = subtree{r.at, r.at + 1, leafHash(append([]byte(r.key), r.digest[:]...))}
	}
	root, ok, rest := Hash(sha256.Sum256(nil)), true, e.hashes
	if e.record.rows > 0 {
		root, ok = foldTree(0, e.record.rows, known, func(_, _ uint64) (hash Hash, ok bool) {
			if ok = len(rest) > 0; ok {
				hash, rest = Hash(rest), rest[sha256.Size:]
			}
			return hash, ok
		})
	}
	if !ok || len(rest) > 0 || root != e.record.root {
		return errors.New("its rows and hashes do not lead to the root in its record")
	}
	return nil
}

// accepted is step 5 of section 17 for one lookup: it returns the rows that the lookup accepts, if none can be missing.
func (e epochProof) accepted(l lookup) (rows []*row, err error) {
	start := sort.Search(len(e.rows), func(i int) bool { return e.rows[i].key >= l.prefix })
	end := start
	for end < len(e.rows) && strings.HasPrefix(e.rows[end].key, l.prefix) {
		end++
	}
	from, to := uint64(0), e.record.rows
	if start > 0 {
		from = e.rows[start-1].at + 1
	}
	if end < len(e.rows) {
		to = e.rows[end].at
	}
	if to-from != uint64(end-start) {
		return nil, errors.New("it leaves out rows that could answer a question")
	}
	for i := start; i < end; i++ {
		if r := &e.rows[i]; l.accepts(r.key) {
			if r.postings == nil {
				return nil, fmt.Errorf("it withholds the postings of row %d", r.at)
			}
			rows = append(rows, r)
		}
	}
	return rows, nil
}

// posting says when an entry was recorded, and how many of its claims a lookup finds.
type posting struct {
	time  time.Time
	count int
}

// find is step 6 of section 17 for one lookup: it returns the postings of the period, by index.
func (e epochProof) find(rows []*row, from, to time.Time) map[uint64]posting {
	found := map[uint64]posting{}
	for _, r := range rows {
		for data := range slices.Chunk(r.postings, postingBytes) {
			index := e.record.first + uint64(binary.BigEndian.Uint32(data))
			at := e.record.opened.Add(time.Duration(binary.BigEndian.Uint32(data[4:])) * time.Millisecond)
			if !at.Before(from) && at.Before(to) {
				found[index] = posting{at, found[index].count + int(binary.BigEndian.Uint16(data[8:]))}
			}
		}
	}
	return found
}
