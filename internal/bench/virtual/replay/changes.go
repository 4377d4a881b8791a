package replay

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual"
)

// maxNamedActions limits each list of actions that a replay did not play as written.
const maxNamedActions = 10

// reasonInexact is the reason for the verdict on a replay that is not exact and has no finding.
const reasonInexact = "the schedule could not be played as written, so it may have missed the bug"

// isExact reports whether every action was played, each delivery with the message that it names.
func (r *Run) isExact() bool { return slices.Equal(r.played, r.schedule.Actions) }

// sayChanges compares a replay with the run that its schedule was made from. rulesHeld means that
// the actions that were played gave a conclusive result without a finding.
func sayChanges(out *terminal.Printer, r *Run, rulesHeld bool) {
	out.Say("")
	sayDeviations(out, r)
	switch rule, f := r.schedule.Rule, r.finding(); {
	case f != nil && f.Rule != rule && rule != "":
		out.Say("The schedule was stored for another finding: %s.", rule)
	case !rulesHeld:
	case r.schedule.IsEdited():
		out.Say("No rule is broken, but the schedule was edited after it was stored, so this")
		out.Say("replay does not show that the finding %s is fixed.", rule)
	case !r.isExact():
		out.Say("No rule is broken in what could be played. That is common after a fix, which")
		out.Say("changes the nodes' messages, but it does not prove the fix: run a new search.")
	case rule == "":
		out.Say("No rule is broken in the actions that were played.")
	case r.schedule.Checksum == "":
		out.Say("No rule is broken. The schedule has no checksum, so the bench cannot tell")
		out.Say("whether these are the actions that broke %s.", rule)
	default:
		out.Say("The finding %s is gone: all rules hold in this schedule. "+
			"Search again to try others.", rule)
	}
	if percent := r.largestDrift(); rulesHeld && percent > 0 {
		out.Say("A new search needs %s for such clocks.", driftFlag(percent))
	}
}

// describeChange says why a replay differs from the run that its schedule was made from.
func describeChange(s virtual.Schedule) string {
	switch {
	case s.IsEdited():
		return "The schedule was edited after it was stored."
	case s.Checksum == "":
		return "Either the nodes or the file changed since the schedule was stored."
	}
	return "The schedule is as it was stored, so the nodes behave differently now."
}

// sayDeviations names the actions that were not played as written.
func sayDeviations(out *terminal.Printer, r *Run) {
	if r.isExact() {
		if len(r.schedule.Actions) > 0 {
			out.Say("Every action was played.")
		}
		return
	}
	var skipped, replaced []string
	played, afterCrash := r.played, 0
	for _, a := range r.schedule.Actions {
		switch {
		case len(played) == 0 && r.cluster.Crashed():
			afterCrash++
		case len(played) == 0 || played[0].ID != a.ID:
			skipped = append(skipped, describeAction(a))
		default:
			if m := played[0].Message; m != a.Message {
				instead := "; took the one with " + describeCause(m)
				replaced = append(replaced, describeAction(a)+instead)
			}
			played = played[1:]
		}
	}
	total := len(r.schedule.Actions)
	sayActions(out, skipped, total, "could not be played")
	sayActions(out, replaced, total, "delivered another message than the named one")
	if len(skipped)+len(replaced) > 0 {
		out.Say("%s", describeChange(r.schedule))
	}
	if afterCrash > 0 {
		out.Say("The crash left %d of the %d actions unplayed.", afterCrash, total)
	}
}

func sayActions(out *terminal.Printer, actions []string, total int, what string) {
	if len(actions) == 0 {
		return
	}
	out.Say("%d of the %d actions %s:", len(actions), total, what)
	for _, action := range actions[:min(len(actions), maxNamedActions)] {
		out.Say("  %s", action)
	}
	if more := len(actions) - maxNamedActions; more > 0 {
		out.Say("  and %d more", more)
	}
}

// describeAction names an action in the words of the schedule's file.
func describeAction(a virtual.Action) string {
	if a.Do != virtual.Deliver {
		return fmt.Sprintf("id %d: %s %s", a.ID, a.Do, a.Node)
	}
	m := a.Message
	return fmt.Sprintf("id %d: deliver %s from %s to %s, %s",
		a.ID, m.Type, m.Src, m.Dest, describeCause(m))
}

func describeCause(m virtual.Name) string {
	if m.Nth > 0 {
		return fmt.Sprintf("cause %d, nth %d", m.Cause, m.Nth)
	}
	return fmt.Sprint("cause ", m.Cause)
}
