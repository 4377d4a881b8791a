package compat

import (
	"slices"
	"strings"
	"testing"
)

var upgradingPage = strings.ReplaceAll(`# Upgrading

| Changed | Step |
|---|---|
| 'before' | Do this. |

## From release 1

The name 'prose' is no step.

| Changed | Step |
|---|---|
| 'raft.Old', '--old' and *more* | Use 'raft.New'. |
| 'no.Step' | |

### Examples

| Changed | Step |
|---|---|
| 'docs/a.md' | Do that. |

| Only one column |
|---|
| 'alone' |

## From release 10

| Changed | Step |
|---|---|
| 'after' | Do this. |
`, "'", "`")

func TestOnlyARowWithAStepListsABreak(t *testing.T) {
	got := parseBreaks([]byte(upgradingPage), "From release 1")
	if want := (Breaks{"raft.Old", "--old", "docs/a.md"}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBreakIncludesItsParts(t *testing.T) {
	breaks := Breaks{"raft.Old", "--reads log", "docs/a.md", "serve", "driver"}
	for name, want := range map[string]bool{
		"raft.Old": true, "raft.Old.Field": true, "raft.Older": false, "raft": false,
		"--reads log": true, "--reads": false, "serve --json": false, "driver.Start": false,
		"docs/a.md#section": true, "docs/b.md": false,
	} {
		if got := breaks.Include(name); got != want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func FuzzParseBreaks(f *testing.F) {
	f.Add(upgradingPage)
	f.Fuzz(func(t *testing.T, page string) {
		for _, name := range parseBreaks([]byte(page), "From release 1") {
			if !strings.Contains(page, name) {
				t.Errorf("the page lacks %q", name)
			}
		}
	})
}
