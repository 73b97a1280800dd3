package verify

import (
	"bytes"
	"cmp"
	"compress/flate"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// The archive is read without archive/zip, which hides the local headers and accepts ZIP64.
const (
	localHeaderBytes   = 30
	centralHeaderBytes = 46
	endRecordBytes     = 22
	flagsEncrypted     = 0x2041 // of the content, strong, and of the directory
	flagDescriptor     = 1 << 3
	methodStored       = 0
	methodDeflated     = 8
)

var le = binary.LittleEndian

// zipFacts are the fields that both headers of a file have.
type zipFacts struct {
	flags, method uint16
	time          uint32
	sums          [12]byte // CRC-32, packed size and size
	nameBytes     uint16
}

func readZIPFacts(data []byte) zipFacts {
	return zipFacts{le.Uint16(data), le.Uint16(data[2:]), le.Uint32(data[4:]), [12]byte(data[8:]), le.Uint16(data[20:])}
}

type zipFile struct {
	zipFacts
	name   string
	offset uint32
	packed []byte
}

// openZIP finds the one directory of the archive that has a proof. Nothing is written to disk, and a file is
// decompressed only up to its limit.
func openZIP(data []byte) (source, error) {
	files, err := listZIP(data)
	if err != nil {
		return nil, fmt.Errorf("the archive is corrupt or ambiguous (%w); get it again, or pack its files again", err)
	}
	var dir string
	proofs := map[string]bool{}
	for fullName := range files {
		parent, name := path.Split(fullName)
		if fileLimits[name] > 0 && parent != "/" && strings.Count(parent, "/") <= 1 {
			dir, proofs[parent] = parent, true
		}
	}
	if len(proofs) == 0 {
		return nil, errors.New("the archive contains no proof at its top level or one directory below")
	}
	if len(proofs) > 1 {
		return nil, errors.New("the archive contains several proofs; unpack it, and verify each directory")
	}
	return func(name string, limit int) ([]byte, error) {
		file, found := files[dir+name]
		if !found {
			return nil, fs.ErrNotExist
		}
		return file.unpack(limit)
	}, nil
}

// listZIP requires that the files, the central directory and the end record follow each other without other bytes.
// Otherwise a program that unpacks the archive could show other files than those that were verified.
func listZIP(data []byte) (map[string]zipFile, error) {
	headers, body, err := readCentralDirectory(data)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(headers, func(a, b zipFile) int { return cmp.Compare(a.offset, b.offset) })
	files := make(map[string]zipFile, len(headers))
	for _, file := range slices.Backward(headers) {
		if _, seen := files[file.name]; seen {
			return nil, fmt.Errorf("two files are named %.100q", file.name)
		}
		if file.flags&flagsEncrypted != 0 {
			return nil, fmt.Errorf("%.100q is encrypted", file.name)
		}
		if uint64(file.offset) > uint64(len(body)) || !file.readLocal(body[file.offset:]) {
			return nil, fmt.Errorf("%.100q does not match the central directory", file.name)
		}
		files[file.name], body = file, body[:file.offset]
	}
	if len(body) > 0 {
		return nil, errors.New("it has data that its central directory does not list")
	}
	return files, nil
}

// readCentralDirectory also returns the bytes before the directory.
func readCentralDirectory(data []byte) (headers []zipFile, body []byte, err error) {
	endAt := len(data) - endRecordBytes
	if endAt < 0 || !bytes.HasPrefix(data[endAt:], []byte("PK\x05\x06")) {
		return nil, nil, errors.New("it is truncated, or has a comment or other bytes at its end")
	}
	end := data[endAt:]
	count, size, start := le.Uint16(end[10:]), uint64(le.Uint32(end[12:])), uint64(le.Uint32(end[16:]))
	if le.Uint32(end[4:]) != 0 || le.Uint16(end[8:]) != count {
		return nil, nil, errors.New("it is a part of a split archive")
	}
	errDirectory := errors.New("its central directory is invalid")
	if start+size != uint64(endAt) {
		return nil, nil, errDirectory
	}
	rest := data[start:endAt]
	for range count {
		if len(rest) < centralHeaderBytes || !bytes.HasPrefix(rest, []byte("PK\x01\x02")) {
			return nil, nil, errDirectory
		}
		facts := readZIPFacts(rest[8:])
		nameEnd := centralHeaderBytes + int(facts.nameBytes)
		next := nameEnd + int(le.Uint16(rest[30:])) + int(le.Uint16(rest[32:]))
		if next > len(rest) {
			return nil, nil, errDirectory
		}
		headers = append(headers, zipFile{facts, string(rest[centralHeaderBytes:nameEnd]), le.Uint32(rest[42:]), nil})
		rest = rest[next:]
	}
	if len(rest) > 0 {
		return nil, nil, errDirectory
	}
	return headers, data[:start], nil
}

// readLocal reports whether data is exactly the file that the central header describes, and keeps its content.
func (f *zipFile) readLocal(data []byte) bool {
	if len(data) < localHeaderBytes || !bytes.HasPrefix(data, []byte("PK\x03\x04")) {
		return false
	}
	local := readZIPFacts(data[6:])
	nameEnd := localHeaderBytes + int(local.nameBytes)
	start := uint64(nameEnd) + uint64(le.Uint16(data[28:]))
	end := start + uint64(le.Uint32(f.sums[4:]))
	if end > uint64(len(data)) {
		return false
	}
	descriptors := []string{""}
	if f.flags&flagDescriptor != 0 {
		descriptors = []string{string(f.sums[:]), "PK\x07\x08" + string(f.sums[:])}
		// A writer to a pipe leaves the sums zero that it does not know yet.
		for at := 0; at < len(local.sums); at += 4 {
			if le.Uint32(local.sums[at:]) == 0 {
				copy(local.sums[at:at+4], f.sums[at:])
			}
		}
	}
	f.packed = data[start:end]
	return local == f.zipFacts && string(data[localHeaderBytes:nameEnd]) == f.name && slices.Contains(descriptors, string(data[end:]))
}

func (f zipFile) unpack(limit int) ([]byte, error) {
	checksum, size := le.Uint32(f.sums[:]), le.Uint32(f.sums[8:])
	if uint64(size) > uint64(limit) {
		return nil, tooLarge(limit)
	}
	if f.method != methodStored && f.method != methodDeflated {
		return nil, errors.New("it is compressed by another method than deflate")
	}
	packed := bytes.NewReader(f.packed)
	var content io.Reader = packed
	if f.method == methodDeflated {
		content = flate.NewReader(packed)
	}
	data, err := readLimited(content, int(size))
	if err != nil || packed.Len() > 0 || len(data) != int(size) || crc32.ChecksumIEEE(data) != checksum {
		return nil, errors.New("it is corrupt: its content does not match its size or checksum")
	}
	return data, nil
}
