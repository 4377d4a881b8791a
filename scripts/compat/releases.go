// Package compat checks that the data, flags and Go API of every release still work. The releases
// are listed in releases.txt, and what each one offered is recorded in testdata/COMMIT/, so these
// checks need no git history. Only the test of a rolling upgrade builds a release.
package compat

import (
	_ "embed"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

//go:embed releases.txt
var releasesText string

// Release is a version that users may depend on.
type Release struct {
	Commit string // abbreviated hash
	Format int    // of the data directories that the release writes
	Backup int    // the format of its backups, or 0 if it has no command backup
}

// Dir returns the directory of the release's fixtures, relative to this package.
func (r Release) Dir() string { return filepath.Join("testdata", r.Commit) }

// Releases returns the releases in releases.txt, oldest first.
func Releases() ([]Release, error) { return parseReleases(releasesText) }

var releaseLine = regexp.MustCompile(
	`^([0-9a-f]{7,40})\s+([1-9][0-9]{0,3})(?:\s+([1-9][0-9]{0,3}))?$`)

func parseReleases(text string) ([]Release, error) {
	var releases []Release
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		fields := releaseLine.FindStringSubmatch(line)
		if fields == nil {
			return nil, fmt.Errorf("releases.txt:%d: want COMMIT FORMAT [BACKUP], got %q",
				i+1, line)
		}
		commit := fields[1]
		if slices.ContainsFunc(releases, func(r Release) bool { return r.Commit == commit }) {
			return nil, fmt.Errorf("releases.txt:%d: %s is listed twice", i+1, commit)
		}
		format, _ := strconv.Atoi(fields[2]) // at most four digits
		backup, _ := strconv.Atoi(fields[3]) // 0 if it is absent
		releases = append(releases, Release{Commit: commit, Format: format, Backup: backup})
	}
	return releases, nil
}
