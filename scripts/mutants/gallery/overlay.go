package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// insertion is text to add to a file.
type insertion struct {
	offset int
	text   string
}

// writeOverlay writes copies of the files that the bugs change into dir, and returns the flag with
// which the go command compiles them in place of the originals. Each bug is a branch at the start
// of its functions, so one binary holds all bugs. The branch is taken under the given condition.
func writeOverlay(dir string, bugs []bug, condition func(bug) string) (flag string, err error) {
	branches := map[string][]insertion{}
	for _, b := range bugs {
		variants, err := b.variants()
		if err != nil {
			return "", err
		}
		for _, v := range variants {
			call, err := v.call()
			if err != nil {
				return "", fmt.Errorf("%s does not parse: %w", b.name, err)
			}
			branch := fmt.Sprintf("if %s { %s };", condition(b), call)
			branches[v.file] = append(branches[v.file], insertion{v.start, branch})
		}
	}
	copies := map[string]string{}
	for file, ofFile := range branches {
		original, _ := filepath.Abs(file) // tests run the go command in other directories
		copies[original] = filepath.Join(dir, strings.ReplaceAll(file, "/", "-"))
		if err := writeCopy(file, copies[original], ofFile); err != nil {
			return "", err
		}
	}
	text, _ := json.Marshal(map[string]any{"Replace": copies})
	overlay := filepath.Join(dir, "overlay.json")
	return "-overlay=" + overlay, os.WriteFile(overlay, text, 0o644)
}

// writeCopy copies a file, and adds the branches and the package that selects one.
func writeCopy(from, to string, branches []insertion) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	file, err := parse(from, string(text))
	if err != nil {
		return err
	}
	all := append(branches,
		insertion{file.offset(file.Name.End()), `; import "maelraft/internal/testkit/mutant"`},
		insertion{len(text), "var _ = mutant.Force\n"})
	slices.SortStableFunc(all, func(a, b insertion) int { return cmp.Compare(b.offset, a.offset) })
	for _, i := range all {
		text = slices.Insert(text, i.offset, []byte(i.text)...)
	}
	return os.WriteFile(to, text, 0o644)
}
