package virtual

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/cluster/members"
)

// The rules of progress. Each stage of the calm phase has its own, so that shrinking keeps to one
// kind of stall.
const (
	RuleNoLeader       = "no-leader"
	RuleNoCatchUp      = "no-catch-up"
	RuleNoService      = "no-service"
	RuleNoSteadyLeader = "no-steady-leader"
)

// StallRules lists the rules of progress.
var StallRules = []string{RuleNoLeader, RuleNoCatchUp, RuleNoService, RuleNoSteadyLeader}

// IsStall reports whether a rule is one of progress.
func IsStall(rule string) bool { return slices.Contains(StallRules, rule) }

// Outdated names a kind of request that a node must refuse without restarting its election timer.
type Outdated string

// The kinds of outdated requests.
const (
	OutdatedVotes   Outdated = "request_vote"
	OutdatedAppends Outdated = "append_entries"
)

// Calm describes the last phase of a cluster, in which a majority has a sound network and must make
// progress. Its actions are derived in each run and never stored, because any shortened list of
// them would stall.
type Calm struct {
	// Running is the majority. The other nodes are down, and all earlier messages are lost.
	Running []string `json:"running"`
	// Timeout is the longest election timeout of a new node, in microseconds. It is 0 if that is
	// not known, and the phase is then skipped.
	Timeout int64 `json:"timeout"`
	// Requests must be served one after the other. Each is a Read or a Write.
	Requests []Kind `json:"requests,omitempty"`
	// Idle requires that the leader is then kept without requests.
	Idle bool `json:"idle,omitempty"`
	// Repeat, if set, delivers such a request again just before each timer, while there is no
	// leader. A node that restarts its timer for it never campaigns.
	Repeat Outdated `json:"repeat,omitempty"`
	// Hasty shortens the bounds, for the many trials of shrinking. A stall is then only a guess.
	Hasty bool `json:"-"`
}

// CalmResult says what became of the calm phase. It is zero if there was none, or if it stalled.
type CalmResult struct {
	Passed bool
	// Skipped says why the bench could not judge the phase.
	Skipped string
	// Reason is Skipped without its example, if it has one.
	Reason string
	// Inconclusive reports that a skipped phase may hide a stall, so that the run is not valid.
	Inconclusive bool
}

// maxTimeout is a day. It keeps all times of a calm phase below maxTime.
const maxTimeout = 24 * 3600e6

func (c *Calm) validate(nodes []string) error {
	isUnknown := func(node string) bool { return !slices.Contains(nodes, node) }
	isOther := func(k Kind) bool { return k != Read && k != Write }
	distinct := len(members.SortedSet(c.Running))
	switch {
	case slices.ContainsFunc(c.Running, isUnknown), distinct < len(c.Running),
		2*distinct <= len(nodes):
		return fmt.Errorf(`"running" must name a majority of n0 to n%d, each once`, len(nodes)-1)
	case c.Timeout < 0 || c.Timeout > maxTimeout:
		return fmt.Errorf(`"timeout" must be microseconds, at most a day, got %d`, c.Timeout)
	case slices.ContainsFunc(c.Requests, isOther):
		return errors.New(`"requests" may list only read and write`)
	case c.Repeat != "" && c.Repeat != OutdatedVotes && c.Repeat != OutdatedAppends:
		return fmt.Errorf(`"repeat" must be %s or %s, got %.40q`,
			OutdatedVotes, OutdatedAppends, c.Repeat)
	}
	return nil
}

// Down returns the nodes that do not run.
func (c *Calm) Down(nodes []string) []string {
	return members.Without(nodes, c.Running)
}

// DescribeCalm returns the cluster's calm phase as a step of a story. The cluster must have one.
func (c *Cluster) DescribeCalm() string {
	calm := &c.calm.plan
	text := "From here on, all nodes run on a sound network."
	if down := calm.Down(c.nodes); len(down) > 0 {
		text = fmt.Sprintf("From here on, the majority %s runs on a sound network, without %s.",
			strings.Join(calm.Running, " "), strings.Join(down, " "))
	}
	isLost := func(m *Message) bool { return m.SentAt <= c.calm.from && !m.Delivered() }
	if slices.ContainsFunc(c.messages, isLost) {
		text = "The messages in flight are lost. " + text
	}
	if !c.planned.IsZero() {
		text += " All clocks now have the same speed."
	}
	switch calm.Repeat {
	case OutdatedVotes:
		text += " A request for a vote that a node must refuse arrives again before each timer."
	case OutdatedAppends:
		text += " An AppendEntries of an earlier term arrives again before each timer."
	}
	return text
}
