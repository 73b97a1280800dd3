package verify

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"quantum-audit-trail.example/qat/internal/ijson"
)

// The limits of sections 1 and 9 of FORMATS.md.
const (
	maxLeafBytes    = 65_535
	maxSignatures   = 8
	maxNoteBytes    = 262_144
	maxNoteLines    = 80
	maxPathHashes   = 63
	maxProofBytes   = maxNoteBytes
	maxRecordsBytes = 196_608
	maxPolicyBytes  = 524_288
	maxUpdates      = 1_000
	maxUpdatesBytes = 33_554_432
	maxSetBytes     = 67_108_864
	maxSetLeaves    = 10_000
	maxKeysBytes    = 16_777_216
)

// Hash is a SHA-256 hash. Its text form is lower-case hex.
type Hash [sha256.Size]byte

func (h Hash) String() string { return hex.EncodeToString(h[:]) }

// MarshalText implements [encoding.TextMarshaler].
func (h Hash) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

func readHash(v ijson.Value) (h Hash) {
	text := v.Str()
	decoded, _ := hex.DecodeString(text)
	if copy(h[:], decoded); h.String() != text {
		v.Failf("must be 64 lower-case hex digits")
	}
	return h
}

// decode64 accepts only the canonical encoding. Even a strict decoder skips line breaks.
func decode64(encoding *base64.Encoding, text string) ([]byte, bool) {
	data, err := encoding.Strict().DecodeString(text)
	return data, err == nil && encoding.EncodedLen(len(data)) == len(text)
}

func read64(v ijson.Value, encoding *base64.Encoding) []byte {
	data, ok := decode64(encoding, v.Str())
	if !ok {
		v.Failf("is not canonical base64")
	}
	return data
}

func parseHash64(text string) (Hash, bool) {
	data, ok := decode64(base64.StdEncoding, text)
	if !ok || len(data) != sha256.Size {
		return Hash{}, false
	}
	return Hash(data), true
}

// parseDecimal accepts a whole number without leading zeros.
func parseDecimal(text string) (uint64, bool) {
	n, err := strconv.ParseUint(text, 10, 64)
	return n, err == nil && n <= ijson.MaxWhole && strconv.FormatUint(n, 10) == text
}

// InstantLayout is the layout of the ledger's own times, for [time.Time.Format] in UTC.
const InstantLayout = "2006-01-02T15:04:05.000Z"

func readInstant(v ijson.Value) time.Time {
	text := v.Str()
	instant, err := time.Parse(InstantLayout, text)
	if err != nil || instant.Year() < 1970 || instant.Format(InstantLayout) != text {
		v.Failf("must be a time such as 2026-01-31T12:00:00.000Z")
	}
	return instant
}

func checkSize(data []byte, limit int) error {
	if len(data) == 0 {
		return errors.New("it is empty")
	}
	if len(data) > limit {
		return tooLarge(limit)
	}
	return nil
}

func tooLarge(limit int) error { return fmt.Errorf("it is larger than the limit of %d bytes", limit) }

// strictText checks a line-based file, and names the changes that editors and mail programs make.
func strictText(data []byte, limit int) (string, error) {
	if err := checkSize(data, limit); err != nil {
		return "", err
	}
	text := string(data)
	switch {
	case !utf8.ValidString(text):
		return "", errors.New("it is not UTF-8")
	case strings.HasPrefix(text, "\ufeff"):
		return "", errors.New("it begins with a byte order mark")
	case strings.Contains(text, "\r"):
		return "", errors.New("it has Windows line ends (CR LF); get an unchanged copy")
	case !strings.HasSuffix(text, "\n"):
		return "", errors.New("its last line does not end with a newline; it may be truncated")
	}
	return text, nil
}

// normalizeText undoes what editors do to a file that the user maintains: UTF-16, a byte order mark, and CR LF.
func normalizeText(data []byte) []byte {
	// Without a byte order mark, the zero byte of the first character gives UTF-16 away.
	little := bytes.HasPrefix(data, []byte{0xff, 0xfe}) || len(data) > 1 && data[0] != 0 && data[1] == 0
	big := bytes.HasPrefix(data, []byte{0xfe, 0xff}) || len(data) > 1 && data[0] == 0 && data[1] != 0
	if (little || big) && len(data)%2 == 0 {
		units := make([]uint16, len(data)/2)
		for i := range units {
			low, high := data[2*i], data[2*i+1]
			if big {
				low, high = high, low
			}
			units[i] = uint16(high)<<8 | uint16(low)
		}
		data = []byte(string(utf16.Decode(units)))
	}
	data = bytes.TrimPrefix(data, []byte("\ufeff"))
	data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(data, []byte("\r"), []byte("\n"))
}

func withFinalNewline(data []byte) []byte {
	if len(data) == 0 || bytes.HasSuffix(data, []byte("\n")) {
		return data
	}
	return append(slices.Clip(data), '\n')
}
