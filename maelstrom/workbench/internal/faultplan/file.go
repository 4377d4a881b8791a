package faultplan

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Limits of a file.
const (
	maxLines = 100_000
	maxMiB   = 16
)

// ReadFile returns the text of a plan as UTF-8 whose lines end with LF.
func ReadFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", errors.Unwrap(err) // the caller names the file
	}
	defer func() { _ = file.Close() }() // it is only read
	// On macOS, /dev/stdin shares the position of the file behind it, which may have been read.
	_, _ = file.Seek(0, io.SeekStart) // a pipe has no position
	content, err := io.ReadAll(io.LimitReader(file, maxMiB<<20+1))
	if err != nil {
		return "", errors.Unwrap(err)
	}
	if len(content) > maxMiB<<20 {
		return "", fmt.Errorf("the file is larger than %d MiB; use a shorter plan", maxMiB)
	}
	content, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), content)
	if err != nil {
		return "", err
	}
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(content))
	if strings.Contains(text, "\x00") {
		return "", errors.New("the file is not text; save it as UTF-8")
	}
	if strings.Count(strings.TrimSuffix(text, "\n"), "\n") >= maxLines {
		return "", fmt.Errorf("the file has more than %d lines; use a shorter plan", maxLines)
	}
	return text, nil
}
