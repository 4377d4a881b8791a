package diagnosis

import (
	"io"
	"os"
	"path/filepath"
	"slices"

	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
)

// This file and exceptions_*.go decide which exception in the nodes' logs belongs to an operation.
// A log has no times and names no request. An exception therefore belongs to a set of messages if
// it was printed once for each, or to the silence of a node that has stopped sending.

const (
	// maxLogRead is how many bytes of a node's log are searched for exceptions.
	maxLogRead = 16 << 20
	// One in miscountShare exceptions may be missing or extra: threads print into the same line,
	// and the nodes are stopped with messages in their input.
	miscountShare = 10
)

// exception is a kind of exception in a node's log. The zero value stands for none.
type exception struct {
	stderr.Kind
	node string
}

func (e exception) exists() bool { return e.Count > 0 }

func (e exception) cite() evidence.Line {
	return evidence.Line{Kind: evidence.Exception, Node: e.node, Text: e.First}
}

func (e exception) log() string { return "node-logs/" + e.node + ".log" }

// agree reports whether a count of exceptions is that of some events, apart from a miscount.
func agree(exceptions, events int) bool {
	return max(exceptions-events, events-exceptions)*miscountShare <= events
}

// oncePer returns the first exception that was printed once for each of the events, or none.
func oncePer[T any](all []exception, events []T) exception {
	return find(all, func(e exception) bool { return agree(e.Count, len(events)) })
}

// exceptions returns the exceptions in a node's log.
func (r *run) exceptions(node string) (all []exception) {
	if r.logDir == "" {
		return nil
	}
	file, err := os.Open(filepath.Join(r.logDir, node+".log"))
	if err != nil {
		return nil
	}
	defer func() { _ = file.Close() }() // it was only read
	for _, kind := range stderr.Kinds(io.LimitReader(file, maxLogRead)) {
		all = append(all, exception{kind, node})
	}
	return all
}

// failedWith returns the operations at a node that have ended with an error or a timeout.
func (r *run) failedWith(node string, code history.Code) []*history.Op {
	return where(r.Ops, func(op *history.Op) bool { return op.Node == node && op.Code == code })
}

// unhandled returns a node's exceptions, except those that it has turned into errors for clients.
func (r *run) unhandled(node string) []exception {
	counts := map[history.Code]int{}
	for _, op := range r.Ops {
		if op.Node == node && op.Code != 0 {
			counts[op.Code]++
		}
	}
	return where(r.exceptions(node), func(e exception) bool {
		for _, failed := range counts {
			if agree(e.Count, failed) {
				return agree(e.Count, counts[history.Timeout])
			}
		}
		return true
	})
}

// showException adds to the first finding the exception that belongs to its operation. If the run
// does not show whether an exception is the cause, the finding only says where it is.
func (r *run) showException(blamesDrop bool) {
	f := &r.result.Findings[0]
	if f.Anomaly == nil && len(f.Wrong) == 0 {
		return
	}
	e, suspects := r.exceptionOf(*f)
	switch {
	case f.Evidence.Index(evidence.Exception) >= 0: // a rule has cited it
	case e.exists():
		f.Evidence = append(f.Evidence, e.cite())
	case f.Advice == "", blamesDrop: // it may have ended retries
		for _, node := range suspects {
			if e := first(r.unhandled(node)); e.exists() {
				line := evidence.Remarkf("%s has an exception, which may be unrelated", e.log())
				f.Evidence = append(f.Evidence, line)
				return
			}
		}
	}
}

// exceptionOf returns the exception that belongs to the operation of a finding, or none, and the
// nodes at which another one could have caused the finding.
func (r *run) exceptionOf(f result.Finding) (e exception, suspects []string) {
	if op := r.unserved(f); op != nil {
		if op.Code == 0 || op.Code == history.Malformed || op.Code == history.Stopped {
			return e, nil
		}
		return r.behindFailure(r.startOfSilence(op), f.Advice != ""), []string{op.Node}
	}
	if f.Anomaly == nil {
		return e, nil
	}
	a := r.example(f)
	switch {
	case slices.Contains(missingUpdates, a.Name):
		return r.behindMissingUpdate(a), r.nodesIn(a)
	case slices.Contains(divergence, baseName(a.Name)):
		return r.behindMissingUpdate(a), nil
	}
	return e, nil
}
