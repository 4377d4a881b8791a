package workbench

import (
	"errors"
	"math"
	"os"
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
	err        error // why the file is no plan; Validate reports it
}

// readFaultPlan reads the file of NemesisPlan, unless it has done so before. The caller must keep
// the options, because they may have the only copy of the plan.
func (o *Options) readFaultPlan() {
	file := planFile{path: o.NemesisPlan}
	if file.path == o.planned.path {
		return
	}
	if file.path != "" {
		if file.text, file.err = faultplan.ReadFile(file.path); file.err == nil {
			file.lines, file.err = faultplan.Parse(file.text)
		}
	}
	o.planned = file
}

// hasUnreadStream reports whether the plan has yet to be read from a pipe or a terminal. A method
// that has only a copy of the options must not read it.
func (o Options) hasUnreadStream() bool {
	if o.NemesisPlan == o.planned.path {
		return false
	}
	info, err := os.Stat(o.NemesisPlan)
	return err == nil && !info.Mode().IsRegular() && !info.IsDir()
}

// readFaultPlanOfProgram reads the plan for a Go program, which may reuse its options. A pipe that
// an earlier test has emptied must not give a test without faults.
func (o *Options) readFaultPlanOfProgram() {
	isStream := o.hasUnreadStream() && o.NemesisPlan != os.DevNull
	o.readFaultPlan()
	if isStream && o.planned.text == "" && o.planned.err == nil {
		o.planned.err = errors.New("the pipe is empty; use a regular file for several tests")
	}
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
	case o.hasUnreadStream():
		return nil // Run reads it, and validates again
	}
	if o.readFaultPlan(); o.planned.err != nil {
		return o.planError(o.planned.err)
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
