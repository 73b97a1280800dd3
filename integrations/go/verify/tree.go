package verify

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
)

func leafHash(leaf []byte) Hash { return Hash(rfc6962.DefaultHasher.HashLeaf(leaf)) }

func nodeHash(left, right Hash) Hash {
	return Hash(rfc6962.DefaultHasher.HashChildren(left[:], right[:]))
}

// split returns where RFC 6962 divides the subtree of the leaves start to end - 1, which are at least two.
func split(start, end uint64) uint64 { return start + 1<<(bits.Len64(end-start-1)-1) }

// checkInclusion is step 5 of section 9.
func (c Checkpoint) checkInclusion(index uint64, leaf Hash, path []Hash) error {
	if index >= c.Size {
		return invalid("out-of-range", "index %d is not in a tree of %d leaves", index, c.Size)
	}
	if proof.VerifyInclusion(rfc6962.DefaultHasher, index, c.Size, leaf[:], asBytes(path), c.Root[:]) != nil {
		return invalid("bad-inclusion", "the inclusion path of leaf %d does not lead to the root of the checkpoint", index)
	}
	return nil
}

// consistent reports whether path proves that the smaller of the two trees is a prefix of the larger.
func consistent(a, b Checkpoint, path []Hash) bool {
	if a.Size > b.Size {
		a, b = b, a
	}
	return a.Size > 0 && proof.VerifyConsistency(rfc6962.DefaultHasher, a.Size, b.Size, asBytes(path), a.Root[:], b.Root[:]) == nil
}

func asBytes(path []Hash) [][]byte {
	hashes := make([][]byte, len(path))
	for i := range path {
		hashes[i] = path[i][:]
	}
	return hashes
}

// subtree has the hash of the leaves start to end - 1.
type subtree struct {
	start, end uint64
	hash       Hash
}

// foldTree returns the hash of the leaves start to end - 1. The known leaves are sorted and within that range. It asks
// other, from left to right, for the hash of each largest subtree without a known leaf.
func foldTree(start, end uint64, known []subtree, other func(start, end uint64) (Hash, bool)) (Hash, bool) {
	if len(known) == 0 {
		return other(start, end)
	}
	if end-start == 1 {
		return known[0].hash, true
	}
	middle := split(start, end)
	at, _ := slices.BinarySearchFunc(known, middle, func(s subtree, index uint64) int { return cmp.Compare(s.start, index) })
	left, ok := foldTree(start, middle, known[:at], other)
	if !ok {
		return Hash{}, false
	}
	right, ok := foldTree(middle, end, known[at:], other)
	return nodeHash(left, right), ok
}
