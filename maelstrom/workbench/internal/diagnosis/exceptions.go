package diagnosis

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/stderr"
)

// maxLogRead is how many bytes of a node's log are searched for exceptions.
const maxLogRead = 16 << 20

// exceptions returns a line of evidence with the first exception in a node's log, or "", and the
// number of all.
func (r *run) exceptions(node string) (first string, count int) {
	if r.logDir == "" {
		return "", 0
	}
	file, err := os.Open(filepath.Join(r.logDir, node+".log"))
	if err != nil {
		return "", 0
	}
	defer func() { _ = file.Close() }() // it was only read
	var log stderr.Tail
	_, _ = io.CopyN(&log, file, maxLogRead) // a part of the log is evidence too
	if first, count = log.Exceptions(); count > 0 {
		first = node + " printed on stderr: " + first
	}
	return first, count
}

// firstException returns that line for the first of the nodes that has an exception, or "".
func (r *run) firstException(nodes ...string) string {
	for _, node := range nodes {
		if first, count := r.exceptions(node); count > 0 {
			return first
		}
	}
	return ""
}

// showException adds an exception to the evidence of a first finding about operations, unless that
// has advice. The nodes of those operations come first.
func (r *run) showException() {
	if len(r.result.Findings) == 0 {
		return
	}
	f := &r.result.Findings[0]
	if f.Advice != "" || f.Anomaly == nil && len(f.Wrong) == 0 {
		return
	}
	nodes := slices.Clone(r.Nodes)
	toFront(nodes, func(node string) bool {
		return slices.ContainsFunc(f.Wrong, func(op *history.Op) bool { return op.Node == node })
	})
	if line := r.firstException(nodes...); line != "" && !slices.Contains(f.Evidence, line) {
		f.Evidence = append(f.Evidence, line)
	}
}

// unlessException withholds the advice of a rule that concludes from missing messages that code is
// missing. The code may exist, and have ended with an exception.
func unlessException(
	explain func(*run, checker.Anomaly) explanation,
) func(*run, checker.Anomaly) explanation {
	return func(r *run, a checker.Anomaly) explanation {
		e := explain(r, a)
		if e.advice != "" && e.advice != resend && r.firstException(r.Nodes...) != "" {
			return explanation{evidence: e.evidence}
		}
		return e
	}
}

// handlerFailed explains a timeout at a node that has kept running after an exception.
func handlerFailed(r *run, op *history.Op) explanation {
	request := r.timedOut(op)
	if request == nil || request.reply != nil {
		return explanation{}
	}
	first, failures := r.exceptions(op.Node)
	if failures == 0 {
		return explanation{}
	}
	unanswered := where(r.traffic().clientRequests(op.Node, -forever), isUnanswered)
	e := explanation{evidence: []string{
		first,
		fmt.Sprintf("%s reported %s, and left %s unanswered", op.Node,
			printable.Count(failures, "exception", "exceptions"),
			printable.Count(len(unanswered), "request", "requests")),
	}}
	if failures == len(unanswered) {
		e.advice = fmt.Sprintf("The handler ends with this exception before it replies. Its stack "+
			"trace is in node-logs/%s.log, beside the report.", op.Node)
	}
	return e
}
