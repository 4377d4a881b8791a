package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
)

// FlagsFile is the fixture that `make compat-record` writes for the latest release.
const FlagsFile = "flags.jsonl"

// Flag is a flag in the help of a release.
type Flag struct {
	Command   string
	Name      string
	Short     string
	Default   string
	Switch    bool     // takes no value
	Negatable bool     // has a --no- form
	Values    []string // the words that it accepts, if it does not accept every word
}

// Flags returns the flags of the release. The argument is the directory of this package.
func (r Release) Flags(packageDir string) ([]Flag, error) {
	path := filepath.Join(packageDir, r.Dir(), FlagsFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var flags []Flag
	for line := range bytes.Lines(text) {
		var f Flag
		if err := json.Unmarshal(line, &f); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, len(flags)+1, err)
		}
		flags = append(flags, f)
	}
	return flags, nil
}
