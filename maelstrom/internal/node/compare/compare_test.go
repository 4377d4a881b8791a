package compare

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/backend"
)

// cluster is led by n1. A member answers as its function says, or not at all if that returns nil.
type cluster struct {
	members []func(Request) *Answer

	mu        sync.Mutex
	follows   bool
	isIdle    bool      // otherwise each round has a new index
	condition Condition // of all members, in a poll
	requests  []Request // those for n1
}

func (c *cluster) Lead() (last uint64, members []backend.Member, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.members {
		name := "n" + string(rune('1'+i))
		members = append(members, backend.Member{Name: name, ID: name})
	}
	if c.isIdle {
		return 10, members, !c.follows
	}
	return uint64(10 + len(c.requests)), members, !c.follows
}

func (c *cluster) Ask(_ context.Context, id string, r Request, done func(Answer)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.Poll {
		done(Answer{Condition: c.condition})
		return
	}
	if id == "n1" {
		c.requests = append(c.requests, r)
	}
	if a := c.members[id[1]-'1'](r); a != nil {
		time.AfterFunc(a.Took, func() { done(*a) })
	}
}

func (c *cluster) rounds() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.requests)
}

// clusterOf takes a word for each member: its hash and its build, or "-" if it does not answer.
// The hash "?" is unstable.
func clusterOf(words string) *cluster {
	c := &cluster{}
	for word := range strings.FieldsSeq(words) {
		c.members = append(c.members, func(r Request) *Answer {
			switch {
			case word == "-":
				return nil
			case r.Thorough && word[0] == '?':
				return &Answer{Unstable: true}
			case r.Thorough:
				return &Answer{Hash: word[:1], Build: word[1:]}
			}
			return &Answer{Hash: word[:1]}
		})
	}
	return c
}

var quiet = slog.New(slog.DiscardHandler)

// verdicts compares, and returns the verdict and then those of the members.
func verdicts(t *testing.T, c *Comparer) string {
	t.Helper()
	result, err := c.Compare(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	text := string(result.Verdict) + ":"
	for _, m := range result.Members {
		if text += " " + string(m.Verdict); m.Verdict == backend.Unknown && m.Reason == "" {
			t.Errorf("%s has no reason", m.Name)
		}
	}
	return text
}

func TestVerdicts(t *testing.T) {
	for words, want := range map[string]string{
		"a1 a1 a1":       "same: same same same",
		"a1 a2 a3":       "same: same same same",
		"a1 b1 a1":       "differs: same differs same",
		"b1 a1 a1":       "differs: differs same same",
		"a1 b1 c1":       "differs: differs differs differs",
		"a1 a1 b1 b1":    "differs: differs differs differs differs",
		"a1 b1 -":        "differs: differs differs unknown",
		"a1 - a1":        "unknown: same unknown same",
		"a1 - -":         "unknown: unknown unknown unknown",
		"a1":             "unknown: unknown",
		"a1 a1 b2":       "unknown: same same unknown",
		"a1 b2 -":        "unknown: unknown unknown unknown",
		"a1 b1 ?1":       "unknown: unknown unknown unknown",
		"a1 a2 b2":       "differs: same same differs",
		"a1 a1 a1 b2 b2": "unknown: same same same unknown unknown",
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := verdicts(t, New(clusterOf(words), "n1", time.Second, quiet)); got != want {
				t.Errorf("%s: got %q, want %q", words, got, want)
			}
		})
	}
}

