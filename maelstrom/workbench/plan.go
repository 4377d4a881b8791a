package workbench

import (
	"io"

	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload"
)

// plan holds what is decided before a test starts: what it runs, and where its output goes.
type plan struct {
	opts    Options // with the seed that was drawn
	nodes   []string
	profile profile
	threads int
	out     *report.Printer
	dir     string
	journal *network.Journal

	unstored *storeErrors
}

// newPlan creates the directory of a test in the store. The options must be valid.
func newPlan(opts Options, stdout io.Writer) (plan, error) {
	if opts.Seed == 0 {
		opts.Seed = drawSeed()
	}
	threads, err := opts.threads()
	if err != nil {
		return plan{}, err
	}
	p := plan{
		opts: opts, nodes: opts.nodeNames(), threads: threads, profile: newWorkload(opts, threads),
		out: report.NewPrinter(stdout, opts.Quiet),
	}
	if opts.behavior.maelstromReport {
		p.out.Verbatim()
	}
	if opts.behavior.maelstromPhases {
		p.profile = withMaelstromPhases(opts, threads, p.profile)
	}
	if err := p.openStore(); err != nil {
		return plan{}, err
	}
	p.journal, err = network.OpenJournal(p.dir, opts.MessagesLimit)
	return p, err
}

// loadWorkload returns the workload for package load. A profile hides the optional interfaces
// load.Shared and load.Scripted, with which a workload is scheduled as in Maelstrom.
func (p *plan) loadWorkload() workload.Workload {
	if p.opts.behavior.maelstromPhases {
		return p.profile.Workload
	}
	return p.profile
}
