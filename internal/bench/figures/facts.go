package figures

import (
	"slices"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

// Facts is the raw data of a finished test, from which Measure computes the statistics.
type Facts struct {
	Nodes []string
	Ops   []*history.Op // those of the load
	End   time.Duration // when the last of them ended
	// Finals is the number of operations after the load, if Net includes their messages.
	Finals int

	Phases         []faults.Phase // of faults
	Missed         []faults.Miss  // the faults that were asked for, and have not happened
	ChangesMembers bool
	Calls          []*members.Call  // membership requests
	Samples        []members.Sample // status replies
	Leaders        []members.Sample // the first sight of each, until the end of the load
	Net            network.Stats
	Late           *clock.Lateness
	Stood          []Span // pauses of the bench's own process
	// Processor is the CPU time of each node. It is empty if the system does not report it.
	Processor map[string]time.Duration
	Disks     Disks

	Latency         time.Duration // mean, from node to node
	Patience        time.Duration // the client timeout
	ElectionTimeout time.Duration // if 0, Conclude takes it from the status replies

	Eras        members.Eras
	Servability *servability
}

// Conclude computes the derived fields: Eras, Servability and, if it is 0, ElectionTimeout.
func (m *Facts) Conclude() {
	if m.ElectionTimeout == 0 {
		m.ElectionTimeout = members.ElectionTimeout(m.Samples)
	}
	m.Eras = members.NewEras(m.Nodes, members.Sightings(m.Calls))
	m.Servability = m.newServability()
}

// pausedDuring reports whether the bench was paused while an operation was in flight.
func (m *Facts) pausedDuring(o *history.Op) bool {
	return slices.ContainsFunc(m.Stood, Span{o.Invoked.Time, o.Returned.Time}.overlaps)
}

// Ran returns the time between from and to, excluding pauses of the bench.
func (m *Facts) Ran(from, to time.Duration) time.Duration {
	return to - from - Span{from, to}.sharedWith(m.Stood)
}
