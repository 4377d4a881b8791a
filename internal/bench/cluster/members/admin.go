package members

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
)

// adminProbeLimit is how long the throwaway node may take to report its configuration.
const adminProbeLimit = 5 * time.Second

// Request types of the admin protocol, which Maelstrom's clients never send. The reply has the type
// with the suffix "_ok" and the resulting configuration, or is one of Maelstrom's errors.
const (
	AdminConfiguration = "configuration" // query the members
	AdminAddLearner    = "add_learner"   // node replicates the log but does not vote
	AdminAddWitness    = "add_witness"   // node votes but stores no data
	AdminPromote       = "promote"       // node, a learner, becomes a voter
	AdminRemove        = "remove"        // node leaves the cluster
	AdminReplace       = "replace"       // voters, including witnesses, become the new voter set
	AdminTransfer      = "transfer"      // transfer leadership to node, or to any node if empty
)

// Error codes with a specific meaning in the admin protocol.
const (
	AdminNotNow   = history.Unavailable
	AdminIsMember = 21
	AdminRefused  = 22 // a learner that is behind, or the last voter
	AdminBusy     = 30 // another change is in progress
)

// adminErrors names the codes whose meaning differs from that in key-value operations.
var adminErrors = map[history.Code]string{
	14: "given-up", 20: "not-a-member", AdminIsMember: "is-a-member", AdminRefused: "refused", AdminBusy: "change-under-way",
}

// Change is an admin request.
type Change struct {
	Type   string   `json:"type"`
	Node   string   `json:"node,omitempty"`
	Voters []string `json:"voters,omitempty"`
}

// Fields returns the fields of the request body other than its type.
func (c Change) Fields() map[string]any {
	fields := map[string]any{}
	if c.Node != "" {
		fields["node"] = c.Node
	}
	if len(c.Voters) > 0 {
		fields["voters"] = c.Voters
	}
	return fields
}

// Text describes the request.
func (c Change) Text() string {
	return strings.TrimSpace(fmt.Sprintf("%s %s%s", c.Type, c.Node, strings.Join(c.Voters, " ")))
}

// Target is the configuration that a change leads to.
func (c Change) Target(now Configuration) Configuration {
	node := []string{c.Node}
	now.Outgoing = nil
	switch c.Type {
	case AdminAddLearner:
		now.Learners = SortedSet(now.Learners, node)
	case AdminAddWitness:
		now.Voters, now.Witnesses = SortedSet(now.Voters, node), SortedSet(now.Witnesses, node)
	case AdminPromote:
		now.Voters, now.Learners = SortedSet(now.Voters, node), Without(now.Learners, node)
	case AdminRemove:
		now.Voters, now.Learners, now.Witnesses = Without(now.Voters, node), Without(now.Learners, node), Without(now.Witnesses, node)
	case AdminReplace:
		left := Without(now.Voters, c.Voters)
		now.Voters, now.Learners, now.Witnesses = c.Voters, Without(now.Learners, c.Voters), Without(now.Witnesses, left)
	}
	return now
}

// Call is one admin request and its outcome.
type Call struct {
	Change
	Move     string // the nemesis move that it belongs to; "" for a query
	Asked    string // the node that got the request
	From, To time.Duration
	Code     history.Code   // 0 if it was done
	Answer   *Configuration // nil unless it was done
	Target   Configuration
}

// AsksForChange reports whether the call is a change rather than a query.
func (c *Call) AsksForChange() bool { return c.Type != AdminConfiguration }

// Unknown reports whether the outcome is unknown: the change may have happened, or may still
// happen.
func (c *Call) Unknown() bool { return c.Code < 0 || c.Code == history.Crash }

// Outcomes of a requested change.
const (
	ChangeDone    = "done"
	ChangeRefused = "refused" // it will not happen
	ChangeUnknown = "unknown"
)

// End returns ChangeDone, ChangeRefused or ChangeUnknown.
func (c *Call) End() string {
	switch {
	case c.Code == 0:
		return ChangeDone
	case c.Unknown():
		return ChangeUnknown
	}
	return ChangeRefused
}

// Outcome returns "ok" or the name of the error.
func (c *Call) Outcome() string {
	if c.Code == 0 {
		return string(history.OK)
	}
	if name, ok := adminErrors[c.Code]; ok {
		return name
	}
	return c.Code.String()
}

