package compat

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A release is never taken off the list.
func TestReleasesBeginWithTheFirstTwelve(t *testing.T) {
	releases, err := Releases()
	want := []Release{
		{1, "d6e2edc", 2, 0},
		{2, "87d5c25", 7, 0},
		{3, "31f9d817", 8, 1},
		{4, "287e0d9b", 9, 1},
		{5, "e26bd8bd", 9, 1},
		{6, "88b39656", 9, 1},
		{7, "914abdb4", 9, 1},
		{8, "1111f312", 9, 1},
		{9, "04d31660", 9, 1},
		{10, "91403824", 9, 1},
		{11, "ec531e22", 9, 1},
		{12, "2a3de92e", 9, 1},
	}
	if err != nil || len(releases) < len(want) || !slices.Equal(releases[:len(want)], want) {
		t.Errorf("got %#v, %v; want %#v first", releases, err, want)
	}
}

func TestParseReleasesRejectsBadLines(t *testing.T) {
	for _, line := range []string{
		"2 abcdef1", "2 abcdef1 x", "2 abcdef1 2 3 4", "2 ../up 2", "2 1234567 3", "3 abcdef1 2",
	} {
		_, err := parseReleases("1 1234567 2 # comment\n" + line)
		if err == nil || !strings.HasPrefix(err.Error(), "releases.txt:2: ") {
			t.Errorf("%q: got %v, want an error for line 2", line, err)
		}
	}
}

func FuzzParseReleases(f *testing.F) {
	f.Add(releasesText)
	f.Fuzz(func(t *testing.T, text string) {
		releases, _ := parseReleases(text)
		var written strings.Builder
		for _, r := range releases {
			line := fmt.Sprint(r.Number, " ", r.Commit, " ", r.Format, " ", r.Backup)
			fmt.Fprintln(&written, strings.TrimSuffix(line, " 0"))
		}
		again, err := parseReleases(written.String())
		if err != nil || !slices.Equal(again, releases) {
			t.Errorf("%#v was read back as %#v, %v", releases, again, err)
		}
	})
}
