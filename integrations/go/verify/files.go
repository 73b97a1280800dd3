package verify

import (
	"errors"
	"io"
	"io/fs"
	"os"
)

// readLimited reads at most one byte more than the limit.
func readLimited(r io.Reader, limit int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if err == nil && len(data) > limit {
		return nil, tooLarge(limit)
	}
	return data, err
}

// readFile also reads pipes, such as those of a shell's process substitution.
func readFile(path string, limit int) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, withoutPath(err)
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.Size() > int64(limit) {
		return nil, tooLarge(limit)
	}
	data, err := readLimited(file, limit)
	return data, withoutPath(err)
}

// withoutPath removes the path from an error of the file system, because [Error] names the file.
func withoutPath(err error) error {
	if pathError, ok := errors.AsType[*fs.PathError](err); ok {
		return pathError.Err
	}
	return err
}

// parseUserFile reads a text file that the user maintains, and that may have passed through an editor.
func parseUserFile[T any](path string, limit int, parse func([]byte) (T, error)) (value T, err error) {
	// UTF-16 takes twice the space. The parser applies the exact limit.
	data, err := readFile(path, 2*limit+2)
	if err == nil {
		value, err = parse(normalizeText(data))
	}
	return value, malformed(path, err)
}
