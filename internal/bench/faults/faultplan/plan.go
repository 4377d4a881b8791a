// Package faultplan reads and writes the files of --nemesis-plan. Package faults plays them, and
// docs/bench/reference/faults.md specifies them.
package faultplan

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The faults of a plan. --nemesis has the same names for those that it knows.
const (
	Partition = "partition"
	OneWay    = "one-way"
	Kill      = "kill"
	Pause     = "pause"
	Slow      = "slow"
	Loss      = "loss"
	Duplicate = "duplicate"
	Reorder   = "reorder"
	PowerCut  = "power-cut"
	Wipe      = "wipe"
	SlowDisk  = "slow-disk"
)

var names = []string{
	Partition, OneWay, Kill, Pause, Slow, Loss, Duplicate, Reorder, PowerCut, Wipe, SlowDisk,
}

// Kills reports whether a fault kills nodes, and restarts them at its end.
func Kills(fault string) bool { return fault == Kill || fault == PowerCut || fault == Wipe }

// OnDisks reports whether a fault acts on the nodes' data directories.
func OnDisks(fault string) bool { return fault == Wipe || WatchesSyncs(fault) }

// WatchesSyncs reports whether a fault needs to see the nodes' syncs.
func WatchesSyncs(fault string) bool { return fault == PowerCut || fault == SlowDisk }

// Survivors says what outlasts a power cut, besides all that was synced.
type Survivors string

// The survivors, as a plan names them after keepPrefix.
const (
	KeepNothing    Survivors = "nothing"    // the cut also takes back renames
	KeepNames      Survivors = "names"      // no change of a file's contents survives
	KeepTorn       Survivors = "torn"       // all survives, except for a part of one file
	KeepEverything Survivors = "everything" // as in a kill
)

// The prefixes of the options of a power cut.
const keepPrefix, syncPrefix = "keep=", "sync="

var survivors = []string{
	string(KeepNothing), string(KeepNames), string(KeepTorn), string(KeepEverything),
}

// End is the Until of a fault that lasts as long as the load, and the From of a KillOfAll.
const End = time.Duration(math.MaxInt64)

// KillOfAll returns the line with which a fault kills all nodes after the load.
func KillOfAll(fault string) Line {
	return Line{From: End, Until: End, Fault: fault, Targets: []Target{{{All}}}}
}

// Plan has the faults of a file, in the order of its lines.
type Plan []Line

// Line is one fault.
type Line struct {
	// Number is the position in the file, counted from 1.
	Number int
	// From and Until count from the start of the load.
	From, Until time.Duration
	Fault       string
	// Targets has the cuts of a partition or of one-way, and the links of slow or loss. Kill and
	// pause have one target with one group. A fault of all links has none.
	Targets []Target
	// Directed reports that each target has senders and receivers, as in "n0 -> n1".
	Directed bool
	// Percent is the share of the messages that a fault affects, and Delay is what slow adds.
	// Each is 0 for the value that a drawn fault has.
	Percent float64
	Delay   time.Duration
	// Keeps is what survives a power cut, or "" if the seed selects that.
	Keeps Survivors
	// Sync is the number of the sync that a power cut hits, or 0 if the seed selects one.
	Sync int
}

// Target has the groups of nodes whose links a fault affects, or the one group that it hits.
type Target [][]string

// Faults returns the names of the plan's faults, each once.
func (p Plan) Faults() (used []string) {
	for _, l := range p {
		if !slices.Contains(used, l.Fault) {
			used = append(used, l.Fault)
		}
	}
	return used
}

// Last returns the latest time that the plan names.
func (p Plan) Last() (last time.Duration) {
	for _, l := range p {
		if l.From != End {
			last = max(last, l.From)
		}
		if l.Until != End {
			last = max(last, l.Until)
		}
	}
	return last
}

// Held returns how long delayed messages may still be under way, if all faults end at a time.
func (p Plan) Held(healed time.Duration) (longest time.Duration) {
	for _, l := range p {
		if l.Fault == Slow {
			longest = max(longest, min(l.Until, healed)+l.Delay-healed)
		}
	}
	return longest
}

// Heading is a comment that names the columns of Line.String.
const Heading = "# from   until    fault      what"

// String returns the line as a file has it.
func (l Line) String() string {
	var targets []string
	for _, t := range l.Targets {
		var groups []string
		for _, group := range t {
			groups = append(groups, strings.Join(group, " "))
		}
		targets = append(targets, strings.Join(groups, " "+l.Separator()+" "))
	}
	what := strings.TrimSpace(strings.Join(targets, "; ") + " " + l.Value())
	return strings.TrimSpace(
		fmt.Sprintf("%-8s %-8s %-10s %s", formatTime(l.From), formatTime(l.Until), l.Fault, what))
}

// Separator returns the sign between the groups of a target.
func (l Line) Separator() string {
	if l.Fault == OneWay || l.Directed {
		return arrow
	}
	return bar
}

// Value returns the share, the delay or the options of a power cut as a file has them, or "".
func (l Line) Value() string {
	switch {
	case l.Percent > 0:
		return strconv.FormatFloat(l.Percent, 'f', -1, 64) + "%"
	case l.Delay > 0:
		return l.Delay.String()
	}
	var options []string
	if l.Keeps != "" {
		options = append(options, keepPrefix+string(l.Keeps))
	}
	if l.Sync > 0 {
		options = append(options, syncPrefix+strconv.Itoa(l.Sync))
	}
	return strings.Join(options, " ")
}

func formatTime(t time.Duration) string {
	if t == End {
		return "end"
	}
	text := fmt.Sprintf("%d.%09d", t/time.Second, t%time.Second)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".") + "s"
}

// Errorf returns an error that names the line.
func (l Line) Errorf(format string, args ...any) error {
	return fmt.Errorf("line %d: %w", l.Number, fmt.Errorf(format, args...))
}
