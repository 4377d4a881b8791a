package workbench

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/internal/diagnosis"
	"maelraft/maelstrom/workbench/internal/needs"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/internal/stderr"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/internal/virtual"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/report"
)

// scheduleFile is the name of the schedule in the directory of a run in virtual time.
const scheduleFile = "schedule.json"

// maxVirtualLog limits the stderr that is kept of each node in virtual time, in bytes.
const maxVirtualLog = 16 << 20

// virtualRun is a schedule that has been played with real restarts, and checked.
type virtualRun struct {
	program  virtual.Config
	schedule virtual.Schedule
	cluster  *virtual.Cluster
	checked  virtual.Result
	played   []virtual.Action // without those of a calm phase
	story    []string         // a sentence for each of them, and one for the calm phase
	needs    needs.Needs      // of its finding; see findNeeds
	logs     map[string]*bytes.Buffer
}

// playSchedule plays a schedule on new processes. program.Stderr, if set, gets a copy of the logs.
func playSchedule(
	ctx context.Context, program virtual.Config, s virtual.Schedule,
) (*virtualRun, error) {
	r := &virtualRun{program: program, schedule: s, logs: map[string]*bytes.Buffer{}}
	program.RealRestarts = true
	program.Stderr = func(node string) io.Writer {
		r.logs[node] = &bytes.Buffer{}
		log := &stderr.Log{To: r.logs[node], Limit: maxVirtualLog}
		if r.program.Stderr != nil {
			return io.MultiWriter(log, r.program.Stderr(node))
		}
		return log
	}
	driver, err := virtual.New(ctx, program)
	if err != nil {
		return nil, err
	}
	defer driver.Close()
	if r.cluster, err = driver.Play(s, virtual.Loose); err != nil {
		return nil, err
	}
	r.checked = r.cluster.Check()
	r.played = r.cluster.Schedule().Actions
	r.story = r.tell(len(r.played))
	if s.Calm != nil {
		r.story = append(r.story, r.cluster.DescribeCalm())
	}
	return r, nil
}

// findNeeds finds out what the finding needs, if there is one. The trials run without a debugger,
// so the caller names the program.
func (r *virtualRun) findNeeds(ctx context.Context, program virtual.Config) {
	if f := r.finding(); f != nil {
		r.needs = needs.Find(ctx, program, r.cluster.Schedule(), *f)
	}
}

// finding returns the violation of the schedule's own rule, or else the first one, or nil.
func (r *virtualRun) finding() *virtual.Finding {
	return cmp.Or(r.checked.FirstOf(r.schedule.Rule), r.checked.First())
}

// stall returns the finding if it is a stall, and otherwise nil.
func (r *virtualRun) stall() *virtual.Finding {
	if f := r.finding(); f != nil && virtual.IsStall(f.Rule) {
		return f
	}
	return nil
}

// result judges the run. A postponed rule does not count, and each reason in inconclusive makes the
// verdict unknown.
func (r *virtualRun) result(seed uint64, postponed, inconclusive []string) Result {
	j := judgment{checked: r.checked.Checked}
	raft := r.checked.Raft
	raft.Counts = true
	if len(raft.Findings) > 0 {
		j.addRaft(raft, postponed)
	}
	if j.checked.Strict.Verdict == checker.Invalid {
		j.addChecked(r.cluster.History())
	}
	for _, f := range r.checked.Findings {
		if f.Rule == virtual.RuleCrash {
			j.record(report.Cause{
				Text:     strings.Join(append([]string{f.Text}, f.Proof...), "\n"),
				Official: checker.Invalid, Strict: checker.Invalid, Crash: true,
				Subject: subject.Of(subject.Failure, ""),
			})
		} else if about, ok := virtualSubject(f); ok {
			j.add(about, checker.Invalid, f.Text)
		}
	}
	for _, why := range inconclusive {
		j.add(testRule("inconclusive"), checker.Unknown, why)
	}
	o := with(DefaultOptions(), Options{
		Bin: r.program.Bin, NodeArgs: r.program.Args, DataFlag: r.program.DataFlag,
		NodeCount: r.schedule.Nodes, Raft: true, RaftNames: r.program.Names.String(), Seed: seed,
	})
	result := Result{Options: o, Result: report.Result{
		Workload: linKV, Seed: seed, Checked: j.checked, Raft: &raft.Raft,
		Figures: r.facts().Measure(),
	}}
	result.Conclude(j.causes)
	diagnosis.Explain(&result.Result, r.evidence())
	r.adviseOnRetries(result.Findings)
	for _, own := range r.checked.Findings {
		about, ok := virtualSubject(own)
		for i := range result.Findings {
			if f := &result.Findings[i]; ok && f.Subject.Is(about) {
				f.Name, f.Evidence, f.Advice = own.Rule, own.Proof, own.Advice
			}
		}
	}
	return result
}

