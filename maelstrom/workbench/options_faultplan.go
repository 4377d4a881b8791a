package workbench

import (
	"errors"
	"math"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/internal/faultplan"
	"maelraft/maelstrom/workbench/process"
)

// recoverySeconds is how long a test that a plan has extended lasts after the plan's last time.
const recoverySeconds = 5

// planFile is the file of Options.NemesisPlan. It is read only once, because it may be a pipe, or
// lie in store/latest, which the next test replaces.
type planFile struct {
	path, text string
	lines      faultplan.Plan
}

// readFaultPlan reads the file of NemesisPlan, unless it has done so before.
func (o *Options) readFaultPlan() (err error) {
	file := planFile{path: o.NemesisPlan}
	if file.path == o.planned.path {
		return nil
	}
	if file.path != "" {
		if file.text, err = faultplan.ReadFile(file.path); err != nil {
			return o.planError(err)
		}
		if file.lines, err = faultplan.Parse(file.text); err != nil {
			return o.planError(err)
		}
	}
	o.planned = file
	return nil
}

func (o Options) planError(why error) error {
	return &OptionError{Option: "--nemesis-plan " + o.NemesisPlan, Why: why.Error()}
}

// refuseWithPlan returns the error for a flag that has faults of its own.
func (o Options) refuseWithPlan(flag string) error {
	return o.planError(errors.New("it cannot be combined with " + flag + "; remove one of them"))
}

// secondsForPlan returns the default of --time-limit. A plan that fits the usual one keeps it, so
// that the stored plan of a run gives a test of the same length.
func (o Options) secondsForPlan() float64 {
	last, usual := o.planned.lines.Last().Seconds(), DefaultOptions().TimeLimit
	if last < usual {
		return usual
	}
	return min(math.Ceil(last)+recoverySeconds, maxSeconds)
}

// planHasRoles reports whether a planned fault needs to know the leader.
func (o Options) planHasRoles() bool {
	nodes := o.nodeNames()
	hasRoles := func(l faultplan.Line) bool { return l.HasRoles(nodes) }
	return slices.ContainsFunc(o.planned.lines, hasRoles)
}

// validateFaultPlan checks the plan against the other options.
func (o Options) validateFaultPlan() error {
	switch {
	case o.NemesisPlan == "":
		return nil
	case o.Nemesis != faults.None:
		return o.refuseWithPlan("--nemesis")
	case o.Scenario != "":
		return o.refuseWithPlan("--scenario")
	}
	if err := o.readFaultPlan(); err != nil {
		return err
	}
	nodes := o.nodeNames()
	for _, l := range o.planned.lines {
		if err := o.checkPlanned(l, nodes); err != nil {
			return o.planError(err)
		}
	}
	return nil
}

func (o Options) checkPlanned(l faultplan.Line, nodes []string) error {
	switch isRemote := len(o.Cluster) > 0; {
	case l.From >= seconds(o.TimeLimit):
		return l.Errorf("the fault starts at %v, but the load ends at %v; "+
			"raise or omit --time-limit", l.From, seconds(o.TimeLimit))
	case isRemote && !slices.Contains(remoteFaults, l.Fault):
		return l.Errorf("%s is not available with --cluster; use partition, one-way, loss or slow",
			l.Fault)
	case isRemote && l.Delay%time.Millisecond != 0:
		return l.Errorf("with --cluster, use a delay of whole milliseconds")
	case l.Fault == faults.Pause && !process.CanPause:
		return l.Errorf("this operating system cannot pause processes; use kill or partition")
	case isRemote && len(o.Nodes) == 0:
		return nil // findRunning validates again, once the nodes have reported their names
	}
	return l.CheckNodes(nodes)
}
