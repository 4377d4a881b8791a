package isolation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Names of anomalies, as Elle prints them. Most are Adya's.
const (
	DirtyWrite       = "G0"
	AbortedRead      = "G1a"
	IntermediateRead = "G1b"
	CircularFlow     = "G1c"
	ReadSkew         = "G-single-item"
	NonAdjacent      = "G-nonadjacent-item"
	WriteSkew        = "G2-item"

	Internal          = "internal"
	FutureRead        = "future-read"
	Duplicate         = "duplicate-elements"
	IncompatibleOrder = "incompatible-order"
	CyclicVersions    = "cyclic-versions"
	DirtyUpdate       = "dirty-update"
	LostUpdate        = "lost-update"
	EmptyGraph        = "empty-transaction-graph"
	// Elle has no names for these two.
	Phantom      = "phantom-element"
	SplitAppends = "split-appends"
)

// Names of the cycles that only the strict check looks for. Elle finds most of them under other
// names, but only under stronger models.
const (
	vanishedWrite    = "vanished-write"
	fracturedRead    = "fractured-read"
	causalGap        = "causality-violation"
	longFork         = "long-fork"
	writeConflict    = "write-conflict"
	indirectConflict = "indirect-conflict"
)

// meanings explains those cycles, for lists and registers alike.
var meanings = map[string]string{
	LostUpdate: "A transaction read a key and wrote it, but another wrote it in between. " +
		"(Forbidden by cursor-stability and all stronger models.)",
	vanishedWrite: "A transaction read one write of another, and then missed a second. " +
		"(Forbidden by monotonic-atomic-view and all stronger models.)",
	fracturedRead: "A transaction saw only some of the writes of another. " +
		"(Forbidden by read-atomic and all stronger models.)",
	causalGap: "A transaction saw an effect, but missed a write that had caused it. " +
		"(Forbidden by causal-cerone and all stronger models.)",
	longFork: "No one order of commits explains what these transactions saw and missed. " +
		"(Forbidden by prefix and all stronger models.)",
	writeConflict: "Two transactions wrote the same key, and the second missed a write of the " +
		"first. (Forbidden by update-atomic and all stronger models.)",
	indirectConflict: "A transaction missed a write, although a chain of reads and writes leads " +
		"from that write to it. (Forbidden by parallel-snapshot-isolation and all stronger models.)",
}

// Suffixes of the names of cycles that include an edge of process order or real-time order.
const (
	Process  = "-process"  // the same client invoked one transaction after the other
	Realtime = "-realtime" // one transaction completed before the other was invoked
)

// Model is a consistency model for transactions.
type Model string

// The most commonly used models.
const (
	ReadUncommitted    Model = "read-uncommitted"
	ReadCommitted      Model = "read-committed"
	SnapshotIsolation  Model = "snapshot-isolation"
	Serializable       Model = "serializable"
	StrictSerializable Model = "strict-serializable"
)

// definition defines a model by the weaker models that it includes and the additional anomalies that
// it forbids.
type definition struct {
	name      Model
	weaker    []Model
	anomalies []string
}

// models are the models by which results are described.
var models = []definition{
	{ReadUncommitted, nil, []string{DirtyWrite, Duplicate, CyclicVersions, Phantom, SplitAppends}},
	{ReadCommitted, []Model{ReadUncommitted}, []string{
		AbortedRead, IntermediateRead, CircularFlow, FutureRead, IncompatibleOrder, DirtyUpdate,
	}},
	{"monotonic-atomic-view", []Model{ReadCommitted}, []string{vanishedWrite}},
	{"read-atomic", []Model{"monotonic-atomic-view"}, []string{Internal, fracturedRead}},
	{"causal-cerone", []Model{"read-atomic"}, []string{causalGap}},
	{"prefix", []Model{"causal-cerone"}, []string{longFork}},
	{"cursor-stability", []Model{ReadCommitted}, []string{LostUpdate}},
	{"update-atomic", []Model{"read-atomic", "cursor-stability"}, []string{writeConflict}},
	{
		"parallel-snapshot-isolation",
		[]Model{"update-atomic", "causal-cerone"},
		[]string{indirectConflict},
	},
	// Elle does not derive Adya's next two levels from the models above, so they allow Internal.
	// The other anomalies of those models are cycles that these levels forbid.
	{"consistent-view", []Model{"cursor-stability"}, []string{
		ReadSkew, vanishedWrite, fracturedRead, causalGap, writeConflict, indirectConflict,
	}},
	{"repeatable-read", []Model{"consistent-view"}, []string{NonAdjacent, WriteSkew, longFork}},
	{
		SnapshotIsolation,
		[]Model{"parallel-snapshot-isolation", "prefix", "consistent-view"},
		[]string{NonAdjacent},
	},
	{Serializable, []Model{SnapshotIsolation, "repeatable-read"}, nil},
	{"strong-session-snapshot-isolation", []Model{SnapshotIsolation}, []string{
		DirtyWrite + Process, CircularFlow + Process, ReadSkew + Process, NonAdjacent + Process,
	}},
	{
		"strong-session-serializable",
		[]Model{Serializable, "strong-session-snapshot-isolation"},
		[]string{WriteSkew + Process},
	},
	{"strong-snapshot-isolation", []Model{"strong-session-snapshot-isolation"}, []string{
		DirtyWrite + Realtime, CircularFlow + Realtime, ReadSkew + Realtime, NonAdjacent + Realtime,
	}},
	{
		StrictSerializable,
		[]Model{"strong-session-serializable", "strong-snapshot-isolation"},
		[]string{WriteSkew + Realtime},
	},
}

