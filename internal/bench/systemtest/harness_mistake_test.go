package systemtest

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
	"maelraft/internal/testkit/short"
)

// mistake is a node, and the advice that it must get. Its last screen is in testdata/screens.
type mistake struct {
	name    string
	source  string // a public question or note that describes the mistake
	options Flags  // those that differ from the defaults
	linked  bool   // the bench runs under the name maelstrom
	page    bool   // the test writes report.html
	// node makes the mistake unless sketch.mended is set. Then it applies the advice and nothing
	// else, or without advice it is correct.
	node func(*sketch)
	// mendedNode, if not nil, takes the place of the mended node.
	mendedNode func(*sketch)
	// raftBug, in place of a node, is a bug of plainRaft.
	raftBug string

	// advice matches that of the first finding. No finding may have other advice, so "" means that
	// the evidence does not decide.
	advice string
	// rule names the function in workloadRules of package diagnosis that gives the advice.
	rule string
	// evidence matches the text and the evidence of the first finding.
	evidence string
	// check, if not nil, makes further checks of the first finding.
	check func(*testing.T, result.Finding)

	// mendedOptions are added for the mended node, if the advice is about the test's options.
	mendedOptions Flags
	// remains matches the name and the text of each finding of the mended node, if it has a second
	// mistake. Otherwise that node must be valid.
	remains string
}

var (
	cutOften    = Flags{Nemesis: "partition", NemesisInterval: 0.5}
	killedOften = Flags{Nemesis: "kill", NemesisInterval: 2, TimeLimit: 30, Rate: 5}
)

// testOptions returns all options of the mistake's test.
func (m mistake) testOptions(t *testing.T, workload string) Request {
	o := toyOptions(t, 2)
	if m.linked {
		o = maelstromOptions(t, "-w echo").With(Flags{TimeLimit: o.TimeLimit, Seed: o.Seed})
		o.Nodes, o.Added.Program = o.Nodes[:3], shell.Program{Name: "./maelstrom", Linked: true}
	}
	o.Added.SkipsPage = !m.page
	o.Bin = otherProgram(t) // maelraft's own node gets other advice
	o = o.With(Flags{Workload: workload, Rate: 50, Latency: 10}).With(m.options)
	if !m.linked && o.Workload != options.LinKV { // there the default would start a further node
		o.WatchLeader = options.WatchAuto
	}
	return o
}

// launcher starts the nodes of one test.
func (m mistake) launcher() process.Launcher {
	if m.node == nil {
		return paced(launchPlainRaft(m.raftBug, plainTimeout, 1))
	}
	var disks sync.Map
	return launchSketch(func(n *sketch) {
		disk, _ := disks.LoadOrStore(n.id, map[string]any{})
		n.disk, n.hasDirectory = disk.(map[string]any), m.options.DataFlag != ""
		n.stdout = pace(n.stdout, n.id)
		m.node(n)
	})
}

// run tests the node, and returns the result and the output to a pipe.
func (m mistake) run(t *testing.T, workload string, prepare ...func(*machine)) (Result, string) {
	t.Helper()
	prepare = slices.Insert(prepare, 0, using(m.launcher()))
	r, text, _ := run(t, m.name, m.testOptions(t, workload), prepare...) // r describes any error
	return r, text
}

// mended returns the test of the mended node.
func (m mistake) mended() mistake {
	node := m.node
	if m.mendedNode != nil {
		node = m.mendedNode
	}
	if m.raftBug = ""; node != nil {
		m.node = func(n *sketch) { n.mended = true; node(n) }
	}
	m.options = m.options.With(m.mendedOptions)
	return m
}

// testAdvice tests each mistake. A short run checks only the first finding. The slow tests also
// check the screen, the advice by Maelstrom's rules, and the mended node.
func testAdvice(t *testing.T, workload string, all []mistake) {
	if short.SkipsSlow() {
		t.Parallel() // a screen needs the process's working directory
	}
	checkScreenFiles(t, all)
	for _, m := range all {
		golden := screenFile(t, m)
		t.Run(m.name, func(t *testing.T) {
			if short.SkipsSlow() {
				t.Parallel()
				r, _ := m.run(t, workload)
				m.checkAdvice(t, r)
				return
			}
			var r Result
			t.Run("screen", func(t *testing.T) {
				r = m.checkScreen(t, workload, golden)
				m.checkAdvice(t, r)
			})
			t.Parallel()
			t.Run("quirks", func(t *testing.T) { m.checkWithQuirks(t, workload) })
			t.Run("mended",
				func(t *testing.T) { m.checkMended(t, workload, summary.FirstFinding(r.Result)) })
		})
	}
}

func (m mistake) checkAdvice(t *testing.T, r Result) {
	if r.Verdict == checker.Valid {
		t.Fatal("the mistake has no effect")
	}
	first := summary.FirstFinding(r.Result)
	seen := strings.Join(slices.Concat([]string{first.Text}, first.Evidence.Strings()), "\n")
	if !matches(m.advice, first.Advice) || !matches(m.evidence, seen) {
		t.Errorf("want %q and %q, got:\n%s\n%s", m.evidence, m.advice, seen, first.Advice)
	}
	if m.rule != "" && matches(m.advice, "") {
		t.Errorf("the rule %s need not give any advice to match %q", m.rule, m.advice)
	}
	for _, f := range r.Findings {
		if m.isMisled(f) {
			t.Errorf("%s has advice for another mistake: %s", f.Name, f.Advice)
		}
	}
	if m.check != nil {
		m.check(t, first)
	}
}

// isMisled reports whether a finding has advice for another mistake.
func (m mistake) isMisled(f result.Finding) bool {
	return f.Advice != "" && (m.advice == "" || !matches(m.advice, f.Advice))
}

// checkWithQuirks lets Maelstrom's rules overlook the mistake, but not lead to another.
func (m mistake) checkWithQuirks(t *testing.T, workload string) {
	if m.linked || m.options.MaelstromQuirks {
		return
	}
	m.options.MaelstromQuirks = true
	if r, _ := m.run(t, workload); m.isMisled(summary.FirstFinding(r.Result)) {
		t.Errorf("with quirks, the advice is for another mistake: %s",
			summary.FirstFinding(r.Result).Advice)
	}
}

// checkMended checks that the mended node has lost the first finding, and has no new one.
func (m mistake) checkMended(t *testing.T, workload string, first result.Finding) {
	mayRemain := func(f result.Finding) bool {
		return m.remains != "" && matches(m.remains, f.Summary())
	}
	if mayRemain(first) {
		t.Errorf("remains matches the finding that must be mended: %s", first.Summary())
	}
	r, _ := m.mended().run(t, workload)
	if want := m.remains == ""; (r.Verdict == checker.Valid) != want || r.Verdict == "" {
		t.Errorf("the mended node is %s: %q", r.Verdict, r.Reasons)
	}
	for _, f := range r.Findings {
		if r.Verdict != checker.Valid && !mayRemain(f) {
			t.Errorf("the mended node has the finding %s", f.Summary())
		}
	}
}

// lacks returns a check that the advice does not match a pattern.
func lacks(pattern string) func(*testing.T, result.Finding) {
	return func(t *testing.T, f result.Finding) {
		if matches(pattern, f.Advice) {
			t.Errorf("%q does not apply to this node: %s", pattern, f.Advice)
		}
	}
}

func matches(pattern, text string) bool { return regexp.MustCompile(pattern).MatchString(text) }
