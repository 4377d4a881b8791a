package replay

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/diagnosis"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/needs"
	"maelraft/internal/bench/virtual/search"
)

// ScheduleFile is the name of the schedule in the directory of a run in virtual time.
const ScheduleFile = "schedule.json"

// maxVirtualLog limits the stderr that is kept of each node in virtual time, in bytes.
const maxVirtualLog = 16 << 20

// Run is a schedule that has been played with real restarts, and checked.
type Run struct {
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
) (*Run, error) {
	r := &Run{program: program, schedule: s, logs: map[string]*bytes.Buffer{}}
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

// Play plays a stored schedule on debugged, which is program or that program under a debugger.
// The trials that find out what a finding needs run on program.
func Play(ctx context.Context, program, debugged virtual.Config, s virtual.Schedule) (*Run, error) {
	r, err := playSchedule(ctx, debugged, s)
	if err == nil {
		r.findNeeds(ctx, program)
	}
	return r, err
}

// PlayFinding plays the schedule of a finding, to get its story, its logs and its needs. A
// cancellation loses only the needs.
func PlayFinding(
	ctx context.Context, config search.Config, f *search.Finding,
) (*Run, error) {
	r, err := playSchedule(context.WithoutCancel(ctx), config.Program, f.Schedule.Sealed())
	if err != nil {
		return nil, err
	}
	if r.finding() == nil || r.finding().Rule != f.Schedule.Rule {
		return nil, fmt.Errorf("the program is not deterministic: cluster %d broke the rule %s, "+
			"and the same inputs do not break it again", f.Cluster, f.Schedule.Rule)
	}
	r.findNeeds(ctx, config.Program)
	return r, nil
}

// Origin says where the schedule of a finding comes from.
func Origin(config search.Config, f *search.Finding) string {
	return fmt.Sprintf("cluster %d of a search with %s, shrunk from %d actions",
		f.Cluster, DescribeSearch(config), f.Unshrunk)
}

// DescribeSearch names the settings that determine the clusters of a search.
func DescribeSearch(config search.Config) string {
	text := fmt.Sprint("seed ", config.Seed)
	if config.Drift > 0 {
		text += " and " + driftFlag(config.Drift)
	}
	return text
}

// Summary says what has happened in a run.
type Summary struct {
	Finding                  *virtual.Finding // nil if there is none
	Needs                    string           // the events without which the finding is lost
	Story                    []string         // a sentence for each action
	Actions, Skipped, Served int
	Crashed                  bool
	Drift                    map[string]int // of each fast clock, in percent
}

// Summary summarizes the run.
func (r *Run) Summary() Summary {
	return Summary{
		Finding: r.finding(), Needs: r.needs.String(), Story: r.story, Actions: len(r.played),
		Skipped: r.cluster.Skipped(), Served: r.checked.Served, Crashed: r.cluster.Crashed(),
		Drift: r.schedule.Drift.Percent,
	}
}

// findNeeds finds out what the finding needs, if there is one. The trials run without a debugger,
// so the caller names the program.
func (r *Run) findNeeds(ctx context.Context, program virtual.Config) {
	if f := r.finding(); f != nil {
		r.needs = needs.Find(ctx, program, r.cluster.Schedule(), *f)
	}
}

// finding returns the violation of the schedule's own rule, or else the first one, or nil.
func (r *Run) finding() *virtual.Finding {
	return cmp.Or(r.checked.FirstOf(r.schedule.Rule), r.checked.First())
}

// Judge returns the result of the run. A postponed rule does not count, and each reason in
// inconclusive makes the verdict unknown.
func (r *Run) Judge(seed uint64, postponed, inconclusive []string) store.Result {
	result := result.Result{Workload: options.LinKV, Seed: seed, Figures: r.facts().Measure()}
	played := judge.Played{
		History: r.cluster.History(), Result: r.checked,
		Postponed: postponed, Inconclusive: inconclusive,
	}
	judge.Decide(&result, played.Evidence(), r.checked.Checked)
	diagnosis.Explain(&result, r.evidence())
	r.describeOwn(result.Findings)
	r.adviseOnRetries(result.Findings)
	r.adviseOnDrift(result.Findings)
	return store.Result{Result: result}
}

// describeOwn completes the findings that only virtual time has, which bring their own advice.
func (r *Run) describeOwn(findings []result.Finding) {
	for _, own := range r.checked.Findings {
		about, isOwn := judge.VirtualSubject(own)
		for i := range findings {
			if f := &findings[i]; isOwn && f.Subject.Is(about) {
				f.Name = own.Rule
				f.Evidence = evidence.Remarks(own.Proof...)
				f.Advice = own.Advice
			}
		}
	}
}

// evidence returns what the diagnosis gets to see.
func (r *Run) evidence() diagnosis.Run {
	v := &diagnosis.Virtual{Journal: r.cluster.Journal()}
	if r.needs.IsFaultFree() {
		v.FaultFree = r.finding().Rule
	}
	return diagnosis.Run{History: r.cluster.History(), Virtual: v}
}

// Advice returns the advice of a result for the finding that ends the story, or "".
func (r *Run) Advice(result store.Result) string {
	told := r.finding()
	for _, f := range result.Findings {
		if told != nil && f.Subject.Name == told.Rule {
			return f.Advice
		}
	}
	return ""
}

func (r *Run) facts() *figures.Facts {
	f := &figures.Facts{
		Nodes: r.cluster.Nodes(), Ops: r.cluster.History().Ops, Late: &clock.Lateness{},
		End: actionTime(len(r.cluster.Actions())), Phases: []faults.Phase{{}},
	}
	for i, a := range r.cluster.Actions() {
		if a.Do == virtual.Restart { // it takes no time, but the player must see the node go down
			kill := killPhase(len(f.Phases), timeBefore(i), []string{a.Node})
			f.Phases = append(f.Phases, kill, faults.Phase{At: actionTime(i), Ends: true})
		}
	}
	if calm := r.schedule.Calm; calm != nil && len(calm.Running) < len(f.Nodes) {
		kill := killPhase(len(f.Phases), timeBefore(len(r.played)), calm.Down(f.Nodes))
		f.Phases = append(f.Phases, kill)
	}
	f.Conclude()
	return f
}

// actionTime returns the time on the page of the action with an index.
func actionTime(i int) time.Duration { return time.Duration(i+1) * virtual.Tick }

// timeBefore returns the time between an action and the previous one, at which nodes go down.
func timeBefore(i int) time.Duration { return actionTime(i) - virtual.Tick/2 }

// killPhase returns a phase whose only fault is a kill of some nodes.
func killPhase(id int, at time.Duration, nodes []string) faults.Phase {
	return faults.Phase{
		At: at, Kind: faults.Kill, Nodes: nodes, Down: nodes,
		Active: []faults.Active{{ID: id, Name: faults.Kill, Nodes: nodes}},
	}
}

// Store writes the run into a new directory under root, and completes its result. origin says
// where the schedule comes from. It warns on stderr of whatever it cannot write, and returns
// an error if the run cannot be played again.
func (r *Run) Store(root string, judged *store.Result, origin string) error {
	dir, err := store.Create(root, options.LinKV)
	if err == nil {
		err = os.WriteFile(dir.File(ScheduleFile), r.schedule.Encode(), 0o644)
	} else {
		dir = &store.Dir{}
	}
	defer dir.Warn(terminal.NewPrinter(os.Stderr, false))
	if err != nil {
		dir.Record("the run", err)
		return err
	}
	judged.Store, judged.Options = dir.Path, options.Default().With(options.Flags{
		Bin: r.program.Bin, NodeArgs: r.program.Args, DataFlag: r.program.DataFlag, Store: root,
		NodeCount: r.schedule.Nodes, Raft: true, RaftNames: r.program.Names.String(),
		Seed: judged.Seed,
	})
	judged.Command = Command("maelraft replay "+shell.Path(dir.Path), r.program)
	var history bytes.Buffer
	dir.Record(store.HistoryFile, r.cluster.WriteHistory(&history))
	dir.Record(store.LogsDir, os.Mkdir(dir.File(store.LogsDir), 0o755))
	files := map[string][]byte{
		network.MessagesFile: r.cluster.Journal(), store.HistoryFile: history.Bytes(),
	}
	for node, log := range r.logs {
		files[filepath.Join(store.LogsDir, node+".log")] = log.Bytes()
	}
	for name, text := range files {
		dir.Write(name, text)
	}
	page := result.Story{
		Facts: r.facts(), Result: judged.Result, Command: judged.Command,
		Challenge: judged.Challenge, Virtual: true, Captions: r.captions(),
		Needs: r.needs.String(),
		Conditions: []string{
			"schedule " + printable.Line(origin),
			fmt.Sprintf("time     virtual; this page shows an action every %v, "+
				"whatever the nodes' clock says", virtual.Tick),
		},
	}
	if actions := r.cluster.Actions(); r.cluster.Crashed() {
		last := len(actions) - 1
		page.Crash = &result.Crash{Node: actions[last].Node, At: actionTime(last)}
	}
	if clocks := r.clocks(); clocks != "" {
		page.Conditions = append(page.Conditions, "drift    "+clocks)
	}
	dir.WriteResult(&page, &judged.Result, judged)
	return nil
}

// Command returns a command line that runs a command of maelraft on the program. It names
// maelraft as the user has, because the built-in node of another build may differ.
func Command(command string, program virtual.Config) string {
	words, usualFlag := []string{command}, virtual.DefaultDataFlag
	// Without --bin, nodes get directories.
	if !shell.IsSelf(program.Bin) || program.DataFlag == "" {
		words, usualFlag = append(words, shell.Flag("--bin", program.Bin)), ""
	}
	if program.DataFlag != usualFlag {
		words = append(words, shell.Flag("--data-flag", program.DataFlag))
	}
	if names := program.Names.String(); names != "" {
		words = append(words, shell.Flag(raftmsg.NamesFlag, names))
	}
	return shell.ProgramOf(os.Args[0]).Pasteable(shell.Join(words, program.Args))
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
