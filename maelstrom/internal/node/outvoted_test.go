package node

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/internal/node/compare"
	"maelraft/maelstrom/service"
)

// till is stored by the library. It is not deterministic, because each node has its own price.
type till struct {
	Total int
	price func() int
}

func (t *till) Apply(a addition) addition {
	t.Total = a.N * t.price()
	return t.Query(a)
}

func (t *till) Query(addition) addition { return addition{t.Total} }

func tillService(price func() int) service.Service[addition, addition] {
	return counterService(&till{price: price})
}

func ten() int        { return 10 }
func ninetyNine() int { return 99 }

// inTills runs a test after one sale, for which one node has taken its own price.
func inTills(t *testing.T, odd string, price func() int, test func(*servedNodes)) {
	synctest.Test(t, func(t *testing.T) {
		c := newServedNodes(t, 1000)
		for _, name := range three {
			c.run(name, tillService(map[bool]func() int{true: price, false: ten}[name == odd]))
		}
		time.Sleep(time.Second)
		c.add(1)
		test(c)
	})
}

// wantCodes checks the code of a read, and of a retry of the first write, at each node.
func (c *servedNodes) wantCodes(want ...int) {
	c.t.Helper()
	for i, name := range three {
		read := submit(c.node(name), "c1", 0, `{"type":"get"}`)
		retry := submit(c.node(name), "c1", 1, `{"type":"add","N":1}`)
		isOutvoted := statusOf(c.node(name)).Outvoted
		if read.Code != want[i] || retry.Code != want[i] || isOutvoted != (want[i] != 0) {
			c.t.Errorf("%s: got %+v and %+v, want code %d", name, read, retry, want[i])
		}
	}
}

func TestOutvotedLeaderRefusesOnlyClients(t *testing.T) {
	inTills(t, "n1", ninetyNine, func(c *servedNodes) {
		time.Sleep(5 * time.Second) // for a regular comparison
		c.wantCodes(11, 0, 0)
		n1 := c.node("n1")
		last := n1.Status().Last
		if r := submit(n1, "c2", 1, `{"type":"add","N":2}`); r.Code != 11 || n1.Status().Last != last {
			c.t.Errorf("a refused write: %+v", r)
		}
		if r := submit(c.node("n2"), "c2", 1, `{"type":"add","N":2}`); r.IsError() {
			c.t.Errorf("a write through its log: %+v", r)
		}
		var saved bytes.Buffer
		write, err := n1.Backup(time.Second)
		if err == nil {
			err = write(&saved)
		}
		if summary, _ := backup.Verify(&saved); !strings.Contains(summary.String(), "majority") {
			c.t.Errorf("a backup: %v, %v", summary, err)
		}
		if r := submit(n1, "c2", 2, `{"type":"barrier"}`); r.IsError() { // it precedes a change
			c.t.Errorf("a barrier: %+v", r)
		}
	})
}

func TestOutvotedNodeServesOnceItAgrees(t *testing.T) {
	inTills(t, "n3", ninetyNine, func(c *servedNodes) {
		c.want("differs")
		c.wantCodes(0, 0, 11)

		c.run("n3", tillService(ninetyNine)) // a restart forgets, until the next comparison
		time.Sleep(time.Second)
		c.wantCodes(0, 0, 0)
		time.Sleep(10 * time.Second)
		c.wantCodes(0, 0, 11)

		c.run("n2", tillService(ninetyNine)) // the majority changes sides
		time.Sleep(10 * time.Second)
		c.wantCodes(11, 0, 0)
	})
}

func TestOwnSnapshotIsOutvotedOnlyIfBuiltIn(t *testing.T) {
	inServedNodes(t, &flawed{inState: 1}, func(c *servedNodes) {
		c.want("differs")
		c.wantCodes(0, 0, 0)
		configure := c.configure
		c.configure = func(cfg *Config) {
			configure(cfg)
			cfg.Service, _ = NewServiceWith(counterService(&flawed{}), Shortcuts{CanonicalState: true})
		}
		c.start("n3", nil)
		time.Sleep(10 * time.Second)
		c.wantCodes(0, 0, 11)
	})
}

// echoing is stored by the library, and returns its command.
type echoing[C any] struct{ Last int }

func (*echoing[C]) Apply(c C) C { return c }
func (*echoing[C]) Query(c C) C { return c }

func canBeOutvotedWith[C any](t *testing.T) bool {
	return newSoleMember(t, service.Service[C, C]{
		Name: "echo", New: func() service.Machine[C, C] { return &echoing[C]{} },
		Ops: map[string]service.Kind{"echo": service.Write},
	}, &memory{}).canBeOutvoted()
}

// The hash includes the stored results.
func TestResultThatEncodesItselfIsNotOutvoted(t *testing.T) {
	if !canBeOutvotedWith[addition](t) || canBeOutvotedWith[struct{ Sum *split }](t) {
		t.Error("the type of the result does not decide")
	}
}

