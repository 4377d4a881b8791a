// Package compat checks the promises to users: the data of every release still opens, and what
// follows the manual of the latest one still works. README.md describes the checks, and how to add
// a release.
package compat

import (
	"cmp"
	_ "embed"
	"errors"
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
	Number int    // from 1
	Commit string // abbreviated hash
	Format int    // of the data directories that the release writes
	Backup int    // the format of its backups, or 0 if it has no command backup
}

// String returns the release's name, such as "release 2".
func (r Release) String() string { return fmt.Sprint("release ", r.Number) }

// Dir returns the directory of the release's fixtures, relative to this package.
func (r Release) Dir() string { return filepath.Join("testdata", r.Commit) }

// Releases returns the releases in releases.txt, oldest first.
func Releases() ([]Release, error) { return parseReleases(releasesText) }

// Latest returns the last release in releases.txt.
func Latest() (Release, error) {
	releases, err := Releases()
	if len(releases) == 0 {
		return Release{}, cmp.Or(err, errors.New("releases.txt is empty"))
	}
	return releases[len(releases)-1], nil
}

// Find returns the release of a commit.
func Find(commit string) (Release, error) {
	releases, err := Releases()
	for _, r := range releases {
		if r.Commit == commit {
			return r, nil
		}
	}
	return Release{}, cmp.Or(err, fmt.Errorf("%q is not in scripts/compat/releases.txt", commit))
}

var releaseLine = regexp.MustCompile(
	`^(\d+)\s+([0-9a-f]{7,40})\s+([1-9][0-9]{0,3})(?:\s+([1-9][0-9]{0,3}))?$`)

func parseReleases(text string) ([]Release, error) {
	var releases []Release
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		fields := releaseLine.FindStringSubmatch(line)
		number := len(releases) + 1
		if fields == nil || fields[1] != strconv.Itoa(number) {
			return nil, fmt.Errorf("releases.txt:%d: want %d COMMIT FORMAT [BACKUP], got %q",
				i+1, number, line)
		}
		commit := fields[2]
		if slices.ContainsFunc(releases, func(r Release) bool { return r.Commit == commit }) {
			return nil, fmt.Errorf("releases.txt:%d: %s is listed twice", i+1, commit)
		}
		format, _ := strconv.Atoi(fields[3]) // at most four digits
		backup, _ := strconv.Atoi(fields[4]) // 0 if it is absent
		releases = append(releases, Release{number, commit, format, backup})
	}
	return releases, nil
}
