package history

import (
	"encoding/json"
	"maps"
	"slices"
)

// This file has the terms in which Maelstrom records kills and pauses, and translates them.

// JepsenNote is the name of a note that has a line of Maelstrom's nemesis, in the fields f and
// value. It is only for history.edn: other notes record the same faults for the bench.
const JepsenNote = "jepsen"

// The functions of Maelstrom's nemesis. An invocation has the kind of target as its value, and a
// completion has the status of each target.
const (
	NemesisKill   = "kill"
	NemesisStart  = "start"
	NemesisPause  = "pause"
	NemesisResume = "resume"
)

// The statuses of a target.
const (
	Killed         = "killed"
	Started        = "started"
	Paused         = "paused"
	Resumed        = "resumed"
	NotRunning     = "not-running"
	AlreadyRunning = "already-running"
)

// translations has the bench's note for each function, and the status of the nodes that it has hit.
var translations = map[string]struct{ note, hit string }{
	NemesisKill:   {"start-kill", Killed},
	NemesisStart:  {"stop-kill", Started},
	NemesisPause:  {"start-pause", Paused},
	NemesisResume: {"stop-pause", Resumed},
}

// statuses returns the status of each target, if the note is a completion of Maelstrom's nemesis.
// Other Jepsen tests have the same functions, with other values.
func (n Note) statuses() (byNode map[string]string) {
	t, isKnown := translations[n.F]
	if !isKnown || json.Unmarshal(n.Value, &byNode) != nil {
		return nil
	}
	for _, status := range byNode {
		if status != t.hit && status != NotRunning && status != AlreadyRunning {
			return nil
		}
	}
	return byNode
}

// translateProcessFaults replaces Maelstrom's kills and pauses with the bench's notes. It returns
// the nodes of the test if the notes name all of them, as a start and a resume do.
func (h *History) translateProcessFaults() (nodes []string) {
	if !slices.ContainsFunc(h.Notes, func(n Note) bool { return len(n.statuses()) > 0 }) {
		return nil
	}
	for i, n := range h.Notes {
		t, isKnown := translations[n.F]
		if !isKnown {
			continue
		}
		byNode := n.statuses()
		targets := sortNodes(maps.Keys(byNode))
		if namesAll := n.F == NemesisStart || n.F == NemesisResume; namesAll && len(targets) > 0 {
			nodes = slices.Clone(targets)
		}
		hit := slices.DeleteFunc(targets, func(id string) bool { return byNode[id] != t.hit })
		h.Notes[i] = Note{n.Moment, t.note, marshal(map[string][]string{"nodes": hit})}
	}
	return nodes
}
