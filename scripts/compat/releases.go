// Package compat checks that the data and the backups of every release still open. The releases are
// listed in releases.txt, and what each one stored is recorded in testdata/COMMIT/, so these checks
// need no git history. This package is for maelraft's own use.
//
// `make compat` runs all checks. It starts the recorded clusters of serve at their recorded
// loopback addresses, so run only one at a time. It also builds the commit [OldestPeer], and
// upgrades a cluster of it under load. Outside CI, that is skipped if the clone lacks the commit.
//
// To add a release:
//
//  1. Add its line to releases.txt, and its row to the table in docs/upgrading.md. The row
//     links to its section on that page.
//  2. Run `make compat-record COMMIT=...`, which records its data, backups and flags.
//  3. Commit testdata/COMMIT/, and delete the flags of the previous release.
package compat

import (
	"cmp"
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

// OldestPeer is the oldest commit whose nodes may be in one cluster with today's.
const OldestPeer = "ec531e22"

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
