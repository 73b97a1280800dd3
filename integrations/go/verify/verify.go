// Package verify checks the proofs of a Quantum Audit Trail ledger offline.
//
// It reads what "qat prove" writes: the proof of one entry, a proof set, or a proof of completeness, as a directory, a
// ZIP archive or an HTML page. It trusts only a [Policy] or a saved [Checkpoint] that the caller supplies.
//
// The package implements src/FORMATS.md, whose sections the comments cite, and shares no code with the ledger. It does
// not check RFC 3161 time stamps, and says so in [Result.Warnings] if a proof has one.
package verify

import (
	"encoding/json"
	"fmt"
	"time"
)

// Options say what the verifier trusts. Exactly one of Policy and Checkpoint is required.
type Options struct {
	// Policy is the ledger's trust policy. It may be older than the proof, if the proof has the changes since.
	Policy *Policy
	// Checkpoint was saved earlier. The verdict then rests on SHA-256 alone, and no validator's key is trusted.
	Checkpoint *Checkpoint
	// Keys, unless nil, accepts only entries that one of these keys has signed.
	Keys []Key
	// Inquiry, unless nil, accepts only a proof of completeness that answers exactly this, and only if the question
	// can have an answer.
	Inquiry *Inquiry
	// Now is the verifier's clock. The zero value means the current time.
	Now time.Time
}

// Result is what a valid proof shows.
type Result struct {
	// Checkpoint is the tree that contains the entries: the saved checkpoint if one was given, or else the proof's.
	Checkpoint Checkpoint
	// Changes led from the given policy to the one that the certificate satisfies.
	Changes []Change
	// Entries are in the order of their indexes.
	Entries []Entry
	// Completeness is nil unless this is a proof of completeness. Entries then includes its epoch leaf.
	Completeness *Completeness
	// AsOf is when a quorum had signed the checkpoint. It is zero with a saved checkpoint.
	AsOf time.Time
	// Warnings say what the proof leaves in doubt.
	Warnings []Warning
}

// Entry is a leaf that is proved to be in the ledger. That does not make its content true.
type Entry struct {
	ID    Hash
	Index uint64
	Kind  Kind
	// Payload has the exact bytes that were signed.
	Payload     json.RawMessage
	PayloadType string
	Events      []Event
	// Group is nil unless the entry is an event of a signed group.
	Group *GroupPlace
	// KeyIDs name the signers, and prove nothing unless SignatureVerified is set.
	KeyIDs []string
	// SignatureVerified means that the key of Submitter, or one of [Options.Keys], signed the entry.
	SignatureVerified bool
	// Submitter and Recorded are nil if the proof lacks the ledger's records. Only [KindEntry] has a submitter.
	Submitter *Submitter
	Recorded  *Recorded
	// Certificate is nil with a saved checkpoint, because no cosignature is verified then.
	Certificate *Certificate
}

// File opens the proof at path, and verifies it.
func File(path string, options Options) (*Result, error) {
	proof, err := Open(path)
	if err != nil {
		return nil, err
	}
	return proof.Verify(options)
}

// Verify returns a result only if everything in the proof holds. Otherwise the error is an [*Error].
func (p *Proof) Verify(options Options) (*Result, error) {
	if (options.Policy == nil) == (options.Checkpoint == nil) {
		return nil, undecided("no-trusted-policy", "give either a trusted policy or a saved checkpoint")
	}
	if options.Now.IsZero() {
		options.Now = time.Now()
	}
	e, err := p.readEvidence()
	if err != nil {
		return nil, err
	}
	complete, err := parseOptional(p, completeFile, parseComplete)
	if err != nil {
		return nil, err
	}
	set, isSet := e.(*proofSet)
	if complete != nil && !isSet {
		return nil, malformed(p.name, fmt.Errorf("it has %s, but lacks %s", completeFile, setFile))
	}
	v := newVerifier(options)
	v.provesList = complete != nil
	if options.Checkpoint != nil {
		err = v.trustCheckpoint(p, e.certificate())
	} else {
		err = v.trustPolicy(p, e.certificate())
	}
	if err != nil {
		return nil, err
	}
	leaves, err := e.included()
	if err != nil {
		return nil, err
	}
	for _, item := range leaves {
		if err := v.addEntry(item); err != nil {
			return nil, err
		}
	}
	if complete != nil {
		if v.result.Completeness, v.result.Warnings, err = complete.verify(v.result.Checkpoint.Origin, set); err != nil {
			return nil, err
		}
	}
	if options.Inquiry != nil {
		if err := options.Inquiry.checkAnsweredBy(v.result.Completeness, v.result.Warnings); err != nil {
			return nil, err
		}
	}
	// Signers that count for the newest entry count for all.
	if c := v.result.Entries[len(v.result.Entries)-1].Certificate; c != nil {
		v.result.AsOf = c.RecordedBy
	}
	v.result.Warnings = append(v.result.Warnings, p.stampWarnings()...)
	return &v.result, nil
}

