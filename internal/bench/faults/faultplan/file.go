package faultplan

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"maelraft/internal/bench/store/safefile"
)

// Limits of a file.
const (
	maxLines = 100_000
	maxMiB   = 16
)

// ReadFile returns the text of a plan as UTF-8 whose lines end with LF.
func ReadFile(path string) (string, error) {
	content, err := safefile.Read(path, maxMiB)
	if err != nil {
		return "", errors.Unwrap(err) // the caller names the file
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
