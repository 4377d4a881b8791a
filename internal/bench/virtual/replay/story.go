package replay

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/story"
)

// This file puts a run in virtual time into words, for the terminal and for the player.

// tell returns a sentence for each of the first n actions of the cluster.
func (r *Run) tell(n int) []string {
	return story.Tell(story.Of(r.cluster, n))
}

// ending returns the lines that follow the story of a finding.
func (r *Run) ending(f *virtual.Finding) []string {
	if f.Rule == virtual.RuleCrash {
		return append([]string{"Crash: " + f.Text}, f.Proof...)
	}
	if virtual.IsStall(f.Rule) {
		return append([]string{fmt.Sprintf("Stalled: %s. %s", f.Rule, f.Text)}, f.Proof...)
	}
	broken := func(statement string) []string {
		return []string{fmt.Sprintf("Broken: %s (%s). %s", f.Rule, f.Section, statement), f.Text}
	}
	if f.Rule == virtual.RuleReactions {
		return broken(virtual.ReactionsStatement)
	}
	for _, rule := range r.checked.Raft.Rules {
		if rule.Name == f.Rule {
			return broken(rule.Statement)
		}
	}
	title := fmt.Sprintf("Broken: %s. %s", f.Rule, f.Text)
	legend := fmt.Sprintf("(These times are not the nodes' clock: each step takes %g s.)",
		virtual.Tick.Seconds())
	return slices.Concat([]string{title}, f.Proof, []string{legend})
}

// Steps returns the size of the cluster, its clocks if they drift, and the numbered story.
func (r *Run) Steps() []string {
	size := "In a cluster of " + printable.Count(r.schedule.Nodes, "node", "nodes")
	if clocks := r.clocks(); clocks != "" {
		size += ", where " + clocks
	}
	calm := r.story[len(r.played):]
	return append([]string{size + ":"}, story.Lines(story.Of(r.cluster, len(r.played)), calm...)...)
}

// Outcome returns the lines after the steps: the broken rule if there is one, and what it needs.
// A brief outcome omits the stack trace of a crash, which would push the steps off the screen.
func (r *Run) Outcome(brief bool) []string {
	f := r.finding()
	if f == nil {
		return nil
	}
	lines := r.ending(f)
	if brief && f.Rule == virtual.RuleCrash {
		lines = slices.Concat(lines[:1], stderr.Summary(f.Quoted).Strings())
	}
	for i := range lines[1:] {
		lines[1+i] = "  " + lines[1+i]
	}
	if line := r.needs.String(); line != "" {
		lines = append(lines, line)
	}
	return lines
}

// UnseenSnapshot returns a line for a shrunk run of a Raft that compacts its log, if only its many
// requests point to a snapshot. No message announces that a node has taken one.
func (r *Run) UnseenSnapshot() []string {
	const many = 8 // a threshold of 10 entries, less some no-ops
	requests := countActions(r.played, virtual.Read, virtual.Write, virtual.CAS)
	isSnapshot := func(m *virtual.Message) bool { return m.Raft.Kind == raftmsg.InstallSnapshot }
	if requests < many || slices.ContainsFunc(r.cluster.Messages(), isSnapshot) {
		return nil
	}
	return []string{fmt.Sprintf("No node sends a snapshot, but the run needs all %d requests, so "+
		"a node has probably taken one.", requests)}
}

// calmCaptions is how many actions at each end of a calm phase the player tells. The first ones
// show how a stall begins, and the last ones what the nodes repeat.
const calmCaptions = 10

// captionTime returns when the player shows the action with an index. A restart shows while its
// node is down, unless the node then crashes.
func (r *Run) captionTime(i int) time.Duration {
	actions := r.cluster.Actions()
	crashes := r.cluster.Crashed() && i == len(actions)-1
	if actions[i].Do == virtual.Restart && !crashes {
		return timeBefore(i)
	}
	return actionTime(i)
}

// captions returns the story for the player.
func (r *Run) captions() (all []result.Caption) {
	count, calmFrom := len(r.cluster.Actions()), len(r.played)
	sentences := r.tell(count)
	if untold := count - calmFrom - 2*calmCaptions; untold > 0 {
		resumed := &sentences[count-calmCaptions]
		*resumed = printable.Count(untold, "action", "actions") + " later, " + *resumed
	}
	for i := range count + 1 {
		if i == calmFrom && r.schedule.Calm != nil {
			all = append(all, result.Caption{At: timeBefore(i), Text: r.story[i]})
		}
		isUntold := i >= calmFrom+calmCaptions && i < count-calmCaptions
		if i < count && !isUntold {
			all = append(all, result.Caption{At: r.captionTime(i), Text: sentences[i]})
		}
	}
	if clocks := r.clocks(); clocks != "" && len(all) > 0 {
		all[0].Text = "In this run, " + clocks + ". " + all[0].Text
	}
	if f := r.finding(); f != nil && len(all) > 0 {
		all[len(all)-1].Text += strings.TrimRight(" "+r.ending(f)[0]+" "+r.needs.String(), " ")
	}
	return all
}
