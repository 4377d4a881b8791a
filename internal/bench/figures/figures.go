// Package figures computes the statistics of a test: latencies, outages, availability and message
// counts.
package figures

import (
	"math"
	"slices"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
)

// Figures are the measurements of one test. Shares are between 0 and 1; a share of zero items is 0.
type Figures struct {
	// Seconds is how long operations were issued and awaited.
	Seconds float64 `json:"seconds"`
	// Operations counts all client operations; ByFunction splits them.
	Operations Counts            `json:"operations"`
	ByFunction map[string]Counts `json:"by_function"`
	// OKShare is Maelstrom's ok-fraction.
	OKShare float64 `json:"ok_share"`
	// ServedShare is the share that was ok or refused; see history.Op.Served.
	ServedShare float64 `json:"served_share"`
	// Servable counts requests whose node could have served them in time, and
	// how many of these were served.
	Servable       int     `json:"servable"`
	ServableServed int     `json:"servable_served"`
	ServableShare  float64 `json:"servable_share"`
	// Unanswered counts requests that timed out.
	Unanswered int `json:"unanswered"`
	// UnansweredHalted counts the timeouts at a node that was paused at the deadline or killed
	// before it.
	UnansweredHalted int `json:"unanswered_halted"`
	Code11           int `json:"code_11"`
	Code13           int `json:"code_13"`
	// UnknownOutcomes counts writes and cas that timed out or got 13, and
	// UnknownPerNodeCut divides them by Outages.NodesCutFromLeader.
	UnknownOutcomes   int     `json:"unknown_outcomes"`
	UnknownPerNodeCut float64 `json:"unknown_per_node_cut"`
	// Latency covers the served operations, by function. If nodes answer status, the other two maps
	// cover the operations at a node that was the leader, or a follower, throughout.
	Latency            map[string]Quantiles `json:"latency_ms"`
	LatencyAtLeader    map[string]Quantiles `json:"latency_at_leader_ms"`
	LatencyAtFollowers map[string]Quantiles `json:"latency_at_followers_ms"`
	// LatencyDirect covers the served operations at a node that had two-way links, throughout, to
	// every node that could lead. It needs no status replies. It leaves out the operations that
	// were invoked before any was served, because they waited for the first election.
	LatencyDirect map[string]Quantiles `json:"latency_direct_ms"`
	// LongestOutage is the one time for an outage that a result shows, and that --max-outage limits.
	LongestOutage Outage `json:"longest_outage"`
	// GapWithMajority is like the length of that outage, but also counts the time without a request.
	GapWithMajority time.Duration `json:"gap_with_majority_ns"`
	// NewLeaders counts the leaders that the nodes have elected after the first, as far as their
	// status replies or their messages show them.
	NewLeaders int `json:"new_leaders"`
	// Outages are the failovers, for the faults at whose start the leader was known.
	Outages Outages `json:"outages"`
	// Membership is nil without the membership nemesis.
	Membership *Membership `json:"membership,omitempty"`
	// Kills counts processes that the kill nemesis ended, by its target.
	Kills map[string]Kills `json:"kills,omitempty"`
	// LongestGapMS is like GapWithMajority, but also counts the time without a majority.
	LongestGapMS float64 `json:"longest_gap_ms"`
	// Messages has the message counts. The next four fields divide the messages between nodes by
	// numbers of operations.
	Messages             network.Stats      `json:"messages"`
	ServersPerInvocation float64            `json:"servers_per_invocation"`
	ServersPerOK         float64            `json:"servers_per_ok"`
	ServersPerServed     float64            `json:"servers_per_served"`
	PerServedByType      map[string]float64 `json:"servers_per_served_by_type"`
	// Processor is the CPU time of each node divided by the total number of operations, and
	// ProcessorSum is the sum over all nodes. They are 0 if the system does not report CPU time.
	Processor    map[string]float64 `json:"processor_ms_per_operation,omitempty"`
	ProcessorSum float64            `json:"processor_ms_per_operation_all"`
	// RouterLateMeanMS, RouterLateP99MS and RouterLateWorstMS are how late the
	// bench's own sleeps ended: its error in every delay.
	RouterLateMeanMS  float64 `json:"router_late_mean_ms"`
	RouterLateP99MS   float64 `json:"router_late_p99_ms"`
	RouterLateWorstMS float64 `json:"router_late_worst_ms"`
	// StoodStillMS is the total time for which the bench's process was paused. Operations in flight
	// during a pause are excluded from the latencies.
	StoodStillMS float64 `json:"stood_still_ms"`
}

// Counts counts operations by outcome.
type Counts struct {
	Total  int `json:"total"`
	OK     int `json:"ok"`
	Fail   int `json:"fail"`
	Info   int `json:"info"`
	Served int `json:"served"`
	// Errors counts them by the name of their error code.
	Errors map[string]int `json:"errors,omitempty"`
}

// Refused counts the operations that were served with an error that their workload defines as a
// result, such as a cas that finds another value.
func (c Counts) Refused() int { return c.Served - c.OK }

// Unserved counts the other operations that had no effect: they got any other definite error, or
// they are reads without a reply.
func (c Counts) Unserved() int { return max(c.Fail-c.Refused(), 0) }

func (c *Counts) add(o *history.Op) {
	c.Total++
	switch o.Outcome {
	case history.OK:
		c.OK++
	case history.Fail:
		c.Fail++
	default:
		c.Info++
	}
	if o.Served() {
		c.Served++
	}
	if o.Code != 0 {
		if c.Errors == nil {
			c.Errors = map[string]int{}
		}
		c.Errors[o.Code.String()]++
	}
}

