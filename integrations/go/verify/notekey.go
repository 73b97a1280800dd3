package verify

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"filippo.io/mldsa"
)

// The signature types of C2SP signed-note that certificates rely on.
const (
	typeEd25519Cosignature = 0x04
	typeMLDSA44            = 0x06
)

// noteKey is a verifier key of a policy. Keys of other types are kept, but match no signature line.
type noteKey struct {
	keyRef
	algorithm byte
	public    string
}

func newNoteKey(name string, algorithm byte, public []byte) noteKey {
	sum := sha256.Sum256(append(append([]byte(name), '\n', algorithm), public...))
	return noteKey{keyRef{name, [4]byte(sum[:])}, algorithm, string(public)}
}

func (k noteKey) String() string {
	encoded := base64.StdEncoding.EncodeToString(append([]byte{k.algorithm}, k.public...))
	return fmt.Sprintf("%s+%x+%s", k.name, k.id, encoded)
}

func parseNoteKey(text string) (noteKey, error) {
	name, rest, _ := strings.Cut(text, "+")
	id, encoded, _ := strings.Cut(rest, "+")
	data, ok := decode64(base64.StdEncoding, encoded)
	if !isKeyName(name) || len(id) != 8 || !ok || len(data) < 2 {
		return noteKey{}, errors.New("the verifier key is malformed")
	}
	key := newNoteKey(name, data[0], data[1:])
	switch {
	case key.algorithm == typeMLDSA44 && (len(key.public) != mldsa.MLDSA44PublicKeySize || len(name) > 255):
		return noteKey{}, errors.New("the verifier key is not a valid ML-DSA-44 key")
	case key.algorithm == typeEd25519Cosignature && len(key.public) != ed25519.PublicKeySize:
		return noteKey{}, errors.New("the verifier key is not a valid Ed25519 key")
	case key.String() != text:
		return noteKey{}, errors.New("the id of the verifier key does not match its name and public key")
	}
	return key, nil
}

// verify checks a cosignature (section 8), and returns its timestamp.
func (k noteKey) verify(c Checkpoint, line []byte) (uint64, error) {
	size := mldsa.MLDSA44SignatureSize
	if k.algorithm == typeEd25519Cosignature {
		size = ed25519.SignatureSize
	}
	if len(line) != 8+size || binary.BigEndian.Uint64(line) == 0 {
		return 0, malformed("the certificate", fmt.Errorf("the line of %s has a wrong length, or the time 0", k.name))
	}
	timestamp := binary.BigEndian.Uint64(line)
	if !k.verifies(c, timestamp, line[8:]) {
		return 0, invalid("bad-signature", "the signature of %s on the checkpoint does not verify", k.name)
	}
	return timestamp, nil
}

func (k noteKey) verifies(c Checkpoint, timestamp uint64, signature []byte) bool {
	if k.algorithm == typeEd25519Cosignature {
		return ed25519.Verify([]byte(k.public), fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", timestamp, c), signature)
	}
	message := []byte("subtree/v1\n\x00")
	message = append(append(message, byte(len(k.name))), k.name...)
	message = binary.BigEndian.AppendUint64(message, timestamp)
	message = append(append(message, byte(len(c.Origin))), c.Origin...)
	message = binary.BigEndian.AppendUint64(message, 0)
	message = binary.BigEndian.AppendUint64(message, c.Size)
	message = append(message, c.Root[:]...)
	return Key{"ML-DSA-44", []byte(k.public)}.verifies(message, signature)
}
