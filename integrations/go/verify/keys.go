package verify

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"

	"filippo.io/edwards25519"
	"filippo.io/mldsa"
	mldsax509 "filippo.io/mldsa/x509"

	"quantum-audit-trail.example/qat/internal/ijson"
)

var parameterSets = map[string]mldsa.Parameters{
	"ML-DSA-44": mldsa.MLDSA44(),
	"ML-DSA-65": mldsa.MLDSA65(),
	"ML-DSA-87": mldsa.MLDSA87(),
}

// Key is an ML-DSA public key.
type Key struct {
	set    string
	public []byte
}

// ID returns the key's JWK thumbprint (RFC 7638), by which envelopes name it.
func (k Key) ID() string {
	encode := base64.RawURLEncoding.EncodeToString
	sum := sha256.Sum256(fmt.Appendf(nil, `{"alg":"%s","kty":"AKP","pub":"%s"}`, k.set, encode(k.public)))
	return encode(sum[:])
}

func (k Key) verifies(message, signature []byte) bool {
	parameters, known := parameterSets[k.set]
	if !known {
		return false
	}
	key, err := mldsa.NewPublicKey(parameters, k.public)
	return err == nil && mldsa.Verify(key, message, signature, nil) == nil
}

// readJWK ignores unknown members, as RFC 7517 requires for key files.
func readJWK(o ijson.Object) Key {
	o.Get("kty").Constant("AKP")
	key := Key{o.Get("alg").Str(), read64(o.Get("pub"), base64.RawURLEncoding)}
	if parameters, known := parameterSets[key.set]; !known || len(key.public) != parameters.PublicKeySize() {
		o.Failf("is not a public key of ML-DSA-44, ML-DSA-65 or ML-DSA-87")
	}
	return key
}

// readRecordKey reads a key of a member record. An empty set allows any.
func readRecordKey(v ijson.Value, set string) Key {
	key := readJWK(v.Object().Only("alg", "kty", "pub"))
	if set != "" && key.set != set {
		v.Failf("must be a key of %s", set)
	}
	return key
}

func readEd25519Key(v ijson.Value) []byte {
	o := v.Object().Only("crv", "kty", "x")
	o.Get("crv").Constant("Ed25519")
	o.Get("kty").Constant("OKP")
	key := read64(o.Get("x"), base64.RawURLEncoding)
	if !isEd25519Key(key) {
		v.Failf("is not a valid Ed25519 key")
	}
	return key
}

// isEd25519Key requires the canonical encoding of a point that has no small order.
func isEd25519Key(key []byte) bool {
	point, err := new(edwards25519.Point).SetBytes(key)
	return err == nil && bytes.Equal(point.Bytes(), key) &&
		point.MultByCofactor(point).Equal(edwards25519.NewIdentityPoint()) == 0
}

// ReadKeys reads a file for [ParseKeys].
func ReadKeys(path string) ([]Key, error) {
	return parseUserFile(path, maxKeysBytes, parseKeys)
}

// ParseKeys reads public keys: a JWK, a list or set of JWKs, PEM, or the submitters in the output of
// "qat ledger member list --json".
func ParseKeys(data []byte) ([]Key, error) {
	keys, err := parseKeys(data)
	return keys, malformed("the list of keys", err)
}

func parseKeys(data []byte) (keys []Key, err error) {
	if err := checkSize(data, maxKeysBytes); err != nil {
		return nil, err
	}
	if bytes.Contains(data, []byte("-----BEGIN ")) {
		keys, err = parsePEMKeys(data)
	} else {
		keys, err = parseJSONKeys(data)
	}
	if err != nil {
		return nil, err
	}
	if len(keys) == 0 {
		return nil, errors.New("it contains no public key")
	}
	return keys, nil
}

func parseJSONKeys(data []byte) (keys []Key, err error) {
	list := ijson.Parse(data, "the list")
	if list.Kind() != '[' {
		o := list.Object()
		if members := o.Get("members"); members.Exists() {
			for item := range members.Items(0, maxKeysBytes) {
				if member := item.Object(); member.Get("kind").Str() == "submitter" {
					keys = append(keys, readJWK(member.Get("key").Object()))
				}
			}
			return keys, o.Err()
		}
		if list = o.Get("keys"); !list.Exists() {
			keys = []Key{readJWK(o)}
			return keys, o.Err()
		}
	}
	for item := range list.Items(0, maxKeysBytes) {
		keys = append(keys, readJWK(item.Object()))
	}
	return keys, list.Err()
}

func parsePEMKeys(data []byte) (keys []Key, err error) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "PUBLIC KEY" {
			return nil, fmt.Errorf("it contains a %.40q instead of a public key", block.Type)
		}
		parsed, _ := mldsax509.ParsePKIXPublicKey(block.Bytes)
		key, ok := parsed.(*mldsa.PublicKey)
		if !ok {
			return nil, fmt.Errorf("key %d is not an ML-DSA public key", len(keys)+1)
		}
		keys = append(keys, Key{key.Parameters().String(), key.Bytes()})
	}
	return keys, nil
}
