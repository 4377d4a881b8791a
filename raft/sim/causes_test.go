package sim_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/sim"
)

// Under all faults, each line about a role has a cause. The cause agrees with the messages that the
// network has delivered to the node, and with their times. The tests in raft/causes_test.go reach
// each cause for certain.
func TestLoggedCausesAreTrue(t *testing.T) {
	counts := map[string]int{}
	for seed := *first; seed < *first+max(seedCount()/5, 10); seed++ {
		o := newObserver(chosen.draw(seed, *span), counts)
		if err := chosen.check(o.w.swarm.Faults); err != nil {
			t.Fatal(err)
		}
		if err := o.w.run(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	t.Logf("lines by cause: %v", counts)
}

// roleLine is a line about a node's role. Like all times here, at is by that node's clock.
type roleLine struct {
	role   raft.Role
	term   raft.Term
	leader raft.NodeID
	cause  string
	at     time.Duration
}

// receipt is a message that the network has delivered.
type receipt struct {
	from raft.NodeID
	term raft.Term
	kind string
	at   time.Duration

	lostQuorum bool // of a TimeoutNow
}

func (r receipt) isHeartbeat() bool {
	return r.kind == "AppendRequest" || r.kind == "InstallSnapshot"
}

// observed is what the test has seen of one run of a node.
type observed struct {
	id          raft.NodeID
	lines       []roleLine // the last one has the role before the line that is being judged
	receipts    []receipt
	slowLeaders []raft.NodeID // about which the node has warned
}

// observer compares the logs of a cluster with its trace.
type observer struct {
	w       *workload
	nodes   map[raft.NodeID]*observed
	exited  map[[2]raft.NodeID]bool // the first node was notified of the second one's exit
	targets map[target]bool
	counts  map[string]int // of the lines, by cause
}

// target is a node that has received a kind of TimeoutNow in a term.
type target struct {
	id         raft.NodeID
	term       raft.Term
	lostQuorum bool
}

const (
	// transferring are the faults that can start a leadership transfer.
	transferring = sim.Transfers | sim.Members | sim.Strandings | sim.OperationalFaults
	// uncounted are the faults under which a leader counts a peer as alive without a message in the
	// trace: a new member, or one whose message is still arriving.
	uncounted = sim.Members | sim.Strandings | sim.Rejoins | sim.Rumours | sim.Thin
)

func newObserver(s sim.Swarm, counts map[string]int) *observer {
	o := &observer{
		nodes: map[raft.NodeID]*observed{}, exited: map[[2]raft.NodeID]bool{},
		targets: map[target]bool{}, counts: counts,
	}
	settings := raft.Settings{Log: slog.New(nodeLog{observer: o})}
	drawCompaction(&settings, s.Seed)
	s = drawReadMode(&settings, s)
	o.w = assemble(s, settings, rand.New(rand.NewPCG(s.Seed, 1)))
	o.w.clients, o.w.pause, o.w.largeShare = len(o.w.IDs), time.Second, 0
	o.w.Trace = o.recordEvent
	return o
}

func (o *observer) now(id raft.NodeID) time.Duration {
	if o.w == nil {
		return 0 // the cluster is being built
	}
	return o.w.LocalTime(id)
}

// recordEvent records the lines of the trace that show an input of a node.
func (o *observer) recordEvent(line string) {
	words := strings.Fields(line)[1:]
	switch {
	case words[0] == "recv": // recv n1>n2 in term 3: Kind{...
		from, to, _ := strings.Cut(words[1], ">")
		n := o.nodes[raft.NodeID(to)]
		r := receipt{from: raft.NodeID(from), at: o.now(n.id)}
		_, _ = fmt.Sscanf(words[4], "%d:", &r.term)
		r.kind, _, _ = strings.Cut(words[5], "{")
		r.lostQuorum = strings.HasPrefix(words[5], "TimeoutNow{LostQuorum:true}")
		n.receipts = append(n.receipts, r)
		if r.kind == "TimeoutNow" {
			o.targets[target{n.id, r.term, r.lostQuorum}] = true
		}
	case strings.HasSuffix(line, "has exited"): // n1 is notified that n2 has exited
		o.exited[[2]raft.NodeID{raft.NodeID(words[0]), raft.NodeID(words[4])}] = true
	}
}

// nodeLog is the log handler of a node.
type nodeLog struct {
	*observer
	node *observed
}

func (l nodeLog) Enabled(context.Context, slog.Level) bool { return true }
func (l nodeLog) WithGroup(string) slog.Handler            { return l }

// WithAttrs is called at each start of a node, with its ID.
func (l nodeLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	l.node = &observed{id: raft.NodeID(attrs[0].Value.String())}
	l.nodes[l.node.id] = l.node
	return l
}

func (l nodeLog) Handle(_ context.Context, r slog.Record) error {
	fields, n := map[string]any{}, l.node
	for a := range r.Attrs {
		fields[a.Key] = a.Value.Any()
	}
	line := roleLine{role: raft.Role(r.Message), at: l.now(n.id)}
	line.term, _ = fields["term"].(raft.Term)
	line.leader, _ = fields["leader"].(raft.NodeID)
	line.cause, _ = fields["cause"].(string)
	switch line.role {
	case raft.Follower, raft.Candidate, raft.Leader:
		if !l.isTrue(n, line) {
			l.w.Violate("true causes", "%s logs %+v after %+v, and has received %+v", n.id, line,
				n.lines[max(0, len(n.lines)-2):], n.receipts[max(0, len(n.receipts)-8):])
		}
		l.counts[digits.ReplaceAllString(line.cause, "#")]++
		n.lines = append(n.lines, line)
	default:
		if strings.Contains(r.Message, "are slow") {
			n.slowLeaders = append(n.slowLeaders, line.leader)
		}
	}
	return nil
}

var digits = regexp.MustCompile(`\d[^ ,]*`)

// isTrue reports whether the observations support the cause in a node's next line.
func (o *observer) isTrue(n *observed, line roleLine) bool {
	if len(n.lines) == 0 {
		return line.cause == "start of the node"
	}
	before := n.lines[len(n.lines)-1]
	switch {
	case line.role == raft.Candidate:
		return slices.Contains(o.electionCauses(n, before, line.at), line.cause)
	case line.role == raft.Leader:
		return line.cause == "votes from a majority" && o.hasQuorum(n, func(r receipt) bool {
			return r.kind == "VoteReply" && r.term == line.term
		})
	case line.leader == "" && line.term == before.term:
		return before.role == raft.Leader && o.explainsStepDown(n, before, line)
	}
	input := n.receipts[len(n.receipts)-1]
	if input.term != line.term || input.at != line.at {
		return false
	}
	if line.leader != "" {
		return input.isHeartbeat() && line.cause == "heartbeat from the leader "+string(input.from)
	}
	detail, isHigherTerm := strings.CutPrefix(line.cause, "higher term from "+string(input.from))
	if !isHigherTerm {
		return false
	}
	switch detail {
	case "":
		return true
	case ", the target of a leadership transfer":
		return o.targets[target{input.from, input.term - 1, false}]
	case ", the successor of a leader without a majority":
		return o.targets[target{input.from, input.term - 1, true}]
	}
	return false
}

// electionCauses returns the causes that are true of a node that campaigns at a time.
func (o *observer) electionCauses(n *observed, before roleLine, now time.Duration) []string {
	silence := (now - before.at).Milliseconds()
	if len(n.lines) == 1 {
		return []string{fmt.Sprintf("no leader known for %d ms since the start", silence)}
	}
	leader := before.leader
	if leader == "" {
		return []string{fmt.Sprintf("no leader known for %d ms in term %d", silence, before.term)}
	}
	input := n.receipts[len(n.receipts)-1]
	if input.kind == "TimeoutNow" && input.at == now && input.from == leader {
		if input.lostQuorum {
			return []string{fmt.Sprintf("the leader %s has stepped down for lack of a majority", leader)}
		}
		return []string{fmt.Sprintf("leadership transfer from %s", leader)}
	}
	for _, r := range n.receipts {
		if r.isHeartbeat() && r.term == before.term {
			silence = (now - r.at).Milliseconds()
		}
	}
	causes := []string{fmt.Sprintf("no heartbeat from the leader %s for %d ms", leader, silence)}
	if o.exited[[2]raft.NodeID{n.id, leader}] {
		causes = append(causes, fmt.Sprintf("the leader %s seems to have exited", leader))
	}
	if slices.Contains(n.slowLeaders, leader) {
		causes = append(causes, fmt.Sprintf("the leader %s is slow", leader))
	}
	return causes
}

// explainsStepDown reports whether a leader's cause for stepping down in its own term is true.
func (o *observer) explainsStepDown(n *observed, before, line roleLine) bool {
	var ms time.Duration
	if _, err := fmt.Sscanf(line.cause, "no reply from a majority for %d ms", &ms); err == nil {
		return o.lacksQuorumSince(n, before, line.at-ms*time.Millisecond)
	}
	var to raft.NodeID
	const unfinished = "leadership transfer to %s did not finish"
	if _, err := fmt.Sscanf(line.cause, unfinished, &to); err == nil {
		return to != n.id && slices.Contains(o.w.IDs, to) && o.w.swarm.Faults&transferring != 0
	}
	return line.cause == "removal of this node from the voters" && !o.config(n).Votes(n.id)
}

// lacksQuorumSince reports whether a majority has last replied to a leader at the given time.
func (o *observer) lacksQuorumSince(n *observed, elected roleLine, since time.Duration) bool {
	if since < elected.at || o.hasQuorum(n, func(r receipt) bool {
		return r.kind == "AppendReply" && r.term == elected.term && r.at > since
	}) {
		return false
	}
	if o.w.swarm.Faults&uncounted != 0 {
		return true
	}
	since -= time.Millisecond // the log rounds down
	return since < elected.at || o.hasQuorum(n, func(r receipt) bool { return r.at > since })
}

// hasQuorum reports whether a node and the senders of some of its receipts are a majority.
func (o *observer) hasQuorum(n *observed, counts func(receipt) bool) bool {
	return o.config(n).Quorum(func(id raft.NodeID) bool {
		return id == n.id || slices.ContainsFunc(n.receipts, func(r receipt) bool {
			return r.from == id && counts(r)
		})
	})
}

func (o *observer) config(n *observed) *core.Configuration {
	status := o.w.Node(n.id).Status()
	return &status.Configuration
}