// Each member has a letter: o for outvoted, m for part of a majority, and - for neither.
func TestRulings(t *testing.T) {
	for words, want := range map[string]string{
		"a1 a2 a3": "mmm", "b1 a1 a1": "omm", "a1 - a1": "m-m", "a1 a1 b1 a1": "mmom",
		"a1 b1": "--", "a1 b1 c1": "---", "a1 a1 b1 b1": "----", "a1 a1 b1 - -": "-----",
		"a1 a1 b2": "mm-", "a1 a2 b2": "mm-", "a1 a1 a1 b1 b2": "mmmo-", "a1 a1 a1 b1 ?1": "mmm--",
	} {
		synctest.Test(t, func(t *testing.T) {
			c := New(clusterOf(words), "n1", time.Second, quiet)
			verdicts(t, c)
			got := bytes.Repeat([]byte("-"), len(want))
			for _, r := range c.rulings {
				got[r.ID[1]-'1'] = map[bool]byte{true: 'o', false: 'm'}[r.Outvoted]
			}
			if string(got) != want {
				t.Errorf("%s: got %s, want %s", words, got, want)
			}
		})
	}
}

func TestStaleRulingIsIgnored(t *testing.T) {
	c := New(nil, "n1", time.Second, quiet)
	c.Accept([]Ruling{{"n1", 2, 10, true}}, 2)
	for _, stale := range []Ruling{{"n1", 2, 9, false}, {"n1", 1, 11, false}, {"n2", 2, 11, false}} {
		if c.Accept([]Ruling{stale}, 2); !c.IsOutvoted() {
			t.Fatalf("accepted %+v", stale)
		}
	}
}

func TestLateRequestIsRepeated(t *testing.T) {
	for lateUntil, want := range map[uint64]string{
		12: "same: same same same", 13: "unknown: same same unknown",
	} {
		synctest.Test(t, func(t *testing.T) {
			c := clusterOf("a1 a1")
			c.members = append(c.members, func(r Request) *Answer {
				if r.Index < lateUntil {
					return &Answer{Error: "late", Late: true}
				}
				return &Answer{Hash: "a"}
			})
			if got := verdicts(t, New(c, "n1", time.Second, quiet)); got != want {
				t.Errorf("late until %d: got %q, want %q", lateUntil, got, want)
			}
		})
	}
}

// A member may take longer than the leader, whose time shows how large the state is.
func TestSlowMemberIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{}
		for _, took := range []time.Duration{time.Minute, 4 * time.Minute, time.Hour} {
			c.members = append(c.members, func(Request) *Answer { return &Answer{Hash: "a", Took: took} })
		}
		got := verdicts(t, New(c, "n1", time.Second, quiet))
		if got != "unknown: same same unknown" {
			t.Errorf("got %q", got)
		}
	})
}

func TestRegularComparisonsAreRare(t *testing.T) {
	const hour = time.Hour + time.Second
	for _, test := range []struct {
		took        time.Duration // at the slowest member
		least, most int
	}{
		{0, 720, 720},
		{time.Second, 17, 18}, // 0.5 % of the time
	} {
		synctest.Test(t, func(t *testing.T) {
			c := clusterOf("a1 a1")
			c.members[1] = func(Request) *Answer { return &Answer{Hash: "a", Took: test.took} }
			ctx, cancel := context.WithTimeout(t.Context(), hour)
			defer cancel()
			New(c, "n1", time.Second, quiet).Run(ctx)
			if got := c.rounds(); got < test.least || got > test.most {
				t.Errorf("%d comparisons of %v in an hour", got, test.took)
			}
		})
	}
}

func TestOnlyALeaderOfSeveralCompares(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		follower := clusterOf("a1 a1")
		follower.follows = true
		for _, c := range []*cluster{follower, clusterOf("a1")} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			New(c, "n1", time.Second, quiet).Run(ctx)
			if cancel(); c.rounds() > 0 {
				t.Errorf("%d comparisons", c.rounds())
			}
		}
		_, err := New(follower, "n1", time.Second, quiet).Compare(t.Context())
		if !errors.Is(err, ErrNotLeader) {
			t.Errorf("got %v", err)
		}
	})
}

func TestDifferenceMustShowTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clusterOf("a a")
		c.members = append(c.members, func(r Request) *Answer {
			if r.Index < 12 {
				return &Answer{Hash: "b"}
			}
			return &Answer{Error: "unstable"}
		})
		got := verdicts(t, New(c, "n1", time.Second, quiet))
		if got != "unknown: same same unknown" {
			t.Errorf("got %q", got)
		}
	})
}