// Count counts all operations, and those of each function.
func Count(ops []*history.Op) (all Counts, byFunction map[string]Counts) {
	byFunction = map[string]Counts{}
	for _, o := range ops {
		f := o.Entry().F
		c := byFunction[f]
		c.add(o)
		byFunction[f] = c
		all.add(o)
	}
	return all, byFunction
}

// Quantiles describes latencies in milliseconds.
type Quantiles struct {
	Count int     `json:"count"`
	Mean  float64 `json:"mean"`
	P50   float64 `json:"p50"`
	P95   float64 `json:"p95"`
	P99   float64 `json:"p99"`
	Max   float64 `json:"max"`
}

func newQuantiles(values []float64) Quantiles {
	sorted, sum := slices.Sorted(slices.Values(values)), 0.0
	for _, v := range values {
		sum += v
	}
	return Quantiles{
		Count: len(values), Mean: Share(sum, len(values)),
		P50: quantile(sorted, 0.50), P95: quantile(sorted, 0.95),
		P99: quantile(sorted, 0.99), Max: quantile(sorted, 1),
	}
}

// quantile returns the nearest-rank quantile q in (0, 1] of sorted values, or 0 if there are none.
func quantile(sorted []float64, q float64) float64 {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[max(int(math.Ceil(q*float64(len(sorted))))-1, 0)]
}

// Share returns part/whole, or 0 if whole is 0.
func Share(part float64, whole int) float64 {
	if whole == 0 {
		return 0
	}
	return part / float64(whole)
}

func ms(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// Measure computes the statistics. Call Conclude first.
func (m *Facts) Measure() Figures {
	f := Figures{Seconds: m.End.Seconds(), Messages: m.Net}
	f.Operations, f.ByFunction = Count(m.Ops)
	for _, o := range m.Ops {
		m.count(&f, o)
	}
	total := f.Operations.Total
	f.OKShare = Share(float64(f.Operations.OK), total)
	f.ServedShare = Share(float64(f.Operations.Served), total)
	f.ServableShare = Share(float64(f.ServableServed), f.Servable)
	m.measureOutages(&f)
	f.NewLeaders = max(len(m.Leaders)-1, 0)
	f.Kills = countKills(m.Phases)
	f.UnknownPerNodeCut = Share(float64(f.UnknownOutcomes), f.Outages.NodesCutFromLeader)
	if m.ChangesMembers {
		f.Membership = newMembership(m.Nodes, m.Calls)
	}
	for _, s := range m.Stood {
		f.StoodStillMS += ms(s.To - s.From)
	}
	f.Processor = map[string]float64{}
	for id, used := range m.Processor {
		f.Processor[id] = Share(ms(used), total)
		f.ProcessorSum += f.Processor[id]
	}
	m.latencies(&f)
	m.messages(&f)
	mean, p99, worst := m.Late.Summary()
	f.RouterLateMeanMS, f.RouterLateP99MS, f.RouterLateWorstMS = ms(mean), ms(p99), ms(worst)
	return f
}

func (m *Facts) count(f *Figures, o *history.Op) {
	if m.Servability.Servable(o.Node, o.Invoked.Time) {
		f.Servable++
		if o.Served() {
			f.ServableServed++
		}
	}
	switch o.Code {
	case history.Timeout:
		f.Unanswered++
		if m.Servability.halted(o.Node, o.Invoked.Time) {
			f.UnansweredHalted++
		}
	case history.Unavailable:
		f.Code11++
	case history.Crash:
		f.Code13++
	}
	if !o.Entry().ReadOnly && (o.Code == history.Timeout || o.Code == history.Crash) {
		f.UnknownOutcomes++
	}
}

func (m *Facts) latencies(f *Figures) {
	all, leaders, followers := map[string][]float64{}, map[string][]float64{}, map[string][]float64{}
	direct := map[string][]float64{}
	who, spans := newLeadership(m.Samples), m.newDirectSpans()
	started := m.firstServed()
	for _, o := range m.Ops {
		if !o.Served() || m.pausedDuring(o) {
			continue
		}
		took := ms(o.Returned.Time - o.Invoked.Time)
		name := o.Entry().F
		all[name] = append(all[name], took)
		if o.Invoked.Time >= started && spans.cover(o) {
			direct[name] = append(direct[name], took)
		}
		switch who.during(o) {
		case "":
		case o.Node:
			leaders[name] = append(leaders[name], took)
		default:
			followers[name] = append(followers[name], took)
		}
	}
	f.Latency, f.LatencyAtLeader, f.LatencyAtFollowers = byFunction(all), byFunction(leaders), byFunction(followers)
	f.LatencyDirect = byFunction(direct)
}

func byFunction(values map[string][]float64) map[string]Quantiles {
	out := map[string]Quantiles{}
	for f, v := range values {
		out[f] = newQuantiles(v)
	}
	return out
}

func (m *Facts) messages(f *Figures) {
	sent := float64(m.Net.Servers.Sent)
	f.ServersPerInvocation = Share(sent, f.Operations.Total+m.Finals)
	f.ServersPerOK = Share(sent, f.Operations.OK)
	f.ServersPerServed = Share(sent, f.Operations.Served)
	f.PerServedByType = map[string]float64{}
	for kind, n := range m.Net.ServersByType {
		f.PerServedByType[kind] = Share(float64(n), f.Operations.Served)
	}
}