// definitions adds the weak models with process or real-time order. They can be checked, but they
// are too rare to be named in every result.
var definitions = slices.Concat(models, []definition{
	{"strong-session-read-uncommitted", []Model{ReadUncommitted}, []string{DirtyWrite + Process}},
	{
		"strong-session-read-committed",
		[]Model{ReadCommitted, "strong-session-read-uncommitted"},
		[]string{CircularFlow + Process},
	},
	{
		"strong-read-uncommitted",
		[]Model{"strong-session-read-uncommitted"},
		[]string{DirtyWrite + Realtime},
	},
	{
		"strong-read-committed",
		[]Model{"strong-session-read-committed", "strong-read-uncommitted"},
		[]string{CircularFlow + Realtime},
	},
})

// synonyms maps Elle's other names to the model that forbids the same anomalies, among those that
// Elle can detect.
var synonyms = map[Model]Model{
	"PL-1": ReadUncommitted, "PL-2": ReadCommitted, "PL-CS": "cursor-stability",
	"PL-2+": "consistent-view", "PL-2.99": "repeatable-read", "PL-SI": SnapshotIsolation,
	"PL-3": Serializable, "conflict-serializable": Serializable,
	"PL-SS": StrictSerializable, "strong-serializable": StrictSerializable,
	"PL-2L": ReadCommitted, "monotonic-view": ReadCommitted,
	"PL-MSR": ReadCommitted, "monotonic-snapshot-read": ReadCommitted,
	"PL-FCV": "consistent-view", "forward-consistent-view": "consistent-view",
	"PL-3U": "consistent-view", "update-serializable": "consistent-view",
	"strong-session-PL-1": "strong-session-read-uncommitted",
	"strong-session-PL-2": "strong-session-read-committed",
	"strong-PL-1":         "strong-read-uncommitted",
	"strong-PL-2":         "strong-read-committed",
}

// Forbids reports whether the anomaly violates the model.
func (m Model) Forbids(anomaly string) bool { return forbiddenByModel[m][anomaly] }

// Models returns the models by which results are described. Each comes after those it includes.
func Models() (all []Model) {
	for _, model := range models {
		all = append(all, model.name)
	}
	return all
}

// ParseModels parses a comma-separated list of model names. It accepts each name for which Elle
// forbids an anomaly, also as a keyword such as :PL-2.
func ParseModels(names string) (parsed []Model, err error) {
	var known []Model
	for _, model := range definitions {
		known = append(known, model.name)
	}
	for name := range strings.SplitSeq(names, ",") {
		m := Model(strings.TrimPrefix(strings.TrimSpace(name), ":"))
		if m = cmp.Or(synonyms[m], m); !slices.Contains(known, m) {
			return nil, fmt.Errorf("unknown consistency model %q; choose from %v", m, known)
		}
		parsed = append(parsed, m)
	}
	return parsed, nil
}

// RuledOut returns the weakest models that forbid an anomaly. All stronger models forbid it too.
func RuledOut(anomaly string) (weakest []Model) {
	for _, model := range models {
		forbids := func(m Model) bool { return m.Forbids(anomaly) }
		if forbids(model.name) && !slices.ContainsFunc(model.weaker, forbids) {
			weakest = append(weakest, model.name)
		}
	}
	return weakest
}

// includes reports whether m implies other.
func (m Model) includes(other Model) bool {
	if m == other {
		return true
	}
	for _, model := range definitions {
		if model.name == m {
			return slices.ContainsFunc(model.weaker,
				func(o Model) bool { return o.includes(other) })
		}
	}
	return false
}

// forbiddenByModel holds the anomalies that each model forbids, also through those it includes.
var forbiddenByModel = func() map[Model]map[string]bool {
	all := map[Model]map[string]bool{}
	for _, d := range definitions { // each follows the models that it includes
		all[d.name] = map[string]bool{}
		for _, weaker := range d.weaker {
			maps.Copy(all[d.name], all[weaker])
		}
		for _, anomaly := range d.anomalies {
			all[d.name][anomaly] = true
		}
	}
	return all
}()

// forbids reports whether the anomaly violates any of the models being checked.
func (a *analysis) forbids(anomaly string) bool {
	return slices.ContainsFunc(a.Models, func(m Model) bool { return m.Forbids(anomaly) })
}
