package verify

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path"
	"strings"
)

// The structures of the ZIP format that archive/zip does not expose.
const (
	localHeaderBytes = 30
	descriptorBytes  = 16
	endRecordBytes   = 22
	maxCentralBytes  = 16 << 20 // bounds the memory of archive/zip
	flagEncrypted    = 1 << 0
	flagDescriptor   = 1 << 3
)

type zipFile struct {
	*zip.FileHeader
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
	end := data[max(len(data)-endRecordBytes, 0):]
	if len(end) < endRecordBytes || !bytes.HasPrefix(end, []byte("PK\x05\x06")) {
		return nil, errors.New("it is truncated, or has a comment or other bytes at its end")
	}
	le := binary.LittleEndian
	count, size, start := int(le.Uint16(end[10:])), uint64(le.Uint32(end[12:])), uint64(le.Uint32(end[16:]))
	if start+size != uint64(len(data)-endRecordBytes) || size > maxCentralBytes {
		return nil, errors.New("its central directory is misplaced or too large")
	}
	if le.Uint32(end[4:]) != 0 || int(le.Uint16(end[8:])) != count {
		return nil, errors.New("it is a part of a split archive")
	}
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	files := make(map[string]zipFile, count)
	rest := data[:start]
	for _, file := range archive.File {
		if _, seen := files[file.Name]; seen {
			return nil, fmt.Errorf("two files are named %.100q", file.Name)
		}
		if file.Flags&flagEncrypted != 0 {
			return nil, fmt.Errorf("%.100q is encrypted", file.Name)
		}
		offset, err := file.DataOffset()
		packed, after, ok := cutLocalFile(rest, &file.FileHeader, offset-int64(int(start)-len(rest)))
		if err != nil || !ok {
			return nil, fmt.Errorf("the two headers of %.100q differ", file.Name)
		}
		files[file.Name], rest = zipFile{&file.FileHeader, packed}, after
	}
	if len(rest) > 0 || len(files) != count {
		return nil, errors.New("it has data that its central directory does not list")
	}
	return files, nil
}

// cutLocalFile checks that data begins with the file of a central header, whose content is at offset.
func cutLocalFile(data []byte, central *zip.FileHeader, offset int64) (packed, rest []byte, ok bool) {
	le := binary.LittleEndian
	if len(data) < localHeaderBytes || !bytes.HasPrefix(data, []byte("PK\x03\x04")) {
		return nil, nil, false
	}
	nameEnd := localHeaderBytes + int(le.Uint16(data[26:]))
	start := nameEnd + int(le.Uint16(data[28:]))
	if int64(start) != offset || start > len(data) || central.CompressedSize64 > uint64(len(data)-start) {
		return nil, nil, false
	}
	end := start + int(central.CompressedSize64)
	packed, rest = data[start:end], data[end:]
	sums := data[14:26]
	if central.Flags&flagDescriptor != 0 {
		if len(rest) < descriptorBytes || !bytes.HasPrefix(rest, []byte("PK\x07\x08")) {
			return nil, nil, false
		}
		sums, rest = rest[4:descriptorBytes], rest[descriptorBytes:]
	}
	return packed, rest, string(data[localHeaderBytes:nameEnd]) == central.Name &&
		le.Uint16(data[6:]) == central.Flags && le.Uint16(data[8:]) == central.Method &&
		le.Uint16(data[10:]) == central.ModifiedTime && le.Uint16(data[12:]) == central.ModifiedDate &&
		le.Uint32(sums) == central.CRC32 && uint64(le.Uint32(sums[4:])) == central.CompressedSize64 &&
		uint64(le.Uint32(sums[8:])) == central.UncompressedSize64
}

func (f zipFile) unpack(limit int) ([]byte, error) {
	if f.UncompressedSize64 > uint64(limit) {
		return nil, tooLarge(limit)
	}
	if f.Method != zip.Store && f.Method != zip.Deflate {
		return nil, errors.New("it is compressed by another method than deflate")
	}
	packed := bytes.NewReader(f.packed)
	var content io.Reader = packed
	if f.Method == zip.Deflate {
		content = flate.NewReader(packed)
	}
	data, err := readLimited(content, int(f.UncompressedSize64))
	if err != nil || packed.Len() > 0 || uint64(len(data)) != f.UncompressedSize64 || crc32.ChecksumIEEE(data) != f.CRC32 {
		return nil, errors.New("it is corrupt: its content does not match its size or checksum")
	}
	return data, nil
}
