package workbench

import (
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/protocol"
)

// Verdict is the outcome of a check.
//
// Deprecated: Use [checker.Verdict].
type Verdict = checker.Verdict

// Figures are the measurements of a run.
//
// Deprecated: Use [figures.Figures].
type Figures = figures.Figures

// Counts counts operations by outcome.
//
// Deprecated: Use [figures.Counts].
type Counts = figures.Counts

// Quantiles summarizes latencies.
//
// Deprecated: Use [figures.Quantiles].
type Quantiles = figures.Quantiles

// Outages describes the outages after partitions.
//
// Deprecated: Use [figures.Outages].
type Outages = figures.Outages

// Kills counts kills of nodes.
//
// Deprecated: Use [figures.Kills].
type Kills = figures.Kills

// Membership counts membership changes.
//
// Deprecated: Use [figures.Membership].
type Membership = figures.Membership

// NetStats counts the messages of a run.
//
// Deprecated: Use [network.Stats].
type NetStats = network.Stats

// Traffic counts messages and their bytes.
//
// Deprecated: Use [network.Traffic].
type Traffic = network.Traffic

// Violation is a line of a node that breaks the protocol.
//
// Deprecated: Use [protocol.Violation].
type Violation = protocol.Violation

// The verdicts.
//
// Deprecated: Use the constants of package checker.
const (
	Valid   = checker.Valid
	Invalid = checker.Invalid
	Unknown = checker.Unknown
)
