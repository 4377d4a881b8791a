// Package needs says which unusual events a run with a finding needs. It plays the schedule again
// with each such event made ordinary, and names those without which the finding is gone.
//
//   - Clocks that drift get the same speed.
//   - A restart, a snapshot, a duplicate, or a message of an earlier term is left out.
//   - A message that arrives after a later one of its sender, or after a new term or role of its
//     receiver, is delivered before that, and so is a reply that arrives after a client's request.
//     If the two messages have then only changed places, the second is left out.
//   - A request at a node other than the latest leader is sent to that leader.
//   - A lost message that is not one of Raft's, such as a forwarded request, is delivered.
//   - Timers whose messages never arrive are left out. The finding must stay if only the clock
//     moves.
//   - A cluster of even size gets a silent node.
//   - An outage or outdated requests in the calm phase are left out.
//
// If none of these is needed, a replay leaves out the drift, the restarts and the elections after
// the first leader's, and delivers every message at once. If the finding stays, the run needs no
// fault, and otherwise an unreliable network.
//
// That proves nothing about other schedules, and an event may only set up or reveal the damage of
// a bug. So the result is about this run, and is no advice.
package needs

import (
	"context"
	"slices"

	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/story"
)

// maxSteps limits the schedules that are examined, because each event costs a whole replay.
const maxSteps = 300

// An Event is something unusual in a run.
type Event struct {
	Text  string // a noun phrase
	Steps []int  // counted from 1
}

// Needs is what a run needs. The zero value says that the trials have shown nothing.
type Needs struct {
	Events []Event
	// Drift reports that one of the Events is the drift of the clocks.
	Drift bool
	// Even reports that the finding is gone in a cluster with one more node, which is silent.
	Even bool
	// NoFault reports that the finding stays without drift or restarts, on a network that delivers
	// every message at once and in order, and under the first leader.
	NoFault bool
}

// IsFaultFree reports whether the run needs no fault, or only a cluster of even size.
func (n Needs) IsFaultFree() bool {
	return n.NoFault || (n.Even && len(n.Events) == 0)
}

// Find examines a schedule that has a finding and skips no action. It returns the zero Needs if ctx
// is canceled, or if the program fails in a trial or does not repeat itself.
func Find(
	ctx context.Context, program virtual.Config, s virtual.Schedule, f virtual.Finding,
) Needs {
	if len(s.Actions) > maxSteps {
		return Needs{}
	}
	program.RealRestarts, program.Stderr = false, nil
	d, err := virtual.New(ctx, program)
	if err != nil {
		return Needs{}
	}
	defer d.Close()
	p := &prover{trials: &trials{driver: d, finding: f}}
	if p.run = p.try(s, p.isSame); p.run == nil || len(p.run.turns) != len(s.Actions) {
		return Needs{}
	}
	p.examine()
	// A program that keeps state across init can lose the finding in any trial.
	if !p.stays(s) || p.err != nil || ctx.Err() != nil {
		return Needs{}
	}
	return p.needs
}

// A prover collects the needs of a run.
type prover struct {
	*trials
	run   *run
	needs Needs
}

func (p *prover) examine() {
	p.examineDrift()
	for _, t := range p.run.turns {
		p.examineTurn(t)
	}
	p.examineLosses()
	p.examineClock()
	p.examineSize()
	p.examineCalm()
	if len(p.needs.Events) == 0 && !p.needs.Even {
		p.examineNetwork()
	}
}

// add records an event. Those with the same text, such as the chunks of a snapshot, become one.
func (p *prover) add(text string, steps ...int) {
	events := &p.needs.Events
	i := slices.IndexFunc(*events, func(e Event) bool { return e.Text == text })
	if i < 0 {
		i, *events = len(*events), append(*events, Event{Text: text})
	}
	all := slices.Concat((*events)[i].Steps, steps)
	slices.Sort(all)
	(*events)[i].Steps = slices.Compact(all)
}

// A run is a schedule that has a finding.
type run struct {
	schedule virtual.Schedule // as it was played
	turns    []story.Turn     // without those of a calm phase
}

// with returns the schedule with other actions.
func (r *run) with(actions []virtual.Action) virtual.Schedule {
	s := r.schedule
	s.Actions = actions
	return s
}

// without returns the schedule without a step.
func (r *run) without(step int) virtual.Schedule {
	return r.with(slices.Delete(slices.Clone(r.schedule.Actions), step-1, step))
}

// moved returns the schedule with a step just before an earlier one.
func (r *run) moved(step, before int) virtual.Schedule {
	a := r.schedule.Actions[step-1]
	a.At = 0
	return r.with(slices.Insert(r.without(step).Actions, before-1, a))
}