// Interpret sets Code and Answer from a reply. It returns a fault if the reply violates the
// protocol.
func (c *Call) Interpret(r network.Reply, nodes []string) *protocol.Fault {
	kind, _ := protocol.AsString(r.Fields["type"])
	if kind == "error" {
		code, ok := protocol.AsInt(r.Fields["code"])
		c.Code = history.Code(code)
		if !ok || code <= 0 || code > 1<<30 {
			c.Code = history.UnknownError
			return &protocol.Fault{Why: "it is an error without a code", Asks: `an error has "code", an integer from Maelstrom's table`}
		}
		return nil
	}
	c.Code = history.Malformed
	asks := fmt.Sprintf(`a %s is answered with "type":"%s_ok" and "configuration", which has "index" and "voters" that are nodes of this cluster`, c.Type, c.Type)
	if kind != c.Type+"_ok" {
		return &protocol.Fault{Why: fmt.Sprintf("it answers a %s with type %q", c.Type, kind), Asks: asks}
	}
	var now Configuration
	err := json.Unmarshal(r.Fields["configuration"], &now)
	now.Outgoing, now.Learners, now.Witnesses = SortedSet(now.Outgoing), SortedSet(now.Learners), SortedSet(now.Witnesses)
	now.Voters = SortedSet(now.Voters, Without(now.Witnesses, now.Outgoing)) // a node may list witnesses separately
	if err != nil || len(now.Data()) == 0 {
		return &protocol.Fault{Why: "it has no configuration with voters", Asks: asks}
	}
	for _, id := range slices.Concat(now.Voters, now.Outgoing, now.Learners, now.Witnesses) {
		if !slices.Contains(nodes, id) {
			return &protocol.Fault{Why: fmt.Sprintf("its configuration names %q", id), Asks: asks}
		}
	}
	c.Code, c.Answer = 0, &now
	return nil
}

// Sightings returns the configurations that the calls observed or may have caused. A reply with a
// lower index than an earlier reply is ambiguous: either it is stale, or the earlier configuration
// was rolled back. Both then count as possible.
func Sightings(calls []*Call) []sighting {
	var all []sighting
	latest := int64(0)
	for _, c := range calls {
		switch {
		case c.Answer != nil:
			all = append(all, sighting{c.To, *c.Answer, c.Answer.Index >= latest})
			latest = max(latest, c.Answer.Index)
		case c.Unknown() && c.AsksForChange():
			all = append(all, sighting{c.From, c.Target, false})
		}
	}
	return all
}

// OptionError reports an option that is invalid or that the program under test does not support.
// The command exits with code 254.
type OptionError struct {
	// Option is the option as it was given, and Why is the problem with it.
	Option, Why string
}

// Error returns the option and the problem on one line.
func (e *OptionError) Error() string { return e.Option + ": " + e.Why }

// ProbeMembership starts a throwaway node to check that the program supports the admin protocol.
// The error AdminNotNow counts as support.
func ProbeMembership(ctx context.Context, cfg process.Config) error {
	said := "nothing within " + adminProbeLimit.String()
	known := false
	err := probe(ctx, cfg, func(c *process.Cluster) {
		ctx, cancel := context.WithTimeout(c.Ctx, adminProbeLimit)
		defer cancel()
		client := c.Net.AddClient()
		for ctx.Err() == nil {
			call := &Call{Type: AdminConfiguration}
			r, err := client.Ask(ctx, c.Nodes[0], call.Type, nil)
			if err != nil {
				return
			}
			f := call.Interpret(r, c.Nodes)
			known = f == nil && (call.Code == 0 || call.Code == AdminNotNow)
			if call.Code != AdminNotNow {
				said = protocol.Excerpt(r.Line)
				return
			}
			if !clock.Sleep(ctx, minStatusLimit) {
				return
			}
		}
	})
	if known || err != nil || ctx.Err() != nil {
		return nil // the real test reports a program that does not start
	}
	return &OptionError{
		Option: "--nemesis membership",
		Why:    fmt.Sprintf("the node program does not support the admin protocol: its reply to %q was %s", AdminConfiguration, said),
	}
}
