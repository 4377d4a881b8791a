package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"maelraft/scripts/rig"
)

// incident is the end of a seed. The product has to report it, and the test follows the advice.
type incident struct {
	name string
	// versions are those of which a new cluster runs one. Without any, the incident hits the
	// cluster of the seed's steps.
	versions []version
	run      func(*site)
}

// incidents are taken in turn, so that any nine consecutive seeds meet all of them.
var incidents = []incident{
	{"map order", []version{mapOrder}, (*site).issueDifferently},
	{"the clock", []version{readsClock}, (*site).issueDifferently},
	{"a field missing from the snapshot", []version{missingField}, (*site).forgetField},
	{"a new request type too early", []version{firstVersion}, (*site).revokeTooEarly},
	{"a new pointer field too early", []version{firstVersion}, (*site).setPointerTooEarly},
	{"a failing snapshot", []version{snapshotPanics, snapshotEmpty}, (*site).failSnapshots},
	{"a panic in Apply", []version{applyPanics}, (*site).panicInApply},
	{"a correct upgrade", []version{firstVersion}, (*site).upgradeCorrectly},
	{"damage to all logs", nil, (*site).damageAllLogs},
}

var (
	issue      = rig.Request{"type": "issue"}
	revoke     = rig.Request{"type": "revoke"}
	issueFirst = rig.Request{"type": "issue", "ticket": 0} // looks unset to the first version
)

// send repeats a request until a node has acknowledged it.
func (s *site) send(n *node, request rig.Request) {
	require(fmt.Sprintf("%s to execute %v", n, request), func() bool {
		return s.rig.Client.Ask(n.Address, request).Err() == nil
	})
}

// add writes some elements, one after the other.
func (s *site) add(count int) {
	for i := range count {
		n := s.members[i%len(s.members)]
		require("a write at "+n.String(), func() bool {
			_, acknowledged := s.write(n.Address, n.origin)
			return acknowledged
		})
	}
}

// index returns a field of a node's status_ok, or 0.
func (s *site) index(n *node, field string) int {
	index, _ := s.rig.Client.Ask(n.Address, rig.Request{"type": "status"}).Fields[field].(float64)
	return int(index)
}

// awaitSnapshots writes until each member has a snapshot with all earlier writes.
func (s *site) awaitSnapshots() {
	last := 0
	for _, n := range s.members {
		last = max(last, s.index(n, "last"))
	}
	require(fmt.Sprint("snapshots after index ", last), func() bool {
		s.add(snapshotEntries / 4)
		return !slices.ContainsFunc(s.members, func(n *node) bool {
			return s.index(n, "snapshot") < last
		})
	})
}

// upgrade restarts members with a version, one at a time.
func (s *site) upgrade(v version, nodes ...*node) {
	for _, n := range nodes {
		n.Program = s.programOf(v)
		s.start(n)
		s.requireWhole()
	}
}

// issueDifferently sends requests that the service executes differently at each member.
func (s *site) issueDifferently() {
	s.add(10)
	s.expectDifference()
	for range 20 {
		s.send(s.pick(s.members), issue)
	}
	s.recoverFromDifference(firstVersion)
}

// forgetField restarts one or two members from a snapshot that lacks a field.
func (s *site) forgetField() {
	s.send(s.pick(s.members), issue)
	s.awaitSnapshots()
	s.expectDifference()
	s.upgrade(missingField, s.oneOrTwoMembers()...)
	s.send(s.pick(s.members), issue)
	s.recoverFromDifference(firstVersion)
}

func (s *site) revokeTooEarly() { s.sendTooEarly(revoke) }

func (s *site) setPointerTooEarly() { s.sendTooEarly(issueFirst) }

// sendTooEarly sends a request of the second version while one or two members run the first.
func (s *site) sendTooEarly(request rig.Request) {
	order, upgraded := s.shuffledMembers(), 1+s.random.IntN(2)
	s.send(order[0], issue)
	s.upgrade(secondVersion, order[:upgraded]...)
	s.expectDifference()
	s.send(order[0], request)
	s.awaitSnapshots() // or else the second version would execute the request again, correctly
	s.upgrade(secondVersion, order[upgraded:]...)
	s.recoverFromDifference(secondVersion)
}

// upgradeCorrectly upgrades as the manual says. While the versions are mixed, members restart, join
// and get the snapshots of the other version.
func (s *site) upgradeCorrectly() {
	events := []step{
		{name: "kill", run: (*site).killSome},
		{name: "replace", run: (*site).replaceHealthy},
		{name: "snapshots", run: (*site).awaitSnapshots},
	}
	for _, i := range s.random.Perm(len(s.members)) {
		s.send(s.pick(s.members), issue)
		s.begin("upgrade " + s.members[i].Name)
		s.upgrade(secondVersion, s.members[i])
		s.take(events[s.random.IntN(len(events))])
		s.requireWhole()
	}
	s.send(s.pick(s.members), revoke)
	s.send(s.pick(s.members), issueFirst)
	s.repair()
}