func TestLastMemberForgetsADifference(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clusterOf("a1 b1")
		comparer := New(c, "n1", time.Second, quiet)
		verdicts(t, comparer)
		comparer.setOutvoted(true)
		c.members = c.members[:1]
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if comparer.Run(ctx); comparer.Last() != nil || comparer.IsOutvoted() {
			t.Errorf("got %+v", comparer.Last())
		}
	})
}

func TestStartAndEndOfADifferenceAreLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		c := &cluster{}
		comparer := New(c, "n1", time.Second, slog.New(slog.NewTextHandler(&log, nil)))
		for _, words := range []string{
			"a1 a1 -", "a1 a1 b2", "a1 a1 b2", "a1 a1 b1", "a1 a1 c1", "a1 a1 a1", "a1 a1 a1",
		} {
			c.members = clusterOf(words).members
			verdicts(t, comparer)
		}
		lines := strings.Split(strings.TrimSpace(log.String()), "\n")
		if len(lines) != 3 || !strings.Contains(lines[0], "may differ\" members=[n3]") ||
			!strings.Contains(lines[1], "members differ\" members=[n3]") ||
			!strings.Contains(lines[1], "restore all") || !strings.Contains(lines[2], "same again") {
			t.Errorf("got %s", &log)
		}
	})
}

func TestBuildIsTheHashOfTheProgram(t *testing.T) {
	if got := Build(); len(got) != 64 {
		t.Errorf("got %q", got)
	}
}

// A thorough round would wait for one capture before it begins the next.
func TestRegularComparisonRepeatsNoSlowCapture(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clusterOf("a1 a1")
		c.members = append(c.members, func(Request) *Answer {
			return &Answer{Hash: "b", Took: time.Second, Exclusive: true}
		})
		comparer := New(c, "n1", time.Second, quiet)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if comparer.Run(ctx); c.rounds() != 1 || len(comparer.Last().With(backend.Unknown)) != 3 {
			t.Errorf("got %+v after %d rounds", comparer.Last(), c.rounds())
		}
	})
}

// runWith lets a leader of two compare an unchanged state for an hour. Both members give an answer.
func runWith(t *testing.T, a Answer) (hashes int, last *backend.Comparison) {
	c := &cluster{isIdle: true, condition: Condition{MayBlock: true}}
	member := func(Request) *Answer {
		hashes++
		c.condition.LastTook = a.Took
		return &a
	}
	c.members = append(c.members, member, member)
	comparer := New(c, "n1", time.Second, quiet)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	comparer.Run(ctx)
	return hashes, comparer.Last()
}

func TestLongTrialIsAwaitedTheSecondTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hashes, last := runWith(t, Answer{Hash: "a", Took: 7 * time.Second})
		if hashes != 2+2 || len(last.With(backend.Same)) != 2 {
			t.Errorf("%d hashes: %+v", hashes, last)
		}
	})
}

func TestUnchangedStateIsTriedEverMoreRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := Answer{Hash: "a", Blocked: 300 * time.Millisecond}
		if hashes, _ := runWith(t, slow); hashes < 2 || hashes > 6 {
			t.Errorf("%d hashes", hashes)
		}
	})
}

func TestDifferenceStaysUntilAnotherLeaderConcludes(t *testing.T) {
	for r, stays := range map[*Request]bool{
		{Poll: true}: true, {}: true, {Thorough: true}: false, {Poll: true, Concluded: true}: false,
	} {
		comparer := New(clusterOf("a1 b1"), "n1", time.Second, quiet)
		verdicts(t, comparer)
		if comparer.YieldTo(*r); (comparer.Last() != nil) != stays {
			t.Errorf("after %+v: %+v", r, comparer.Last())
		}
	}
}
