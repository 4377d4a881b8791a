package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"
)

// search has the fields of maelraft search --json and of replay --json that this program needs.
type search struct {
	Verdict, Error, Store string
	Reasons               []string
	ExitCode              int `json:"exit_code"`
	Clusters, Skipped     int
	Seconds               float64
	SecondsToFind         float64 `json:"seconds_to_find"`
	Finding               *struct {
		Rule, Text string
		Cluster    int
		Actions    int // after shrinking
		Story      []string
	}

	replayed bool // a replay of the finding is exact
}

func (s search) String() string {
	text := fmt.Sprintf("%s in %.1f s and %d clusters", s.Verdict, s.Seconds, s.Clusters)
	if f := s.Finding; f != nil {
		return text + fmt.Sprintf(": %s after %.1f s, %d actions", f.Rule, s.SecondsToFind, f.Actions)
	}
	return strings.Join(append([]string{text}, s.Reasons...), "; ")
}

// isRepeatedBy reports whether a replay fails with the same story, and skips nothing.
func (s search) isRepeatedBy(replay search) bool {
	if replay.ExitCode != 1 || replay.Skipped > 0 || replay.Finding == nil {
		return false
	}
	want := *s.Finding
	want.Cluster = 0 // only a search has it
	return reflect.DeepEqual(*replay.Finding, want)
}

// runVirtual runs maelraft search or replay on a node, and reads its document.
func runVirtual(n subject, dir string, command ...string) (search, error) {
	args := slices.Concat(command, []string{"--json", "--quiet", "--store", dir}, n.args)
	cmd := exec.Command(*bench, args...)
	cmd.Env = append(os.Environ(), n.env...)
	out, exit := cmd.Output()
	var s search
	if err := json.Unmarshal(out, &s); err != nil {
		return s, fmt.Errorf("%s: %s printed no document (%v): %w", n.name, command[0], exit, err)
	}
	if s.Error != "" {
		return s, fmt.Errorf("%s: %s failed: %s", n.name, strings.Join(command, " "), s.Error)
	}
	return s, nil
}

// runSearch searches a number of clusters of a node. 0 stands for the default.
func runSearch(n subject, seed, clusters int, dir string) (search, error) {
	s, err := runVirtual(n, dir,
		"search", "--seed", strconv.Itoa(seed), "--clusters", strconv.Itoa(clusters))
	fmt.Fprintln(os.Stderr, n.name, "seed", seed, s) // progress
	return s, err
}

// findAndReplay searches a node, and replays the finding.
func findAndReplay(n subject, seed int, dir string) (search, error) {
	s, err := runSearch(n, seed, *clusters, dir)
	if err != nil || s.Finding == nil {
		return s, err
	}
	replay, err := runVirtual(n, dir, "replay", s.Store)
	if s.replayed = s.isRepeatedBy(replay); !s.replayed {
		fmt.Fprintln(os.Stderr, n.name, "seed", seed, "is not replayed exactly:", replay, err)
	}
	return s, nil
}

// measureFindings searches for each bug with each seed. Each search gets one core, because most of
// its time goes to shrinking, which cannot use several well.
func measureFindings(bugs []subject, dir string) (string, error) {
	var running errgroup.Group
	running.SetLimit(runtime.GOMAXPROCS(0))
	results := make([]searches, len(bugs))
	for b, bug := range bugs {
		results[b] = searches{bug.name, bug.group, make([]search, *seeds)}
	}
	for i := range *seeds { // seed by seed, so that a busy spell does not fall on one bug
		for b, bug := range bugs {
			run, seed := &results[b].runs[i], *first+i
			bug.env = []string{"GOMAXPROCS=1"}
			running.Go(func() (err error) {
				*run, err = findAndReplay(bug, seed, dir)
				return err
			})
		}
	}
	if err := running.Wait(); err != nil {
		return "", err
	}
	return findingsTables(results), nil
}

// measureNoFindings searches each correct Raft once.
func measureNoFindings(rafts []subject, dir string) (string, error) {
	var results []searches
	for _, raft := range rafts {
		s, err := runSearch(raft, *first, cmp.Or(*clusters, raft.clusters), dir)
		if err != nil {
			return "", err
		}
		results = append(results, searches{raft.name, raft.group, []search{s}})
	}
	return noFindingsTable(results), nil
}
