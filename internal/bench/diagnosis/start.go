package diagnosis

import (
	"strings"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/result"
)

// startRules explain the lines that the bench has rejected. A violation already states the rule
// that was broken, so they add only what the line itself shows.
var startRules = []rule{rejectedLine}

func rejectedLine(_ *run, f result.Finding) explanation {
	v := f.Violation
	if v == nil {
		return explanation{}
	}
	e := explanation{atAnySpeed: true}
	switch {
	case v.Asks == protocol.AskNoService:
		e.advice = "Maelstrom's services are off in this test. Keep the data in the nodes' own " +
			"replicated log."
	case v.Asks == protocol.AskLine && isLogLine(v.Line):
		e.advice = "That line is not a message. Print it on stderr."
	}
	return e
}

// isLogLine reports whether a line is text for people, and not a part of a message or a message in
// the wrong format.
func isLogLine(line string) bool {
	isPart := strings.ContainsAny(line, `{}"`) || gjson.Valid(line)
	return strings.TrimSpace(line) != "" && !isPart && !strings.Contains(line, `\x`)
}
