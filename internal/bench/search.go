package bench

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/replay"
	"maelraft/internal/bench/virtual/search"
)

// SearchCommand is the command line of maelraft search.
type SearchCommand struct {
	Bin        string        `help:"Node program to test. Without it, the built-in node is tested, with data directories." placeholder:"PATH"`
	DataFlag   string        `help:"Give each node a data directory through this flag, for example --data-flag=--data-dir. Without it, no node of --bin is restarted." placeholder:"FLAG"`
	Seed       uint64        `help:"Seed for the schedules. The seed is printed and stored. Default: a random one, as with 0." default:"0"`
	Clusters   int           `help:"Number of clusters to play, unless one breaks a rule. Default: 2000." default:"0" placeholder:"N"`
	RaftNames  string        `help:"What the nodes' own names for Raft's types and fields mean, for example ballot=request_vote,epoch=term. The bench prints a draft if it cannot read a message (docs/course/scenarios.md)." placeholder:"MAP"`
	ClockDrift string        `help:"Make some nodes' clocks run this much faster than the others, for example 30%, to test a lease. At 100% they run twice as fast. The schedule stores the speeds. Default: no drift." placeholder:"PERCENT"`
	Output     virtualOutput `embed:""`
	NodeArgs   []string      `help:"Arguments for the nodes, after --. Nodes run in another directory, so use absolute paths." arg:"" optional:"" name:"node-args"`
}

// Help returns the details in the help of search. kong calls it.
func (SearchCommand) Help() string {
	return fmt.Sprintf("A search plays %d clusters, each of them one short trial. A few more "+
		"follow if the nodes repeat forwarded requests. The program must support virtual time, "+
		"as the starters of 'maelraft new' do (docs/course/virtual-time.md). For example:\n\n"+
		"  maelraft search --bin mine/node.py --data-flag=--data-dir", search.DefaultClusters)
}

// Run searches, and stores what it finds. kong calls it.
func (c SearchCommand) Run() error { return c.Output.run(c.search) }

func (c SearchCommand) search(ctx context.Context, out *terminal.Printer, s *virtualSummary) error {
	program, err := c.Output.program(c.Bin, c.DataFlag, c.RaftNames, c.NodeArgs)
	if err != nil {
		return err
	}
	if c.Clusters < 0 {
		option := fmt.Sprint("--clusters ", c.Clusters)
		return &options.Error{Option: option, Why: "it must not be negative"}
	}
	if s.ClockDrift, err = parseClockDrift(c.ClockDrift); err != nil {
		return err
	}
	c.Clusters = cmp.Or(c.Clusters, search.DefaultClusters)
	s.Seed = cmp.Or(c.Seed, options.DrawSeed())
	progress := newSearchProgress(os.Stderr, c.Output.Quiet)
	config := search.Config{
		Program: program, Seed: s.Seed, Clusters: c.Clusters, Retries: true,
		Drift: s.ClockDrift, Progress: progress.show,
	}
	out.Say("Searching %s of %s in virtual time, with %s",
		printable.Count(c.Clusters, "cluster", "clusters"), describeProgram(program),
		replay.DescribeSearch(config))
	outcome, err := search.Run(ctx, config)
	progress.line.Erase(os.Stderr)
	s.Clusters, s.Actions, s.Served = outcome.Clusters, outcome.Actions, outcome.Served
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	f := outcome.Finding
	if f == nil {
		coverage := outcome.Coverage(config)
		s.Coverage, s.Unserved = &coverage, outcome.Unserved
		s.Clusters -= outcome.RetryClusters // a grader may compare the count with --clusters
		sayCoverage(out, outcome, coverage, config.Drift)
		s.Reasons = outcome.Inconclusive
		if outcome.Valid() {
			s.Verdict = checker.Valid
		}
		return nil
	}
	r, err := replay.PlayFinding(ctx, config, f)
	if err != nil {
		return err
	}
	out.Say("%s", describeShrinking(f))
	s.tell(out, r)
	s.Finding.Cluster, s.Finding.ActionsBefore = f.Cluster, f.Unshrunk
	s.SecondsToFind = progress.played.Seconds()
	s.conclude(out, r, nil, c.Output.Store, replay.Origin(config, f))
	return nil
}

// parseClockDrift returns the percentage of --clock-drift. It requires the percent sign, because a
// plain 2 could also be a factor or a time.
func parseClockDrift(text string) (int, error) {
	if text == "" {
		return 0, nil
	}
	number, hasSign := strings.CutSuffix(text, "%")
	percent, err := strconv.Atoi(strings.TrimSpace(number))
	if hasSign && err == nil && percent >= 0 && percent <= virtual.MaxDrift {
		return percent, nil
	}
	why := fmt.Sprintf("it must be a whole percentage from 0%% to %d%%, such as 30%%: how much "+
		"faster some clocks run than the others", virtual.MaxDrift)
	return 0, &options.Error{Option: "--clock-drift " + text, Why: why}
}

// describeShrinking returns the line before the story of a finding.
func describeShrinking(f *search.Finding) string {
	what, how := "broke a rule", "Shrunk"
	if virtual.IsStall(f.Schedule.Rule) {
		what = "stalled"
	}
	if f.Interrupted {
		how = "Shrunk until the interruption"
	}
	if len(f.Schedule.Actions) == 0 {
		return fmt.Sprintf("Cluster %d %s, and needs no earlier action for that:", f.Cluster, what)
	}
	return fmt.Sprintf("Cluster %d %s after %d actions. %s, it takes %d:",
		f.Cluster, what, f.Unshrunk, how, len(f.Schedule.Actions))
}

// The time between two lines of progress.
const (
	terminalPeriod = 200 * time.Millisecond
	logPeriod      = 10 * time.Second
)

// searchProgress shows the progress of a search: as a status line on a terminal, and otherwise as
// a line now and then.
type searchProgress struct {
	w            io.Writer
	terminal     bool
	line         printable.StatusLine
	begun, shown time.Time
	played       time.Duration // until the latest cluster had been checked
}

func newSearchProgress(w io.Writer, quiet bool) *searchProgress {
	if quiet {
		w = io.Discard
	}
	now := time.Now()
	return &searchProgress{w: w, terminal: printable.IsTerminal(w), begun: now, shown: now}
}

func (p *searchProgress) show(now search.Progress) {
	elapsed := time.Since(p.begun)
	text := fmt.Sprintf("[%d/%d] %v elapsed", now.Played, now.Clusters, elapsed.Round(time.Second))
	if now.Shrinking {
		text += fmt.Sprintf(", shrinking a finding: %d actions", now.Actions)
	} else {
		p.played = elapsed
	}
	switch waited := time.Since(p.shown); {
	case p.terminal && waited >= terminalPeriod:
		p.line.Show(p.w, text)
	case waited >= logPeriod:
		_, _ = fmt.Fprintln(p.w, text) // there is nowhere to report an error
	default:
		return
	}
	p.shown = time.Now()
}