// failSnapshots gives the service a state that it cannot encode.
func (s *site) failSnapshots() {
	s.awaitSnapshots()
	for range 2 {
		s.send(s.pick(s.members), rig.Request{"type": "scale", "by": 1e308})
	}
	cause := "unsupported value"
	if s.program == s.programOf(snapshotEmpty) {
		cause = "it is nil"
	}
	s.add(snapshotEntries)
	s.awaitReport(cause, "takes no snapshot", "No data is lost",
		"fix the service and restart the members one at a time")

	const file = "failed.backup"
	out, err := s.command("backup", s.pick(s.members).Address, file)
	if _, missing := os.Stat(filepath.Join(s.rig.Dir, file)); err == nil || missing == nil {
		fail(verdictSilent, "backup succeeds, or leaves a file: %s", out)
	}
	s.requireAdvice("backup", out, cause)

	s.note("no data may be lost, even in a power cut")
	s.kill(s.members...)
	s.start(s.members...)
	s.requireWhole()
	s.checkWrites(s.ledger.acknowledgedCount())

	s.upgrade(firstVersion, s.shuffledMembers()...)
	s.awaitSnapshots()
	s.insist("backup", s.pick(s.members).Address, file)
	s.repair()
}

var skipAdvice = regexp.MustCompile(`restart every node with (--skip-entries) ([\d,]+)`)

// panicInApply sends one or two commands at which Apply panics, and takes one of the two ways back.
func (s *site) panicInApply() {
	s.send(s.pick(s.members), issue)
	before := s.readRest(s.members[0])
	var requests sync.WaitGroup
	for _, n := range s.oneOrTwoMembers() {
		requests.Go(func() { s.rig.Client.Ask(n.Address, rig.Request{"type": "split"}) })
	}
	requests.Wait()
	s.awaitReport("divide by zero", "Use a version of the service", "--skip-entries")
	if s.oneIn(3) {
		s.begin("fix the service")
		for _, n := range s.members {
			n.Program = s.programOf(firstVersion)
		}
		s.start(s.members...)
		s.repair()
		return
	}
	s.begin("skip")
	s.skipAsAdvised()
	s.requireRest(before)
	s.awaitSnapshots()
	s.nodeFlags = nil // the manual says that it is no longer needed
	s.start(s.members...)
	s.repair()
	s.requireRest(before)
}

// skipAsAdvised restarts all members with the flag that status prints, until they are healthy.
func (s *site) skipAsAdvised() {
	require("the advice to skip entries to work", func() bool {
		out, err := s.report()
		if err == nil {
			_, acknowledged := s.write(s.members[0].Address, s.members[0].origin)
			return acknowledged // so no command that panics is left in the log
		}
		advice := skipAdvice.FindStringSubmatch(unwrap(out))
		if advice != nil && !slices.Equal(advice[1:], s.nodeFlags) {
			s.nodeFlags = advice[1:]
			s.start(s.members...)
		}
		return false
	})
}

// report runs status for the members, and returns the text that an operator reads.
func (s *site) report() (string, error) {
	return s.command(append([]string{"status"}, addresses(s.members)...)...)
}

// awaitReport waits until status exits with code 1, and prints some phrases.
func (s *site) awaitReport(phrases ...string) {
	var out string
	var err error
	hasFailed := func() bool {
		var exit *exec.ExitError
		return errors.As(err, &exit) && exit.ExitCode() == 1
	}
	within(repairTime, func() bool {
		out, err = s.report()
		return hasFailed() && missingPhrase(out, phrases) == ""
	})
	if !hasFailed() {
		fail(verdictSilent, "status does not exit with 1 (error: %v):\n%s", errors.Unwrap(err), out)
	}
	s.requireAdvice("status", out, phrases...)
}

// requireAdvice fails the seed unless a message has the phrases on which the next actions rest.
func (s *site) requireAdvice(source, message string, phrases ...string) {
	s.note("%s says:\n%s", source, message)
	if phrase := missingPhrase(message, phrases); phrase != "" {
		fail(verdictSilent, "%s does not say %q", source, phrase)
	}
}

func missingPhrase(message string, phrases []string) string {
	for _, phrase := range phrases {
		if !strings.Contains(unwrap(message), phrase) {
			return phrase
		}
	}
	return ""
}

func unwrap(text string) string { return strings.Join(strings.Fields(text), " ") }
