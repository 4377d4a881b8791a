// Package result has the outcome of a test as data: the verdicts, their causes, and the findings.
// results.json stores a [Result]. Packages terminal and page present one.
package result

import (
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/figures"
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
	// PageError is the one of them that is about the report, or "".
	PageError string `json:"-"`
}

// HasLeader reports whether the nodes are assumed to have a leader. Otherwise majorities and
// outages are meaningless.
func (r Result) HasLeader() bool { return r.LeaderWatched || r.Workload == "lin-kv" }

// Counted returns the reading whose anomalies are reported: the official one with quirks, otherwise
// the strict one. If that reading has no anomalies, Counted returns the other.
func Counted(r checker.Result, quirks bool) checker.Reading {
	counts, other := Readings(r, quirks)
	if len(counts.Anomalies) == 0 {
		return other
	}
	return counts
}

// Readings returns the reading whose verdict counts, and the other one.
func Readings(r checker.Result, quirks bool) (counts, other checker.Reading) {
	if quirks {
		return r.Official, r.Strict
	}
	return r.Strict, r.Official
}

// HasFigures reports whether the figures mean anything. Scenarios distort them all.
func (r Result) HasFigures() bool { return r.Figures.Operations.Total > 0 && len(r.Scenarios) == 0 }

// PageFile is the name of the report in the directory of a run.
const PageFile = "report.html"
