package systemtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/store"
	"maelraft/internal/testkit/short"
)

func memberOptions(t *testing.T, seed uint64) Request {
	t.Helper()
	o := toyOptions(t, 40)
	o.NodeCount, o.Nemesis, o.NemesisInterval, o.Rate, o.Seed = 7, faults.Members, 0.3, 25, seed
	return o
}

// TestMembership runs membership changes on toy nodes, alone and with other faults.
func TestMembership(t *testing.T) {
	short.Skip(t, "the changes need a long run")
	t.Parallel()
	for _, c := range []struct {
		nemesis, defect, says string
		strict                checker.Verdict
	}{
		{"membership,partition,kill", "none", "", checker.Valid},
		{"membership", "none", "", checker.Valid},
		{"membership", "old-values", "not-linearizable", checker.Invalid},
		{"membership", "odd-member", `names "n99"`, checker.Invalid},
	} {
		for seed := range toySeeds() {
			t.Run(fmt.Sprintf("%s/%s/%d", c.nemesis, c.defect, seed), func(t *testing.T) {
				t.Parallel()
				o := memberOptions(t, seed+1)
				o.Nemesis = c.nemesis
				o.Added.SkipsPage = c.nemesis != faults.Members // checkStore reads the page
				if strings.Contains(c.nemesis, faults.Kill) {
					o.DataFlag, o.TimeLimit, o.Latency = toyData, 10, 2
				}
				r, text, err := run(t, c.defect, o)
				if c.strict == checker.Invalid {
					if err != nil || r.Strict != checker.Invalid || !strings.Contains(strings.Join(r.Reasons, "\n"), c.says) {
						t.Fatalf("%v %v %v", r.Strict, r.Reasons, err)
					}
					return
				}
				bad := slices.ContainsFunc(r.Violations, func(v *protocol.Violation) bool { return !strings.Contains(v.Why, "answered nothing") })
				if err != nil || r.Checked.Strict.Verdict != checker.Valid || bad {
					t.Fatalf("%v %v %v", r.Checked.Strict.Verdict, r.Reasons, err)
				}
				checkMembership(t, r, c.nemesis == faults.Members)
				if !strings.Contains(text, "Membership: ") {
					t.Error("the output has no Membership line")
				}
				if c.nemesis == faults.Members {
					checkStore(t, r)
				}
			})
		}
	}
}

// checkMembership checks the statistics and history events of membership changes. calm means that
// there were no other faults.
func checkMembership(t *testing.T, r Result, calm bool) {
	t.Helper()
	m := r.Figures.Membership
	if m == nil || m.Asked != m.Done+m.Refused+m.Unknown || m.Done == 0 || m.Refused == 0 {
		t.Fatalf("%+v", m)
	}
	if calm {
		for _, kind := range []string{"join", "leave", "replace", "shrink", "grow", "witness", "transfer"} {
			if m.Moves[kind] == 0 {
				t.Errorf("no %s in %v", kind, m.Moves)
			}
		}
		if m.Sizes[0] > 2 || m.Sizes[len(m.Sizes)-1] != 7 || len(m.Sizes) < 5 || m.Errors["change-under-way"] == 0 || m.Errors["given-up"] == 0 {
			t.Errorf("%+v", m)
		}
		if f := r.Figures; f.ServableShare != 1 || f.Servable != f.Operations.Total || f.Outages.Cuts != 0 {
			t.Errorf("%d of %d could be served, %d were", f.Servable, f.Operations.Total, f.ServableServed)
		}
	}
	lines := readFile(t, r.Store, store.HistoryFile)
	if n := strings.Count(lines, `"start-membership"`); n != m.Asked ||
		strings.Count(lines, `"stop-membership"`) != n {
		t.Errorf("%d changes are in the history, not %d", n, m.Asked)
	}
}

// A program without the admin protocol is rejected with an options.Error before the load starts.
func TestNoAdminProtocol(t *testing.T) {
	t.Parallel()
	for defect, says := range map[string]string{"no-admin": `"code":10`, "mute": "nothing within 5s", "no-init": "I refuse"} {
		r, _, err := run(t, defect, memberOptions(t, 1))
		bad := (*options.Error)(nil)
		if errors.As(err, &bad) == (defect == "no-init") || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", defect, err)
		}
		if r.Figures.Operations.Total > 0 {
			t.Errorf("%s: the load ran anyway", defect)
		}
	}
}

// Without other faults, the seed determines the membership changes and their times.
func TestMembershipChangesDependOnSeed(t *testing.T) {
	t.Parallel()
	moves := func(seed uint64) string {
		o := memberOptions(t, seed)
		o.TimeLimit, o.Rate = 5, 5
		r, _ := mustRun(t, "none", o)
		lines := readFile(t, r.Store, store.HistoryFile)
		var out []string
		for line := range strings.Lines(lines) {
			var e history.Event
			if strings.Contains(line, `"start-membership"`) && json.Unmarshal([]byte(line), &e) == nil {
				out = append(out, fmt.Sprint(e.Time.Round(10*time.Millisecond), string(e.Value)))
			}
		}
		return strings.Join(out, "\n")
	}
	first := moves(3)
	if again := moves(3); again != first || first == "" {
		t.Errorf("the same seed made\n%s\nand then\n%s", first, again)
	}
	if moves(4) == first {
		t.Error("another seed produced the same changes")
	}
}
