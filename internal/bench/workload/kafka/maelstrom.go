package kafka

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

const (
	// crashInterval is the mean time between two crashes of one of Maelstrom's clients.
	crashInterval = 30 * time.Second
	// finalPollGap is the mean time between two final polls of one of Maelstrom's clients.
	finalPollGap = 200 * time.Millisecond
)

// Maelstrom is the workload with Maelstrom's mix of operations and its final phase. It implements
// load.Scripted, so FinalScript runs in place of the operations of Final.
type Maelstrom struct {
	*Workload
	crashChance float64 // per operation
	started     bool
	upcoming    workload.Operation // the next send or poll, or nil if it is not drawn yet
	upcomingKey string
}

// NewMaelstrom returns w as Maelstrom runs it on the given number of threads, with a mean time of
// gap between operations.
func NewMaelstrom(w *Workload, threads int, gap time.Duration) *Maelstrom {
	chance := float64(threads) * gap.Seconds() / crashInterval.Seconds()
	// In Maelstrom, a crash that is due has the same chance as the other operations together.
	return &Maelstrom{Workload: w, crashChance: min(chance, 0.5)}
}

// Next starts with a Crash. An Assign names the key of the send or poll that follows it, which
// halves the chance that a client polls a log that stays empty.
func (m *Maelstrom) Next(draws *rand.Rand) workload.Operation {
	if !m.started || draws.Float64() < m.crashChance {
		m.started = true
		return &Crash{}
	}
	if m.upcoming == nil {
		m.drawUpcoming(draws)
	}
	if draws.IntN(assignEvery) == 0 {
		return &Assign{m.assignment(m.upcomingKey, draws)}
	}
	next := m.upcoming
	m.upcoming = nil
	return next
}

func (m *Maelstrom) drawUpcoming(draws *rand.Rand) {
	if draws.IntN(2) == 0 {
		m.upcoming, m.upcomingKey = &Poll{}, strconv.Itoa(m.keys.Draw(draws))
		return
	}
	send := m.send(draws)
	m.upcoming, m.upcomingKey = send, send.Key
}

// FinalScript replaces the thread's client, assigns it every key of the load, and polls until it
// has seen the highest known offset of each. These polls commit, as all others do. A client that is
// replaced after an unknown outcome has no keys, and Maelstrom does not assign them again.
func (m *Maelstrom) FinalScript(
	load *history.History, perform func(workload.Operation) *history.Op,
	pace func(mean time.Duration) bool,
) {
	wanted := highestOffsets(load.Ops...)
	if len(wanted) == 0 {
		return
	}
	perform(&Crash{})
	perform(&rewind{Assign{slices.Sorted(maps.Keys(wanted))}})
	for {
		for key, seen := range highestOffsets(perform(&Poll{})) {
			if seen >= wanted[key] {
				delete(wanted, key)
			}
		}
		if len(wanted) == 0 || !pace(finalPollGap) {
			return
		}
	}
}

// highestOffsets returns, by key, the highest offset in the operations that succeeded. It is -1 for
// a key that polls returned only with an empty list.
func highestOffsets(ops ...*history.Op) offsets {
	highest := offsets{}
	raise := func(key string, to int64) {
		if old, known := highest[key]; !known || to > old {
			highest[key] = to
		}
	}
	for _, op := range ops {
		if op.Outcome != history.OK {
			continue
		}
		switch o := op.Operation.(type) {
		case *Send:
			raise(o.Key, *o.Offset)
		case *Poll:
			for key, list := range o.Messages {
				raise(key, -1)
				for _, one := range list {
					raise(key, one.Offset)
				}
			}
		}
	}
	return highest
}

// rewind is an Assign that starts every key at offset 0. It sends no request, so it always
// succeeds.
type rewind struct{ Assign }

// Invoke implements workload.Operation.
func (r *rewind) Invoke(_ context.Context, client *workload.Client) error {
	client.Session = beginning(r.Keys)
	return nil
}