func TestRequestsInFlightGetNoReplyFromAnOutvotedState(t *testing.T) {
	slow := func() int { time.Sleep(500 * time.Millisecond); return 99 }
	inTills(t, "n3", slow, func(c *servedNodes) {
		time.Sleep(time.Second)
		codes := make(chan int, 2)
		for _, body := range []string{`{"type":"add","N":2}`, `{"type":"get"}`} {
			go func() { codes <- submit(c.node("n3"), "c2", 1, body).Code }()
			time.Sleep(100 * time.Millisecond)
		}
		n3 := c.node("n3")
		n3.comparer.Accept([]compare.Ruling{{ID: "n3", Run: n3.run(), Outvoted: true}}, n3.run())
		if got := []int{<-codes, <-codes}; !slices.Contains(got, 11) || !slices.Contains(got, 13) {
			c.t.Errorf("got %v", got)
		}
	})
}

// onGob writes its map in any order.
type onGob struct{ binaryDigits }

func (g onGob) Snapshot() []byte {
	var b bytes.Buffer
	_ = gob.NewEncoder(&b).Encode(g.binaryDigits)
	return b.Bytes()
}

func (g onGob) Restore(b []byte) error {
	clear(g.binaryDigits)
	return gob.NewDecoder(bytes.NewReader(b)).Decode(&g.binaryDigits)
}

// split keeps the sum that it has restored apart from later additions, and writes both.
type split [2]int

func (s *split) Apply(a addition) addition { s[1] += a.N; return s.Query(a) }
func (s *split) Query(addition) addition   { return addition{s[0] + s[1]} }

func (s *split) MarshalJSON() ([]byte, error) {
	time.Sleep(20 * time.Millisecond) // so that a thorough round takes 2 captures, and not 64
	return json.Marshal(s[:])
}

func (s *split) UnmarshalJSON(b []byte) error {
	err := json.Unmarshal(b, (*[2]int)(s))
	*s = split{s[0] + s[1]}
	return err
}

type splitSnapshot struct{ split }

func (s *splitSnapshot) Snapshot() []byte       { b, _ := s.MarshalJSON(); return b }
func (s *splitSnapshot) Restore(b []byte) error { return s.UnmarshalJSON(b) }

var compareSeeds = flag.Uint64("compare-seeds", 1, "seeds of TestCorrectServicesKeepServing")

// Each seed has 100 comparisons, and about 20 restarts, some of which need the leader's snapshot.
func TestCorrectServicesKeepServing(t *testing.T) {
	short.Skip(t, "compares hundreds of times")
	for name, newMachine := range map[string]func() counterMachine{
		"stored by the library":  func() counterMachine { return binaryDigits{} },
		"gob":                    func() counterMachine { return onGob{binaryDigits{}} },
		"history in Snapshot":    func() counterMachine { return &splitSnapshot{} },
		"history in MarshalJSON": func() counterMachine { return &split{} },
	} {
		t.Run(name, func(t *testing.T) {
			verdicts := map[backend.Verdict]int{}
			for seed := range *compareSeeds {
				synctest.Test(t, func(t *testing.T) { compareOften(t, newMachine, seed, verdicts) })
			}
			t.Log(verdicts)
			if strings.HasPrefix(name, "history") && verdicts[backend.Differs] == 0 {
				t.Error("the bytes have never differed")
			}
		})
	}
}

func compareOften(
	t *testing.T, newMachine func() counterMachine, seed uint64, verdicts map[backend.Verdict]int,
) {
	c := &awkwardCluster{random: rand.New(rand.NewPCG(seed, 0)), members: three}
	c.t, c.service = t, counterService(nil)
	c.service.New = newMachine
	storages := map[string]*memory{"n1": {}, "n2": {}, "n3": {}}
	c.configure = func(cfg *Config) {
		cfg.Storage = storages[cfg.ID]
		cfg.Settings.SnapshotEntries, cfg.Settings.TrailingBytes = 3, 1
	}
	t.Cleanup(func() { time.Sleep(time.Second) }) // the links end after their last delay
	for _, name := range three {
		c.run(name, c.service)
	}
	add := func(name string) {
		n := 1 + c.random.IntN(3)
		c.sum += n
		c.wantSum(name, fmt.Sprintf(`{"type":"add","N":%d}`, n))
	}
	for compared := 0; compared < 100 && !t.Failed(); {
		order := c.random.Perm(len(three))
		if c.random.IntN(5) == 0 {
			_ = c.node(three[order[0]]).Close()
			for range c.random.IntN(6) {
				add(three[order[1]])
			}
			c.run(three[order[0]], c.service)
		}
		add(three[order[0]])
		for _, name := range three {
			if result, err := c.node(name).Compare(t.Context()); err == nil {
				verdicts[result.Verdict]++
				compared++
			}
		}
		for _, name := range three {
			if c.node(name).comparer.IsOutvoted() {
				t.Errorf("seed %d: %s refuses clients", seed, name)
			}
		}
	}
}
