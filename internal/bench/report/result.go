package report

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/wording"
)

// Result is the outcome of one test.
type Result struct {
	// Verdict is what is printed: the official one with quirks, else the
	// strict one.
	Verdict checker.Verdict `json:"verdict"`
	// Official is what Maelstrom would say; Strict is the strict verdict.
	Official checker.Verdict `json:"official"`
	Strict   checker.Verdict `json:"strict"`
	// Quirks reports that the official verdict counts.
	Quirks bool `json:"quirks"`
	// Causes is what Conclude has derived the verdicts and the reasons from.
	Causes Causes `json:"causes,omitempty"`
	// Reasons explains why a verdict is not valid.
	Reasons []string `json:"reasons,omitempty"`
	// Findings describe what went wrong. The first is the one to start with.
	Findings []Finding `json:"findings,omitempty"`
	// OfficialReasons are the Reasons that count for Maelstrom, except those for anomalies.
	OfficialReasons []string `json:"-"`
	// Checked is what the workload's checker found.
	Checked checker.Result `json:"checked"`
	// Raft is what the check of Raft's rules found. It is nil if the nodes sent no Raft messages,
	// unless the test has --raft. A finding counts unless it has a Warning.
	Raft *Raft `json:"raft,omitempty"`
	// Violations lists the first violations of each rule of the protocol, earliest first.
	// ViolationCount counts all.
	Violations     []*protocol.Violation `json:"violations,omitempty"`
	ViolationCount int                   `json:"violation_count"`
	// Stderr has the last lines that nodes wrote to stderr, if the test is not valid.
	Stderr map[string][]string `json:"stderr,omitempty"`
	// Stalls describes nodes that left input unread or a line unfinished, if the test is not valid.
	Stalls []string `json:"stalls,omitempty"`
	// LeaderWatched reports whether nodes were polled for their status.
	LeaderWatched bool `json:"leader_watched"`
	// Saturated reports that the machine had no idle CPU time during the load.
	Saturated bool `json:"saturated,omitempty"`
	// Busy says how the machine was too busy for timeouts to mean anything, or is "".
	Busy string `json:"busy,omitempty"`
	// Excused reports that a rule that rests on timing was broken and does not count as invalid,
	// because the machine was too busy or the test was stopped.
	Excused bool `json:"excused,omitempty"`
	// Figures are the measurements.
	Figures figures.Figures `json:"figures"`
	// Faults says which faults took effect. It is zero for a run in virtual time.
	Faults figures.Faults `json:"faults,omitzero"`
	// MaxOutage is the value of --max-outage, or 0.
	MaxOutage time.Duration `json:"max_outage_ns,omitempty"`
	// LastCut is the partition that a challenge has added to the random ones, or nil.
	LastCut *LastCut `json:"last_cut,omitempty"`
	// StaleFrom is the time from which a challenge has made seq-kv as stale as it may be. It is 0
	// in other tests, and if the nodes did not use seq-kv.
	StaleFrom time.Duration `json:"stale_from_ns,omitempty"`
	// Unserved covers all phases, whereas Figures cover the load.
	Unserved figures.Unserved `json:"unserved,omitzero"`
	// NullLists counts the operations whose replies had null for an empty list. That is no failure.
	NullLists int `json:"null_lists,omitempty"`
	// Finals is the result of the final operations after all faults were healed, or nil if there
	// were none.
	Finals *load.Finals `json:"finals,omitempty"`
	// Scenarios has the outcome of each scenario that --scenario names.
	Scenarios []Scenario `json:"scenarios,omitempty"`
	// Begun is the wall-clock time at which the load started. All other times are relative to it,
	// so it aligns them with the nodes' logs.
	Begun time.Time `json:"begun,omitzero"`
	// Workload and Seed are those of the test. Patience is the client timeout.
	Workload string        `json:"workload"`
	Seed     uint64        `json:"seed"`
	Patience time.Duration `json:"patience_ns"`
	// Store is the directory with history, logs and this result.
	Store string `json:"store"`
	// StoreErrors says which files and links of the store could not be written. Each text starts
	// with the name of the file.
	StoreErrors []string `json:"store_errors,omitempty"`
}

// page returns the path of the report, or why there is none.
func (r Result) page() string {
	for _, text := range r.StoreErrors {
		if wording.IsStoreErrorOf(text, PageFile) {
			return text
		}
	}
	return filepath.Join(r.Store, PageFile)
}

// hasLeader reports whether the nodes are assumed to have a leader. Otherwise majorities and
// outages are meaningless.
func (r Result) hasLeader() bool { return r.LeaderWatched || r.Workload == "lin-kv" }

// Counted returns the reading whose anomalies are reported: the official one with quirks, otherwise
// the strict one. If that reading has no anomalies, Counted returns the other.
func Counted(r checker.Result, quirks bool) checker.Reading {
	counts, other := readings(r, quirks)
	if len(counts.Anomalies) == 0 {
		return other
	}
	return counts
}

func readings(r checker.Result, quirks bool) (counts, other checker.Reading) {
	if quirks {
		return r.Official, r.Strict
	}
	return r.Strict, r.Official
}

// advice returns the sentence that introduces a list of anomalies, or "".
func advice(r checker.Result, quirks bool, tool string) string {
	counts, other := readings(r, quirks)
	switch {
	case len(counts.Anomalies) == 0 && len(other.Anomalies) > 0 && quirks:
		return "Only the strict rules report this:"
	case len(counts.Anomalies) == 0 && len(other.Anomalies) > 0:
		return "Only " + tool + "'s rules report this:"
	case len(counts.Kinds()) > 1:
		return "Start with the first anomaly: the others may be consequences of it."
	}
	return ""
}

// finding is one kind of anomaly, represented by its first instance.
type finding struct {
	checker.Anomaly
	Times string // how many there are, in words
}

// findings lists the kinds of anomalies in a reading. Anomalies with the same name but different
// meanings have different causes, so each meaning is listed.
func findings(r checker.Reading) (all []finding) {
	for _, name := range r.Kinds() {
		times := "once"
		if n := r.Counts[name]; n > 1 {
			times = fmt.Sprintf("%d times", n)
		}
		listed := map[string]bool{}
		for _, a := range r.Anomalies {
			if a.Name == name && !listed[a.Meaning] {
				all = append(all, finding{a, times})
				listed[a.Meaning], times = true, "in another way"
			}
		}
	}
	return all
}

// text formats the finding for the terminal.
func (f finding) text() string {
	b := &strings.Builder{}
	printable.Fprintf(b, "    %s, %s: %s\n", f.Name, f.Times, f.Meaning)
	for _, step := range f.Story {
		printable.Fprintf(b, "      %s\n", step)
	}
	if f.Table == nil {
		return b.String()
	}
	printable.Fprintf(b, "      %s\n", f.Table.Caption)
	rows := &strings.Builder{}
	table(rows, func(row func(string, ...any)) {
		row("%s", strings.Join(f.Table.Head, "\t"))
		for _, r := range f.Table.Rows[:min(len(f.Table.Rows), maxTableRows)] {
			line := r.Name
			for _, c := range r.Cells {
				line += "\t" + c.Text
			}
			row("%s", line)
		}
		if more := len(f.Table.Rows) - maxTableRows; more > 0 {
			row("(and %d more)", more)
		}
	})
	for line := range strings.Lines(rows.String()) {
		printable.Fprintf(b, "      %s\n", strings.TrimRight(line, " \n"))
	}
	return b.String()
}

// maxTableRows is how many rows of a table a terminal shows.
const maxTableRows = 12