// verifier has the state of one verification.
type verifier struct {
	Options
	keys       map[string]Key
	signatures *signatures // nil with a saved checkpoint
	provesList bool
	result     Result
}

func newVerifier(options Options) *verifier {
	v := &verifier{Options: options, keys: map[string]Key{}}
	for _, key := range options.Keys {
		v.keys[key.ID()] = key
	}
	return v
}

func (v *verifier) trustCheckpoint(p *Proof, n *note) error {
	anchors, err := parseOptional(p, anchorsFile, parseAnchors)
	if err != nil {
		return err
	}
	v.result.Checkpoint = *v.Checkpoint
	return checkAnchored(*v.Checkpoint, n.Checkpoint, anchors)
}

// trustPolicy is steps 2 to 4 of section 9.
func (v *verifier) trustPolicy(p *Proof, n *note) error {
	updates, err := p.readUpdates()
	if err != nil {
		return err
	}
	policy, changes, err := v.Policy.follow(updates, n.Size)
	if err != nil {
		return err
	}
	v.result.Checkpoint, v.result.Changes = n.Checkpoint, changes
	if v.signatures, err = policy.verifyLines(n); err != nil {
		return err
	}
	return v.signatures.checkQuorum(policy.quorum)
}

// addEntry is steps 6 to 9 of section 9.
func (v *verifier) addEntry(item proven) error {
	l, tree := item.entry, v.result.Checkpoint
	if l.fault != nil {
		return item.unreadable(v.result.Changes)
	}
	entry := Entry{
		ID: l.id, Index: l.index, Kind: l.kind, Group: l.place,
		Payload: l.payload, PayloadType: l.payloadType, Events: l.events, KeyIDs: l.keyIDs,
	}
	last := l.index
	if r := item.records; r != nil {
		if err := r.check(l, tree.Origin); err != nil {
			return err
		}
		block := r.seal.seal
		entry.Recorded, last = &Recorded{Height: block.height, Proposer: block.proposer, Time: block.time}, r.seal.index
		if s := r.submitter; s != nil {
			entry.Submitter, entry.SignatureVerified = &Submitter{s.member.name, s.member.team, s.id}, true
		}
	}
	if last >= tree.Size {
		return undecided("not-covered", "entry %d is newer than the saved checkpoint of %d leaves", l.index, tree.Size)
	}
	if v.signatures != nil {
		if err := v.date(&entry, item.records); err != nil {
			return err
		}
	}
	// The epoch leaf is the evidence for a list, and not one of the entries that were asked for.
	if v.Keys != nil && !(v.provesList && l.kind == KindEpoch) {
		signed := item.signed()
		if signed == nil {
			return undecided("unknown-key", "the signature of entry %s is in the records, which the proof lacks", l.id)
		}
		if err := signed.checkSigners(v.keys); err != nil {
			return err
		}
		entry.SignatureVerified = true
	}
	v.result.Entries = append(v.result.Entries, entry)
	return nil
}

func (v *verifier) date(entry *Entry, r *records) (err error) {
	if r == nil {
		entry.Certificate, err = v.signatures.date(time.Time{}, v.Now)
		return err
	}
	if entry.Certificate, err = v.signatures.date(r.earliestCosignature(), v.Now); err != nil {
		return err
	}
	return r.bound(entry.Recorded, entry.Certificate, v.Now)
}
