package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"maelraft/scripts/rig"
)

// This file checks the comparison of the members' states: it must report each difference, with a
// way back that works, and must never report one for a correct service.

const (
	// compareInterval is much shorter than the leader's own, so that comparisons meet each step.
	compareInterval = 500 * time.Millisecond
	// differenceWarning is what a leader logs.
	differenceWarning = "the states of the members differ"
)

// comparison is the reply of POST /compare, and a field of status --json.
type comparison struct {
	Verdict string
	Members []struct{ Name, Verdict string }
}

func (c comparison) differing() (names []string) {
	for _, m := range c.Members {
		if m.Verdict == "differs" {
			names = append(names, m.Name)
		}
	}
	return names
}

// compare has a node compare the states if it leads, unless a difference is expected. The node logs
// any that it finds.
func (s *site) compare(address string) {
	if s.mayDiffer.Load() {
		return
	}
	response, err := comparer.Post("http://"+address+"/compare", "", nil)
	if err != nil {
		return
	}
	defer response.Body.Close()
	var c comparison
	if json.NewDecoder(response.Body).Decode(&c) == nil && c.Verdict == "same" {
		s.agreements.Add(1)
	}
}

var comparer = &http.Client{Transport: &http.Transport{}, Timeout: repairTime}

// status runs status --json with more flags, and returns the output and its comparison. It fails
// the seed if that shows a difference which is not expected.
func (s *site) status(nodes []*node, flags ...string) (string, comparison, error) {
	out, err := s.command(slices.Concat([]string{"status", "--json"}, flags, addresses(nodes))...)
	var report struct{ Comparison comparison }
	if start := strings.Index(out, "{"); start >= 0 { // an error may precede or follow the object
		_ = json.NewDecoder(strings.NewReader(out[start:])).Decode(&report)
	}
	if report.Comparison.Verdict == "differs" && !s.mayDiffer.Load() {
		fail(verdictDiffers, "status says so of a correct service:\n%s", out)
	}
	return out, report.Comparison, err
}

// findWarning returns a line in which a watched process has logged a difference, or "".
func (s *site) findWarning() string {
	for _, process := range s.watched {
		for line := range strings.Lines(process.Output()) {
			if strings.Contains(line, differenceWarning) {
				return strings.TrimSpace(line)
			}
		}
	}
	return ""
}

// falseWarning returns a failure if a node has logged a difference that is not expected.
func (s *site) falseWarning() *failure {
	if line := s.findWarning(); line != "" && !s.mayDiffer.Load() {
		return &failure{verdictDiffers, "a node of a correct service has logged: " + line}
	}
	return nil
}

// expectDifference precedes the action that makes the states differ.
func (s *site) expectDifference() {
	if f := s.falseWarning(); f != nil {
		panic(f)
	}
	s.mayDiffer.Store(true)
}

// rest is the state of a member of ./set beside its elements.
type rest struct{ tickets, issued, scale string }

func (s *site) readRest(n *node) rest {
	var reply rig.Reply
	require("a read at "+n.String(), func() bool {
		reply = s.rig.Client.Ask(n.Address, rig.Request{"type": "read"})
		return reply.Err() == nil
	})
	fields, ok := reply.Fields["rest"].(map[string]any)
	if !ok {
		fail(verdictSetup, "the read at %s gives %v", n, reply.Fields)
	}
	field := func(name string) string { return fmt.Sprint(fields[name]) }
	return rest{field("Tickets"), field("Issued"), field("Scale")}
}

// requireRest fails the seed unless readRest gives the same state at each member.
func (s *site) requireRest(want rest) {
	for _, n := range s.members {
		if got := s.readRest(n); got != want {
			fail(verdictLost, "%s has %+v, want %+v", n, got, want)
		}
	}
}

// outvoted returns the names of the members whose reads differ from those of the majority.
func (s *site) outvoted() (names []string) {
	var states []rest
	votes := map[rest]int{}
	for i, n := range s.members {
		states = append(states, s.readRest(n))
		votes[states[i]]++
	}
	for i, n := range s.members {
		if votes[states[i]] <= len(s.members)/2 {
			names = append(names, n.Name)
		}
	}
	return names
}

// awaitDifference checks that status names exactly the members whose reads differ, either on
// request or by itself, and that the leader logs that.
func (s *site) awaitDifference() {
	want := s.outvoted()
	if len(want) == 0 {
		fail(verdictSetup, "the mistake has not made the states differ")
	}
	var flags []string
	if s.oneIn(2) {
		flags = []string{"--compare"}
	}
	var out string
	isNamed := func() bool {
		var c comparison
		out, c, _ = s.status(s.members, flags...)
		return slices.Equal(c.differing(), want)
	}
	isLogged := func() bool { return s.findWarning() != "" }
	if flags == nil { // the log is cheaper to watch
		within(repairTime, isLogged)
	}
	if !within(repairTime, isNamed) {
		fail(verdictSilent, "%v differ, but status says:\n%s", want, out)
	}
	if !within(repairTime, isLogged) {
		fail(verdictSilent, "no node has logged the difference")
	}
}

// recoverFromDifference follows the advice of status. The state that it keeps is that of any
// member, because the majority need not be right.
func (s *site) recoverFromDifference(fixed version) {
	s.awaitDifference()
	s.awaitReport("Stop the clients",
		"take a backup of each state",
		"fix the service",
		"restore all members from one backup, into new directories")

	s.begin("keep one state")
	resume := s.stopClients()
	kept := s.pick(s.members)
	want := s.readRest(kept)
	if kept.Program == s.programOf(missingField) {
		want.issued = "0" // a backup is a snapshot, so it lacks that field too
	}
	s.takeBackup(kept)
	s.kill(s.all...)
	s.watched = nil
	s.mayDiffer.Store(false)
	s.program = s.programOf(fixed)
	s.rebuild()
	s.requireRest(want)
	resume()
	s.send(s.pick(s.members), issue)
	s.repair()
}
