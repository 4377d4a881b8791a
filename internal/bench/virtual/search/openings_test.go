package search

import (
	"strings"
	"testing"

	"maelraft/internal/bench/virtual"
)

// The first cluster of each opening.
const (
	firstForFollowers = 2
	firstForClients   = 4
	firstEven         = 6
	firstCounter      = 14
)

// playClusters plays the clusters of some numbers, until one breaks a rule.
func playClusters(t *testing.T, program virtual.Config, numbers ...int) (Events, *virtual.Finding) {
	t.Helper()
	return playSearch(t, Config{Program: program}, numbers...)
}

// playSearch is playClusters for any kind of search.
func playSearch(t *testing.T, config Config, numbers ...int) (Events, *virtual.Finding) {
	t.Helper()
	config.Seed, config.Workers = 1, 1
	s, err := newSearch(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	if s.timeout, err = s.drivers[0].ElectionTimeout(); err != nil {
		t.Fatal(err)
	}
	var events Events
	for _, number := range numbers {
		p := s.play(s.drivers[0], number)
		if p.err != nil {
			t.Fatal(p.err)
		}
		events.add(p.events)
		if f := p.result.First(); f != nil {
			return events, f
		}
	}
	return events, nil
}

// checkOpening checks that one cluster tells a bug from the correct Raft in which it is planted.
func checkOpening(t *testing.T, number int, faulty, correct virtual.Config) {
	t.Helper()
	_, f := playClusters(t, faulty, number)
	if f == nil || f.Rule == virtual.RuleCrash || virtual.IsStall(f.Rule) {
		t.Errorf("with the bug: want a finding of safety, got %+v", f)
	}
	if _, f := playClusters(t, correct, number); f != nil {
		t.Errorf("without the bug: got %+v", f)
	}
}

func TestClientsSeeStaleReadsAndRepeatedWrites(t *testing.T) {
	skipIfShort(t)
	for bug, correct := range map[string]string{
		"late-reply-confirms-read":    "read-rounds",
		"followers-vote-during-lease": "lease",
		"write-forwarded-twice":       "read-forwarded-twice",
	} {
		t.Run(bug, func(t *testing.T) {
			checkOpening(t, firstForClients, planted(t, bug), planted(t, correct))
		})
	}
}

func TestFollowersAreAskedWhileTheyLag(t *testing.T) {
	skipIfShort(t)
	for _, c := range []struct {
		bug   string
		round int
	}{
		{"follower-read-skips-the-wait", 0},
		{"follower-refuses-cas", 0},
		{"read-joins-an-earlier-one", 1},
		{"early-index-for-followers", 2},
	} {
		t.Run(c.bug, func(t *testing.T) {
			number := firstForFollowers + c.round*steeredEvery
			checkOpening(t, number, planted(t, c.bug), planted(t, "follower-reads"))
		})
	}
}

func TestDeposedLeaderGetsEitherKindOfCAS(t *testing.T) {
	skipIfShort(t)
	const refuses = "refused-cas-skips-the-log"
	checkOpening(t, firstForClients+steeredEvery, planted(t, refuses), raft(t, ""))
	acceptsWhenCutOff := raft(t, "", "self.proxy(message)\n", `self.proxy(message)
        elif body["type"] == "cas" and self.registers.values.get("0") == body["from"]:
            self.net.reply(message, {"type": "cas_ok"})
`)
	_, f := playClusters(t, acceptsWhenCutOff, firstForClients+3*steeredEvery)
	if f == nil || !strings.Contains(strings.Join(f.Proof, "\n"), "cas") {
		t.Errorf("a cas that must be refused: got %+v", f)
	}
}

func TestClientsStoreZero(t *testing.T) {
	skipIfShort(t)
	checkOpening(t, 1, planted(t, "stored-zero-is-missing"), planted(t, "omitted-zeros"))
}

func TestCounterShowsEntriesAppliedTwice(t *testing.T) {
	skipIfShort(t)
	for _, threshold := range []string{"--snapshot-entries=3", "--snapshot-entries=10"} {
		t.Run(threshold, func(t *testing.T) {
			faulty := withSnapshots(t, threshold, "--bug", "snapshot-newer-than-index")
			checkOpening(t, firstCounter, faulty, withSnapshots(t, threshold))
		})
	}
}

func TestHalfOfFourNodesIsNoMajority(t *testing.T) {
	skipIfShort(t)
	checkOpening(t, firstEven, planted(t, "upper-median-commits"), raft(t, ""))
}

func TestNoScriptWithoutClients(t *testing.T) {
	for number := 1; number <= 2*steeredEvery; number++ {
		o := Config{NoRequests: true}.opening(number)
		if o.script != nil || (o.nodes == 4) != (number == firstEven) {
			t.Errorf("cluster %d has the opening %+v", number, o)
		}
	}
}
