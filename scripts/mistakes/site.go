package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/scripts/rig"
)

const (
	// exposure is how long the load runs on a situation before the next change.
	exposure = 400 * time.Millisecond
	// startTime limits the wait for a node that may never become ready.
	startTime = 1500 * time.Millisecond
	// repairTime limits the wait for something that has to succeed.
	repairTime = 30 * time.Second
	// pollInterval is long, because many seeds share the processors.
	pollInterval = 100 * time.Millisecond
)

// The verdicts of a failed seed. The package comment explains them.
const (
	verdictLost    = "lost"
	verdictForeign = "foreign"
	verdictStatus  = "status"
	verdictStuck   = "stuck"
	verdictDiffers = "differs"
	verdictSilent  = "silent"
	verdictSetup   = "setup"
)

// failure is a fault that a seed has found.
type failure struct{ verdict, text string }

// fail ends the seed. It panics with a failure, which run recovers.
func fail(verdict, format string, args ...any) {
	panic(&failure{verdict, fmt.Sprintf(format, args...)})
}

// site is the real cluster of a seed, and all else that runs beside it. The draws of a seed depend
// only on its earlier draws, never on what the nodes do, so that it always takes the same steps.
type site struct {
	program     string // for commands and new nodes
	versionsDir string
	isBuiltIn   bool // the program is maelraft, not a version of ./set
	rig         *rig.Rig
	random      *rand.Rand
	ledger      ledger

	members      []*node // always n1, n2 and n3
	leftovers    []*node // directories that a move or a replacement has superseded
	all          []*node
	neighbor     []*node  // another cluster of the same name, once a step has needed it
	firstPeers   string   // the members' addresses when the cluster was complete
	nodeFlags    []string // for the next start of each node, after "--"
	backup       string   // the file
	backedUp     int      // the number of acknowledged writes before the backup
	isRolledBack bool     // a member has run from an old copy since the last repair

	clients    sync.RWMutex   // each write of the load holds it for reading
	mayDiffer  atomic.Bool    // a mistake may have made the members' states differ
	agreements atomic.Int64   // comparisons with the verdict "same"
	watched    []*rig.Process // whose logs are searched for differences

	started     time.Time
	steps       []string
	wrongStatus *failure // the first one; the seed goes on, so that it hides no loss
	journal     strings.Builder
	met         map[*exception]bool // the situations that have arisen
	needed      map[*exception]bool // the exceptions without which the seed would have failed
}

func newSite(dir string, random *rand.Rand) *site {
	return &site{
		rig: rig.New(dir), started: time.Now(), random: random,
		met: map[*exception]bool{}, needed: map[*exception]bool{},
	}
}

// run founds the cluster, calls a function, and returns the failures.
func (s *site) run(then func()) (failures []*failure) {
	defer func() {
		cause := recover()
		s.kill(s.all...)
		s.rig.Close()
		if s.wrongStatus != nil {
			failures = append(failures, s.wrongStatus)
		}
		f, isFailure := cause.(*failure)
		if w := s.falseWarning(); w != nil && (f == nil || f.verdict != verdictDiffers) {
			failures = append(failures, w)
		}
		switch {
		case cause == nil:
		case !isFailure:
			panic(cause)
		case s.isRolledBack && (f.verdict == verdictLost || f.verdict == verdictStuck):
			s.needed[rolledBack] = true
		default:
			failures = append(failures, f)
		}
	}()
	s.found()
	then()
	return nil
}

// takeSteps draws and takes the steps of a seed, and repairs the cluster.
func (s *site) takeSteps(count int) {
	for range count {
		s.take(s.draw())
	}
	s.take(step{name: "repair", run: (*site).repair})
}

func (s *site) take(next step) {
	s.begin(next.name)
	next.run(s)
	time.Sleep(exposure)
	s.checkStatus()
}

func (s *site) begin(name string) {
	s.steps = append(s.steps, name)
	fmt.Fprintf(&s.journal, "  %s %s\n", time.Now().UTC().Format("15:04:05.000"), name)
}

func (s *site) note(format string, args ...any) {
	fmt.Fprintf(&s.journal, "    %5.1fs %s\n",
		time.Since(s.started).Seconds(), fmt.Sprintf(format, args...))
}

// must fails the seed if the test's own work with files or processes has failed.
func must(err error) {
	if err != nil {
		fail(verdictSetup, "%v", err)
	}
}

// within reports whether a condition becomes true within a time.
func within(limit time.Duration, condition func() bool) bool {
	for deadline := time.Now().Add(limit); !condition(); time.Sleep(pollInterval) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// require fails the seed unless a condition becomes true.
func require(what string, condition func() bool) {
	if !within(repairTime, condition) {
		fail(verdictStuck, "waited %v for %s", repairTime, what)
	}
}

func (s *site) oneIn(n int) bool { return s.random.IntN(n) == 0 }

func (s *site) pick(nodes []*node) *node { return nodes[s.random.IntN(len(nodes))] }

// some returns between least and all of the nodes, in a random order.
func (s *site) some(least int, nodes []*node) []*node {
	nodes = slices.Clone(nodes)
	s.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes[:least+s.random.IntN(len(nodes)-least+1)]
}

func (s *site) shuffledMembers() []*node { return s.some(len(s.members), s.members) }

func (s *site) oneOrTwoMembers() []*node { return s.shuffledMembers()[:1+s.random.IntN(2)] }

// command runs a command of the program, and returns its output.
func (s *site) command(args ...string) (string, error) {
	return s.rig.Run(append([]string{s.program}, args...)...)
}

// attempt runs a command whose failure is no fault.
func (s *site) attempt(args ...string) {
	out, _ := s.command(args...)
	line, _, _ := strings.Cut(out, "\n")
	s.note("%s: %s", strings.Join(args, " "), line)
}
