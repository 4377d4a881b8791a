package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/workload/linkv"
)

// faults makes n2 slow after 1 s, and kills the leader after 20 s.
var faults = timeline{slow: "n2", slowAt: time.Second, killedAt: 20 * time.Second}

// request returns an operation that ended with a code, or was ok if that is 0. Times are in ms.
func request(f, node string, sent, took time.Duration, code history.Code) *history.Op {
	op := &history.Op{
		Operation: linkv.New(1, 1, false).Empty(f), Node: node, Outcome: history.OK, Code: code,
		Invoked:  history.Moment{Index: int(sent), Time: sent * time.Millisecond},
		Returned: history.Moment{Index: int(sent + took), Time: (sent + took) * time.Millisecond},
	}
	if code != 0 {
		op.Outcome = history.Fail
	}
	return op
}

func TestLatenciesIncludeFailures(t *testing.T) {
	o := newOutcome([]*history.Op{
		request("read", "n0", 999, 1, 0), // before the window
		request("read", "n0", 1000, 20, 0),
		request("read", "n2", 1100, 2, 0), // at the slow node
		request("read", "n1", 1200, 3, history.Unavailable),
		request("read", "n1", 1300, 1001, 0), // after the client's timeout
		request("write", "n0", 1400, 30, 0),
		request("cas", "n1", 1500, 40, history.Precondition),
		request("write", "n1", 1600, 4, history.Stopped),
		request("write", "n0", 13000, 5, 0), // after the window
	}, faults)
	if want := []float64{20, never, never}; !slices.Equal(o.reads, want) {
		t.Errorf("reads: got %v, want %v", o.reads, want)
	}
	if want := []float64{30, 40, never}; !slices.Equal(o.writes, want) {
		t.Errorf("writes: got %v, want %v", o.writes, want)
	}
	if got := servedPercent([]outcome{o}); got != 50 {
		t.Errorf("%v %% were served, want 50", got)
	}
}

func TestFailoverEndsWithFirstServedWrite(t *testing.T) {
	ops := []*history.Op{
		request("write", "n1", 19990, 20, 0), // the old leader may have committed it
		request("read", "n1", 20010, 10, 0),
		request("write", "n2", 20020, 10, 0),
		request("write", "n1", 20030, 10, history.Unavailable),
	}
	if got := newOutcome(ops, faults).failover; got != never {
		t.Errorf("got %v without a served write", got)
	}
	ops = append(ops, request("write", "n1", 20040, 3000, 0), request("cas", "n1", 21000, 1500, 0))
	if got := newOutcome(ops, faults).failover; got != 2500 {
		t.Errorf("got %v, want 2500", got)
	}
}

func TestRecoveryEndsWithLastSlowRequest(t *testing.T) {
	var ops []*history.Op
	for _, step := range []struct {
		op   *history.Op
		want float64
	}{
		{request("read", "n0", 2000, 200, 0), 0},
		{request("read", "n0", 3000, 201, 0), 2000},
		{request("read", "n0", 4000, 20, 0), 2000},
		{request("write", "n1", 5000, 1, history.Unavailable), 4000},
		{request("read", "n0", 12000, 500, 0), never},
		{request("read", "n0", 12900, 20, 0), never},
	} {
		ops = append(ops, step.op)
		if got := newOutcome(ops, faults).recovery; got != step.want {
			t.Errorf("after %d requests: got %v, want %v", len(ops), got, step.want)
		}
	}
}

func TestOneBadSeedShows(t *testing.T) {
	good := outcome{reads: slices.Repeat([]float64{20}, 49), failover: 100}
	bad := outcome{reads: []float64{never, never}, failover: 300}
	if got := quantile(reads, 0.99)([]outcome{good, good, bad}); got != never {
		t.Errorf("the p99 is %v although 2 of 100 reads failed", got)
	}
	if got := median(failover)([]outcome{good, bad}); got != 200 {
		t.Errorf("the median failover is %v, want 200", got)
	}
}

func TestCells(t *testing.T) {
	latency, share := followerRows[0], leaderRows[0]
	for _, c := range []struct {
		row        row
		ours, peer float64
		want       string
	}{
		{latency, 40, 40, "40.0|40.0|1.00|at most 1|yes"},
		{latency, 400.1, 400, "400|400|1.01|at most 1|no"},
		{latency, never, 40, "failed|40.0||at most 1|no"},
		{latency, 40, never, "40.0|failed||at most 1|yes"},
		{latency, never, never, "failed|failed||at most 1|both fail"},
		{share, 49.9, 50, "49.9|50.0|0.99|at least 1|no"},
		{share, 99.97, 100, "99.9|100|0.99|at least 1|no"},
		{share, 90, 0, "90.0|0.0||at least 1|yes"},
	} {
		if got := strings.Join(c.row.cells(c.ours, c.peer), "|"); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestDelayGrowsToItsLimit(t *testing.T) {
	for _, c := range []struct{ elapsed, ramp, want time.Duration }{
		{0, 0, slowDelay},
		{rampTime / 2, rampTime, slowDelay / 2},
		{2 * rampTime, rampTime, slowDelay},
	} {
		if got := extraDelay(c.elapsed, c.ramp); got != c.want {
			t.Errorf("after %v of %v: got %v, want %v", c.elapsed, c.ramp, got, c.want)
		}
	}
}

func TestCheckRejectsWrongRead(t *testing.T) {
	for value, valid := range map[string]bool{"1": true, "2": false} {
		write, read := request("write", "n0", 0, 10, 0), request("read", "n1", 20, 10, 0)
		write.Operation.(*linkv.Write).Value = json.RawMessage("1")
		read.Operation.(*linkv.Read).Value = json.RawMessage(value)
		err := check(linkv.New(1, 1, false), &history.History{Ops: []*history.Op{write, read}})
		if (err == nil) != valid {
			t.Errorf("a read of %s after a write of 1: got %v", value, err)
		}
	}
}
