package verify

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"

	"filippo.io/mldsa"

	"quantum-audit-trail.example/qat/internal/ijson"
)

var (
	payloadTypePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9.+-]*/[a-z0-9][a-z0-9.+-]*$`)
	signatureSizes     = []int{mldsa.MLDSA44SignatureSize, mldsa.MLDSA65SignatureSize, mldsa.MLDSA87SignatureSize}
)

// envelope is a DSSE envelope (section 3), which is the content of every leaf.
type envelope struct {
	id          Hash
	payload     []byte
	payloadType string
	keyIDs      []string
	signatures  [][]byte
	place       *GroupPlace // only in an event leaf, whose signature is empty
}

// readEnvelope reads a part of a canonical document, whose bytes are therefore those of the leaf.
func readEnvelope(v ijson.Value) *envelope {
	if len(v.Raw()) > maxLeafBytes {
		v.Failf("is larger than the limit of %d bytes", maxLeafBytes)
	}
	o := v.Object().Only("payload", "payloadType", "signatures")
	e := &envelope{
		id:          leafHash(v.Raw()),
		payload:     read64(o.Get("payload"), base64.StdEncoding),
		payloadType: o.Get("payloadType").Text(128),
	}
	if !payloadTypePattern.MatchString(e.payloadType) {
		o.Get("payloadType").Failf("is not a media type in lower case")
	}
	for item := range o.Get("signatures").Items(1, maxSignatures) {
		s := item.Object().Only("group", "keyid", "sig")
		keyID, signature := readKeyID(s.Get("keyid")), read64(s.Get("sig"), base64.StdEncoding)
		if slices.Contains(e.keyIDs, keyID) {
			s.Failf("repeats a key id")
		}
		if group := s.Get("group"); group.Exists() {
			if e.place = readGroupPlace(group); len(signature) > 0 {
				s.Failf("has both a group and a signature")
			}
		} else if !slices.Contains(signatureSizes, len(signature)) {
			s.Failf("does not have the size of an ML-DSA signature")
		}
		e.keyIDs, e.signatures = append(e.keyIDs, keyID), append(e.signatures, signature)
	}
	if e.place != nil && (len(e.keyIDs) > 1 || e.payloadType != "application/cloudevents+json") {
		v.Failf("is in a group, so it must have one CloudEvent and name one key")
	}
	return e
}

func readKeyID(v ijson.Value) string {
	if len(read64(v, base64.RawURLEncoding)) != len(Hash{}) {
		v.Failf("is not a key id")
	}
	return v.Str()
}

// checkSignature verifies signature i over the pre-authentication encoding.
func (e *envelope) checkSignature(i int, key Key) error {
	message := fmt.Appendf(nil, "DSSEv1 %d %s %d %s", len(e.payloadType), e.payloadType, len(e.payload), e.payload)
	if !key.verifies(message, e.signatures[i]) {
		return invalid("bad-signature", "the signature of key %s on entry %s does not verify", e.keyIDs[i], e.id)
	}
	return nil
}

// checkSigners is step 9 of section 9.
func (e *envelope) checkSigners(keys map[string]Key) error {
	signed := false
	for i, id := range e.keyIDs {
		if key, known := keys[id]; known {
			if err := e.checkSignature(i, key); err != nil {
				return err
			}
			signed = true
		}
	}
	if !signed {
		return undecided("unknown-key", "none of the given keys signed entry %s", e.id)
	}
	return nil
}
