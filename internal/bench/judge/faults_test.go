package judge

import (
	"strings"
	"testing"

	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/faults/faultplan"
)

// missingKill adds a kill that has not happened. Line 0 stands for --nemesis.
func missingKill(line int, why faults.Obstacle) edit {
	return func(e *Evidence) {
		request := faults.Request{Fault: faults.Kill, Line: line}
		e.Facts.Missed = append(e.Facts.Missed, faults.Miss{Request: request, Obstacle: why})
		if line > 0 {
			e.Test.Faults.Plan.Lines = append(e.Test.Faults.Plan.Lines, faultplan.Line{})
		}
	}
}

func TestUnplayedFault(t *testing.T) {
	const unknown = "missed-fault valid/unknown"
	missed := missingKill(0, faults.NoTime)
	file := evidenceOf("read")
	file.Facts, file.isFile = nil, true
	checkRule(t, missedFault, map[string]ruleCase{
		"all happened": {evidenceOf("read"), ""},
		"one did not":  {evidenceOf("read", missed), unknown},
		"two obstacles": {
			evidenceOf("read", missed, missingKill(0, faults.NoLink)), unknown + ", " + unknown,
		},
		"quirks":      {evidenceOf("read", missed, quirks), ""},
		"interrupted": {evidenceOf("read", missed, interrupted), ""},
		"aborted":     {evidenceOf("read", missed, aborted), ""},
		"a file":      {file, ""},
	})
}

func TestUnplayedFaultSaysWhatToChange(t *testing.T) {
	late := func(line int) edit { return missingKill(line, faults.NoTime) }
	for want, edits := range map[string][]edit{
		"--nemesis kill did not happen, because the load ended first; raise --time-limit or": {
			late(0),
		},
		"line 2 (kill) of the plan did not happen, because the load ended first; " +
			"raise --time-limit.": {late(2)},
		"line 3 (kill) and 1 more of the plan": {late(1), late(2), late(3), late(4)},
		"no leader was known":                  {missingKill(1, faults.NoLeader)},
		"cut; name other nodes":                {missingKill(1, faults.NoLink)},
		"use more nodes":                       {missingKill(0, faults.NoLink)},
		"let it come while they run":           {missingKill(1, faults.NodesDown)},
		"starting; raise --time-limit":         {missingKill(0, faults.NodesDown)},
		"no change of members":                 {missingKill(0, faults.NoChange)},
	} {
		got := missedFault(evidenceOf("read", edits...))[0].Text
		if !strings.Contains(got+".", want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
