package needs

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/story"
)

// This file has the events that are no single step: what does not arrive, time, and the cluster.

// examineLosses leaves out Raft's own messages. Shrinking has removed most of their deliveries, so
// the loss of one seldom points to the bug.
func (p *prover) examineLosses() {
	for _, t := range p.run.turns {
		for _, lost := range t.Out {
			if lost.Delivered() || lost.MayRepeat() {
				continue
			}
			isLost := func(m *virtual.Message) bool { return m.Name == lost.Name }
			if p.isClean(p.relayed(p.run.schedule, relay{delivers: isLost})) {
				p.add(fmt.Sprintf("the loss of %s to %s", describe(lost), lost.Dest), t.Step)
			}
		}
	}
}

// examineClock looks for timers whose messages no node gets. They only let time pass if the finding
// is gone without them, but stays when the clock moves without them.
func (p *prover) examineClock() {
	var untimed, timed []virtual.Action
	var steps []int
	var passed, before int64
	for _, t := range p.run.turns {
		isHeard := slices.ContainsFunc(t.Out, (*virtual.Message).Delivered)
		if t.Do == virtual.Wake && t.After == t.Before && !isHeard {
			steps, passed = append(steps, t.Step), passed+t.Now-before
		} else {
			untimed, timed = append(untimed, t.Action), append(timed, t.Action)
			timed[len(timed)-1].At = t.Now
		}
		before = t.Now
	}
	if passed >= 1000 && p.isClean(p.run.with(untimed)) && p.stays(p.run.with(timed)) {
		p.add(fmt.Sprintf("%d ms passing", passed/1000), steps...)
	}
}

// examineDrift gives all clocks the same speed.
func (p *prover) examineDrift() {
	trial := p.run.schedule
	clocks := story.Clocks(trial.Drift, protocol.Names(trial.Nodes))
	trial.Drift = virtual.Drift{}
	if clocks != "" && p.isClean(trial) {
		p.needs.Drift = true
		p.add("drift (" + clocks + ")")
	}
}

// examineSize adds a silent node to an even cluster, which leaves the majority as it is.
func (p *prover) examineSize() {
	trial := p.run.schedule
	if trial.Nodes++; trial.Nodes%2 == 1 && p.isClean(trial) {
		p.needs.Even = true
	}
}

// examineCalm removes each fault that lasts during the calm phase.
func (p *prover) examineCalm() {
	calm, nodes := p.run.schedule.Calm, protocol.Names(p.run.schedule.Nodes)
	if calm == nil {
		return
	}
	addUnlessStalls := func(other virtual.Calm, text string) {
		trial := p.run.schedule
		trial.Calm = &other
		if p.isClean(trial) {
			p.add(text, len(p.run.turns)+1)
		}
	}
	if down := calm.Down(nodes); len(down) > 0 {
		complete := *calm
		complete.Running = nodes
		addUnlessStalls(complete, "an outage of "+strings.Join(down, " "))
	}
	if calm.Repeat != "" {
		single := *calm
		single.Repeat = ""
		addUnlessStalls(single, "duplicates of an outdated "+string(calm.Repeat))
	}
}

// examineNetwork is for a run that needs no single event. It leaves out the drift, the restarts and
// the elections after the first leader's, and delivers every message at once.
func (p *prover) examineNetwork() {
	trial, nodes := p.run.schedule, protocol.Names(p.run.schedule.Nodes)
	hasOtherFaults := slices.ContainsFunc(trial.Actions, func(a virtual.Action) bool {
		return a.Do == virtual.Restart
	})
	hasOtherFaults = hasOtherFaults || !trial.Drift.IsZero()
	trial.Drift = virtual.Drift{}
	if trial.Calm != nil {
		hasOtherFaults = hasOtherFaults || len(trial.Calm.Running) < len(nodes)
		calm := *trial.Calm
		calm.Running, calm.Repeat, trial.Calm = nodes, "", &calm
	}
	every := func(*virtual.Message) bool { return true }
	trial = p.relayed(trial, relay{delivers: every, skips: p.isFault})
	if sound := p.try(trial, p.isSame); sound != nil {
		// Another timer of a follower may have become its election timeout.
		deposes := func(t story.Turn) bool { return t.Leader != "" && t.Campaigns() }
		p.needs.NoFault = !slices.ContainsFunc(sound.turns, deposes)
	} else if !hasOtherFaults && p.isClean(trial) {
		p.add("an unreliable network")
	}
}

// isFault reports whether a step has no place in a cluster without faults. A delivery has none,
// because its message has arrived already. Nor has a campaign while there is a leader: it stands
// for lost heartbeats.
func (p *prover) isFault(c *virtual.Cluster, step int) bool {
	t := p.run.turns[step-1]
	if t.Do != virtual.Wake {
		return !t.IsRequest()
	}
	return t.Campaigns() && slices.ContainsFunc(c.Messages(), func(m *virtual.Message) bool {
		return m.Raft.Kind.IsFromLeader()
	})
}
