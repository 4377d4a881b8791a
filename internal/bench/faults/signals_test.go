package faults

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults/faultplan"
)

// slowCluster takes some time for each kill, pause, restart and init.
type slowCluster struct {
	target
	kill, pause, restart, init time.Duration
}

func (s slowCluster) Kill(id string) {
	time.Sleep(s.kill)
	s.target.Kill(id)
}

func (s slowCluster) Pause(id string, paused bool) {
	time.Sleep(s.pause)
	s.target.Pause(id, paused)
}

func (s slowCluster) Restart(id string) error {
	time.Sleep(s.restart)
	return s.target.Restart(id)
}

func (s slowCluster) Init(context.Context, string) error {
	time.Sleep(s.init)
	return nil
}

// playSlowly plays a plan on three slow nodes, until the load ends at the given time.
func playSlowly(t *testing.T, s slowCluster, text string, end time.Duration) *Nemesis {
	t.Helper()
	plan, err := faultplan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return disturb(t, protocol.Names(3), func(n *Nemesis) {
		s.target, n.Target = n.Target, &s
		ctx, cancel := context.WithTimeout(context.Background(), end)
		defer cancel()
		n.Play(ctx, Program{Plan: plan, Seed: 1})
	})
}

func TestNodesOfALineAreHitAtOnce(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for _, c := range []struct {
		name       string
		cluster    slowCluster
		plan, want string
	}{
		{
			"an exit delays no line",
			slowCluster{kill: time.Second},
			"1 end kill n0 n1\n1 end kill n2\n1 end loss",
			"1s line 1: killed n0, n1; 1s line 2: killed n2; 1s line 3: messages get lost",
		},
		{
			"only the restart waits for the exits",
			slowCluster{kill: 500 * ms},
			"1 1 kill all\n1.1 end loss",
			"1s line 1: killed n0, n1, n2; 1.1s line 2: messages get lost; " +
				"1.5s line 1: restarted n0, n1, n2",
		},
		{
			"a kill does not overtake a restart",
			slowCluster{kill: 500 * ms, init: 100 * ms},
			"1 1 kill n0\n1.1 end kill n0",
			"1s line 1: killed n0; 1.5s line 1: restarted n0; 1.6s line 2: killed n0",
		},
		{
			"restarts",
			slowCluster{restart: 100 * ms},
			"1 2 kill all",
			"1s line 1: killed n0, n1, n2; 2.1s line 1: restarted n0, n1, n2",
		},
		{
			"pauses and resumptions",
			slowCluster{pause: 100 * ms},
			"1 2 pause all\n2 end loss",
			"1.1s line 1: paused n0, n1, n2; 2s line 1: resumed n0, n1, n2; " +
				"2.1s line 2: messages get lost",
		},
	} {
		if got := events(playSlowly(t, c.cluster, c.plan, time.Hour)); got != c.want {
			t.Errorf("%s: %s", c.name, got)
		}
	}
}

func TestKillThatFailsLaterFailsTheTest(t *testing.T) {
	t.Parallel()
	var failure error
	disturb(t, protocol.Names(1), func(n *Nemesis) {
		n.Target = slowCluster{target: n.Target, kill: time.Second}
		n.Fail = func(err error) { failure = err }
		n.Confirm = func() error {
			if n.Recorder.Now() < time.Second {
				return nil
			}
			return errors.ErrUnsupported
		}
		n.Kill(context.Background(), Kill, "n0")
	})
	if failure == nil {
		t.Error("the test goes on")
	}
}

func TestLateLineIsReported(t *testing.T) {
	t.Parallel()
	const (
		start2 = "The start of line 2 of the plan, due at 1.5 s, "
		limit  = "; up to 200 ms counts as on time."
		again  = "1 1 kill n0\n1.5 end kill n0"
	)
	slowInit := slowCluster{init: time.Second}
	for _, c := range []struct {
		cluster    slowCluster
		plan       string
		end        time.Duration
		want, name string
	}{
		{slowCluster{pause: lateLimit}, "1 2 pause all", planLimit, "", "at the limit"},
		{slowCluster{kill: time.Hour}, "1 end kill all", planLimit, "", "a slow exit"},
		{slowCluster{}, "1 3 loss\n3 4 kill n0", 2 * time.Second, "", "an aborted load"},
		{
			slowCluster{init: 1234500 * time.Microsecond},
			again, planLimit,
			start2 + "came 735 ms late" + limit, "a kill waits for init",
		},
		{
			slowInit, "1 1 kill n0\n1.5 3 pause n0", planLimit,
			start2 + "came 500 ms late" + limit, "a pause waits for init",
		},
		{
			slowCluster{init: lateLimit},
			"1 1 kill n0\n1 end pause n0", planLimit, "", "the last line waits for init",
		},
		{
			slowCluster{kill: time.Hour},
			"1 2 kill n0", planLimit,
			"The end of line 1 of the plan, due at 2 s, never came.", "no restart",
		},
		{
			slowCluster{restart: time.Second},
			"1 2 kill n0\n2.5 end loss", planLimit,
			"The end of line 1 of the plan, due at 2 s, came 1000 ms late, " +
				"and 1 more start or end was missing or over 200 ms late.", "the worst is named",
		},
	} {
		if got := playSlowly(t, c.cluster, c.plan, c.end).Lateness(); got != c.want {
			t.Errorf("%s: %s", c.name, got)
		}
	}
}

func TestLateDrawnFaultIsReported(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		cluster     slowCluster
		fault, want string
	}{
		{slowCluster{pause: 300 * time.Millisecond}, Pause, "The start of a fault (pause)"},
		{slowCluster{restart: 300 * time.Millisecond}, Kill, "The end of a fault (kill)"},
		{slowCluster{kill: time.Hour}, Kill, "never came"},
		{slowCluster{init: time.Second}, Kill, ""}, // the schedule waits by design
	} {
		got := disturb(t, protocol.Names(3), func(n *Nemesis) {
			c.cluster.target, n.Target = n.Target, &c.cluster
			ctx, cancel := context.WithTimeout(context.Background(), planLimit)
			defer cancel()
			n.Play(ctx, Program{Drawn: []string{c.fault}, Interval: time.Second, Seed: 1})
		}).Lateness()
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
