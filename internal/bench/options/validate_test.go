package options

import (
	"strings"
	"testing"
	"time"
)

// FuzzOptions checks that validation never panics, and that valid options yield a thread count that
// the workload can use.
func FuzzOptions(f *testing.F) {
	for _, text := range []string{"4n", "10", "n", "-1n", "9223372036854775807n", "1e3", "", "２n"} {
		f.Add(text, "partition,kill", "a,b", "total", 1.0)
	}
	f.Add("2n", "none", "", "0.5", 0.0)
	f.Fuzz(func(t *testing.T, concurrency, nemesis, nodes, availability string, rate float64) {
		o := plain()
		o.Concurrency, o.Nemesis, o.Availability, o.Rate = concurrency, nemesis, availability, rate
		if nodes != "" {
			o.Nodes = strings.Split(nodes, ",")
		}
		if err := o.Validate(); err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Fatalf("more than one line: %v", err)
			}
			return
		}
		threads, err := o.threads()
		share, shareErr := ParseAvailability(o.Availability)
		if err != nil || threads < 1 || threads > maxThreads || threads%(2*len(o.nodeNames())) != 0 {
			t.Fatalf("%q is %d threads for %d nodes, %v", concurrency, threads, len(o.nodeNames()), err)
		}
		if shareErr != nil || share < 0 || share > 1 || rate < 0 || rate > maxRate {
			t.Fatalf("availability %q is %v, %v; rate %v", availability, share, shareErr, rate)
		}
	})
}

func TestRaftNeedsMessages(t *testing.T) {
	for _, change := range []func(*Request){
		func(o *Request) { o.MessagesLimit = 0 },
		func(o *Request) { o.NodeCount = 1 },
		func(o *Request) { o.Cluster = []string{"a", "b"} },
	} {
		o := plain()
		o.Raft = true
		if change(&o); o.validateRaft() == nil {
			t.Errorf("accepted %+v", o)
		}
	}
}

func TestMaxOutageIsValidated(t *testing.T) {
	for want, f := range map[string]Flags{
		"between 0.001 and": {MaxOutage: -1},
		"not 1e-12":         {MaxOutage: 1e-12}, // it would become 0, which is no limit
		"with --scenario":   {MaxOutage: 2, Scenario: "all"},
	} {
		if err := plain().With(f).Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestClientTimeout(t *testing.T) {
	for _, c := range []struct {
		flags Flags
		want  time.Duration
	}{
		{Flags{}, time.Second},
		{Flags{ClientTimeout: 3}, 3 * time.Second},
		{Flags{ClientTimeout: 0.5, Latency: 200}, 500 * time.Millisecond},
		{Flags{ClientTimeout: 8, Workload: "kafka"}, 8 * time.Second},
	} {
		if got := plain().With(c.flags).Preview().Load.ReplyTimeout; got != c.want {
			t.Errorf("%+v: got %v", c.flags, got)
		}
	}
	for _, wrong := range []float64{-1, 1e-12, 1e12} {
		if plain().With(Flags{ClientTimeout: wrong}).Validate() == nil {
			t.Errorf("accepted %v", wrong)
		}
	}
}
