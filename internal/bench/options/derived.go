package options

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/faults/faultplan"
)

// This file has the values that follow from several flags, or from the text of one.

// faults returns the names of the test's faults, whether they are drawn or planned.
func (o Request) faults() []string { return append(o.drawnFaults(), o.plan.Lines.Faults()...) }

// drawnFaults returns the fault names in Nemesis.
func (o Request) drawnFaults() []string {
	if o.Nemesis == faults.None {
		return nil
	}
	return strings.Split(o.Nemesis, ",")
}

// fitsFaults reports whether the bench chooses the times of the random faults so that each happens.
// It keeps an interval that the user or the course has set, and Maelstrom's schedule.
func (o Request) fitsFaults() bool {
	isDefault := o.NemesisInterval == Default().NemesisInterval && !o.Added.hasInterval
	return isDefault && !o.MaelstromQuirks && len(o.drawnFaults()) > 0
}

// hasState reports whether the test is about the data of a random load. Scenarios and the course
// have kills that test Raft's own state.
func (o Request) hasState() bool {
	return o.Workload != "echo" && o.Rate > 0 && o.Scenario == "" && !o.judgesSafetyOnly()
}

// interval returns the mean time between the starts and ends of a random fault, in seconds. The
// time before the first fault is at most twice as long.
func (o Request) interval() float64 {
	if !o.fitsFaults() {
		return o.NemesisInterval
	}
	return max(min(o.NemesisInterval, o.TimeLimit/2), minInterval)
}

// minInterval is the least --nemesis-interval, in seconds.
const minInterval = 0.001

// firstFaults returns the window for the first fault of each kind.
func (o Request) firstFaults() faults.Window {
	limit := seconds(o.TimeLimit)
	margin := faults.Margin(limit)
	switch {
	case o.fitsFaults():
		return faults.Window{Earliest: margin, Latest: limit - margin, PacesCuts: true}
	case o.judgesSafetyOnly() && !o.MaelstromQuirks: // a student cannot lengthen the course's test
		return faults.Window{Latest: limit - margin}
	}
	return faults.Window{}
}

// nodeNames returns the names of the nodes.
func (o Request) nodeNames() []string {
	if len(o.Nodes) > 0 {
		return o.Nodes
	}
	if len(o.Cluster) > 0 {
		return protocol.Names(len(o.Cluster))
	}
	return protocol.Names(o.NodeCount)
}

// ParseAvailability returns the fraction of ok operations that --availability requires, or 0.
func ParseAvailability(text string) (float64, error) {
	switch text {
	case "":
		return 0, nil
	case "total":
		return 1, nil
	}
	share, err := strconv.ParseFloat(text, 64)
	if err != nil || !within(share, 0, 1) {
		return 0, fmt.Errorf("--availability must be total or a fraction between 0 and 1, not %q",
			text)
	}
	return share, nil
}

// errPartialBlock is the error for a number of threads that lin-kv cannot divide into blocks.
var errPartialBlock = errors.New("for lin-kv it must be a multiple of 2n")

// usesBlocks reports whether blocks of 2n threads share a key. Maelstrom forms no blocks at rate 0.
func (o Request) usesBlocks() bool {
	return o.Workload == LinKV && (o.Rate > 0 || !o.Added.AsMaelstrom)
}

// threads returns the number of client threads that Concurrency asks for.
func (o Request) threads() (int, error) {
	text, isMultiple := strings.CutSuffix(o.Concurrency, "n")
	count, err := strconv.Atoi(text)
	if err != nil || count <= 0 || count > maxThreads {
		return 0, fmt.Errorf("--concurrency must be a number such as 20 or a multiple of the node "+
			"count such as 4n, not %q", o.Concurrency)
	}
	if isMultiple {
		count *= len(o.nodeNames())
	}
	if block := 2 * len(o.nodeNames()); o.usesBlocks() && count%block != 0 {
		return 0, fmt.Errorf("--concurrency %s is %d threads: %w = %d (each block of 2n threads "+
			"shares one key)", o.Concurrency, count, errPartialBlock, block)
	}
	if count > maxThreads {
		return 0, fmt.Errorf("--concurrency %s is %d threads, more than %d", o.Concurrency, count,
			maxThreads)
	}
	return count, nil
}

// meanLatency is the mean one-way delay between nodes.
func (o Request) meanLatency() time.Duration {
	return time.Duration(o.Latency) * time.Millisecond
}

// gap is the mean time from one operation to the next, or 0 if there are none.
func (o Request) gap() time.Duration {
	if o.Rate == 0 {
		return 0
	}
	return time.Duration(float64(time.Second) / o.Rate)
}

// DrawSeed returns a random seed that is short enough to retype and exact as a JSON number. It is
// never 0, which stands for "pick a seed".
func DrawSeed() uint64 { return 1 + uint64(rand.Uint32()) }

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// HasNodeArg reports whether an argument for the nodes contains part.
func (o Request) HasNodeArg(part string) bool {
	return slices.ContainsFunc(o.NodeArgs, func(arg string) bool {
		return strings.Contains(arg, part)
	})
}

// hasDirectories reports whether each node is given a place of its own for its data.
func (o Request) hasDirectories() bool { return o.DataFlag != "" || o.HasNodeArg("{node}") }

// Kills reports whether nodes are killed and restarted. The plan must have been read.
func (o Request) Kills() bool {
	return o.hasKillingFault() || o.scenariosKill()
}

func (o Request) hasKillingFault() bool { return slices.ContainsFunc(o.faults(), faultplan.Kills) }
