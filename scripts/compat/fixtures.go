package compat

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// The fixtures that `make compat-record` writes to the directory of a release.
const (
	FlagsFile = "flags.jsonl"
	APIFile   = "api.zip"
)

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

// conflicts lists what release 2 changed of release 1 and cannot be restored. No other release
// has such a list.
//
//go:embed testdata/d6e2edc/conflicts.txt
var conflicts string

// Conflicts reports whether a Go name or a flag's default is known to have changed since the
// release.
func (r Release) Conflicts(name string) bool {
	return r.Number == 1 && strings.Contains(conflicts, "\n"+name+"\n")
}