// virtualSubject returns the subject of a finding that only virtual time has, and that brings its
// own advice.
func virtualSubject(f virtual.Finding) (subject.Subject, bool) {
	if virtual.IsStall(f.Rule) {
		return subject.Of(subject.Stall, f.Rule), true
	}
	return subject.Of(subject.Raft, f.Rule), f.Rule == virtual.RuleReactions
}

// evidence returns what the diagnosis gets to see.
func (r *virtualRun) evidence() diagnosis.Run {
	v := &diagnosis.Virtual{Journal: r.cluster.Journal()}
	if r.needs.IsFaultFree() {
		v.FaultFree = r.finding().Rule
	}
	return diagnosis.Run{History: r.cluster.History(), Virtual: v}
}

// advice returns the advice of a result for the finding that ends the story, or "".
func (r *virtualRun) advice(result Result) string {
	told := r.finding()
	for _, f := range result.Findings {
		if told != nil && f.Subject.Name == told.Rule {
			return f.Advice
		}
	}
	return ""
}

func (r *virtualRun) facts() *figures.Facts {
	f := &figures.Facts{
		Nodes: r.cluster.Nodes(), Ops: r.cluster.History().Ops, Late: &clock.Lateness{},
		End: time.Duration(len(r.cluster.Actions())+1) * virtual.Tick, Phases: []faults.Phase{{}},
	}
	for i, a := range r.cluster.Actions() {
		if a.Do == virtual.Restart { // it takes no time, but the player must see the node go down
			at, node := time.Duration(i+1)*virtual.Tick, []string{a.Node}
			f.Phases = append(f.Phases,
				faults.Phase{At: at - virtual.Tick/2, Kind: faults.Kill, Nodes: node, Down: node},
				faults.Phase{At: at, Ends: true})
		}
	}
	if calm := r.schedule.Calm; calm != nil && len(calm.Running) < len(f.Nodes) {
		at, down := time.Duration(len(r.played))*virtual.Tick+virtual.Tick/2, calm.Down(f.Nodes)
		f.Phases = append(f.Phases, faults.Phase{At: at, Kind: faults.Kill, Nodes: down, Down: down})
	}
	f.Conclude()
	return f
}

// store writes the run into a new directory under root, and sets the Store and the command of its
// result. origin says where the schedule comes from. It warns on stderr of whatever it cannot
// write, and returns an error if the run cannot be played again.
func (r *virtualRun) store(root string, result *Result, origin string) error {
	unstored := &storeErrors{}
	defer unstored.warn(report.NewPrinter(os.Stderr, false))
	dir, err := newStore(root, linKV, storeTime, unstored)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, scheduleFile), r.schedule.Encode(), 0o644)
	}
	if err != nil {
		unstored.add("the run", err)
		return err
	}
	result.Options.Store, result.Store = root, dir
	result.command = programCommand("maelraft replay "+pathArgument(dir), r.program)
	var history bytes.Buffer
	unstored.add(historyFile, r.cluster.WriteHistory(&history))
	unstored.add(logsDir, os.Mkdir(filepath.Join(dir, logsDir), 0o755))
	files := map[string][]byte{
		network.MessagesFile: r.cluster.Journal(), historyFile: history.Bytes(),
	}
	for node, log := range r.logs {
		files[filepath.Join(logsDir, node+".log")] = log.Bytes()
	}
	for name, text := range files {
		unstored.add(name, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	page := report.Story{
		Facts: r.facts(), Result: result.Result, Command: result.command,
		Challenge: result.Challenge, Virtual: true, Captions: r.captions(),
		Needs: r.needs.String(),
		Conditions: []string{
			"schedule " + printable.Line(origin),
			fmt.Sprintf("time     virtual; this page shows an action every %v, "+
				"whatever the nodes' clock says", virtual.Tick),
		},
	}
	storeResult(result, page, unstored)
	return nil
}

// programCommand returns a command line that runs a command of maelraft on the program. It names
// maelraft as the user has, because the built-in node of another build may differ.
func programCommand(command string, program virtual.Config) string {
	words, usualFlag := []string{command}, virtual.DefaultDataFlag
	if !isSelf(program.Bin) || program.DataFlag == "" { // without --bin, nodes get directories
		words, usualFlag = append(words, flagText("--bin", program.Bin)), ""
	}
	if program.DataFlag != usualFlag {
		words = append(words, flagText("--data-flag", program.DataFlag))
	}
	if names := program.Names.String(); names != "" {
		words = append(words, flagText(raftmsg.NamesFlag, names))
	}
	return caller{program: programName(os.Args[0])}.pasteable(joinCommand(words, program.Args))
}

// countActions returns how many of the actions are of the given kinds.
func countActions(actions []virtual.Action, kinds ...virtual.Kind) (n int) {
	for _, a := range actions {
		if slices.Contains(kinds, a.Do) {
			n++
		}
	}
	return n
}
