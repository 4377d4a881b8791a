// Package safefile keeps the bench from doing harm with files. It reads a file only up to a limit,
// and it writes and deletes only inside a directory, whatever links a node has put there.
package safefile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// Read is os.ReadFile for a file of at most limit MiB. A device or a pipe may have no end, so it
// reads no further. Each error is an *fs.PathError.
func Read(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it is only read
	// On macOS, /dev/stdin shares the position of the file behind it, which may have been read.
	_, _ = file.Seek(0, io.SeekStart) // a pipe has no position
	content, err := io.ReadAll(io.LimitReader(file, limit<<20+1))
	if err != nil {
		return nil, err
	}
	if int64(len(content)) > limit<<20 {
		err := fmt.Errorf("the file is larger than %d MiB", limit)
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return content, nil
}
