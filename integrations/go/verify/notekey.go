package verify

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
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
	if key.algorithm != typeMLDSA44 {
		// Other types may derive their ids in other ways.
		stated, err := hex.DecodeString(id)
		if err != nil {
			return noteKey{}, errors.New("the id of the verifier key is not hex")
		}
		key.id = [4]byte(stated)
	} else if len(key.public) != mldsa.MLDSA44PublicKeySize {
		return noteKey{}, errors.New("the verifier key is not a valid ML-DSA-44 key")
	}
	if key.String() != text {
		return noteKey{}, errors.New("the id of the verifier key does not match its name and public key")
	}
	return key, nil
}

// verify checks a cosignature (section 8), and returns its timestamp.
func (k noteKey) verify(c Checkpoint, line []byte) (uint64, error) {
	if k.algorithm == typeMLDSA44 && (len(line) != 8+mldsa.MLDSA44SignatureSize || binary.BigEndian.Uint64(line) == 0) {
		return 0, malformed("the certificate", fmt.Errorf("the line of %s has a wrong length, or the time 0", k.name))
	}
	if len(line) < 8 || !k.verifies(c, binary.BigEndian.Uint64(line), line[8:]) {
		return 0, invalid("bad-signature", "the signature of %s on the checkpoint does not verify", k.name)
	}
	return binary.BigEndian.Uint64(line), nil
}

func (k noteKey) verifies(c Checkpoint, timestamp uint64, signature []byte) bool {
	if k.algorithm == typeEd25519Cosignature {
		return isEd25519Key([]byte(k.public)) &&
			ed25519.Verify([]byte(k.public), fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", timestamp, c), signature)
	}
	if len(k.name) > math.MaxUint8 || len(c.Origin) > math.MaxUint8 {
		return false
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
