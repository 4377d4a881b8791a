// Package raftcheck checks the messages of a run against the rules of Raft. It sees no node's
// state, and reports only what the messages prove.
//
// The check replays the sends and deliveries in the order in which the bench saw them, and keeps
// two kinds of knowledge about each node: what it certainly had, from the messages that it sent,
// and what it may have had, from the messages that were delivered to it. A violation is an action
// that contradicts the first, or that the second cannot justify.
//
// A node may handle a message long after its delivery, and its threads may write their output in
// any order. So the order of two messages from one node proves nothing by itself. The state behind
// message A precedes the state behind message B only if one of these holds:
//
//   - A was sent before the request that B answers was delivered.
//   - A was sent before the node restarted, and B after it.
//   - A was sent first and has the lower term.
//   - B is a reply of Maelraft, which writes its replies in order.
package raftcheck

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
)

// Cluster describes the nodes of a run.
type Cluster struct {
	// Nodes lists their names.
	Nodes []string
	// ChangesMembers reports that the test asked for membership changes.
	ChangesMembers bool
	// Names maps the nodes' own names for types and fields.
	Names raftmsg.Names
	// Wipe is the time at which a node first lost its disk, or nil. The check ends there.
	Wipe *time.Duration
	// Premise and HasDirectories decide which findings are only warnings. A node without a
	// directory need not keep its state in a restart.
	Premise        Premise
	HasDirectories bool
}

// FirstWipe returns the value for Cluster.Wipe.
func FirstWipe(h *history.History) *time.Duration {
	for _, n := range h.Notes {
		if n.F == "start-"+faultplan.Wipe {
			return &n.Time
		}
	}
	return nil
}

// Result is the outcome of a check.
type Result struct {
	result.Raft
	// Inconclusive says why a run without findings still cannot be called a correct Raft.
	Inconclusive []string
	// Unchecked has the lack of each rule that was not checked, by the rule's name.
	Unchecked map[string]Lack
	// Members is a sign of a change of members that the bench cannot follow.
	Members Suspicion
	// HidesSnapshots reports that snapshots may travel in messages that the bench cannot read.
	HidesSnapshots bool
}

// Check reads a journal in the format of messages.jsonl and checks it.
func Check(messages io.Reader, cluster Cluster) (Result, error) {
	j, err := readJournal(messages, cluster)
	if err != nil {
		return Result{}, err
	}
	conventions := inferConventions(j)
	c := replay(j, takeSurvey(j, cluster))
	c.withdrawByConvention(j, conventions)
	c.checkCommands(j)
	c.withdrawByUnreadable(j)
	c.withdrawByVoteTypes(j)
	c.dropWarnings()
	c.addCaveats()
	r := c.result(j.note)
	r.Names, r.Members, r.HidesSnapshots = cluster.Names.String(), c.members, c.hidesSnapshots
	return r, nil
}

func replay(j *journal, s survey) *checker {
	c := &checker{
		survey: s, nodes: map[string]*node{}, reigns: map[nodeTerm]*reign{},
		leaders: map[int64]*reign{}, tree: newTree(),
		counts: map[*rule]int{}, proven: map[*rule]int{},
		seen: map[fault]bool{}, withdrawn: map[*rule]Lack{},
		clients: clients{requests: map[rpc]*message{}, proposed: map[string][]position{}},
	}
	for _, name := range j.nodes {
		c.nodes[name] = newNode(name)
	}
	for i, e := range j.events {
		c.now = i + 1
		if e.isDelivery {
			c.delivered(e.message)
		} else {
			c.sent(e.message)
		}
	}
	return c
}

// checker is the state of the replay.
type checker struct {
	survey
	now int // the number of the current event; all moments are such numbers

	nodes   map[string]*node
	reigns  map[nodeTerm]*reign
	inOrder []*reign         // by their first message
	leaders map[int64]*reign // the first of each term
	tree    tree
	initial int64 // the log up to this index is older than the first leader
	commit  claim // the highest entry that a leader has announced as committed
	// committers are the leaders that have committed, unless a later commit implies theirs.
	committers []*reign
	commitTerm int64 // the highest term of any of them
	justified  int64 // the highest index that any leader may have committed
	clients    clients
	counts     map[*rule]int
	proven     map[*rule]int // counts only the violations that are in no doubt
	seen       map[fault]bool
	findings   []result.RaftFinding
	withdrawn  map[*rule]Lack // why the findings of a rule were withdrawn

	refusesRivals bool // some node has refused a candidate in a term in which it had voted
	keepsLogs     bool // some node has shown an entry from before its restart
	hasRestarts   bool // some node has been sent a second init

	// ownCommits is why a new leader may know of more commits than Figure 2 tells it.
	ownCommits doubt
}

type nodeTerm struct {
	node string
	term int64
}

// node is what the messages reveal about one node.
type node struct {
	name      string
	startedAt int // when its current process was sent init
	requests  requests
	reign     *reign // its latest

	terms     []*message                    // its first message of each new highest term
	promises  []*message                    // the same, of the messages that make a promise
	votes     map[int64]vote                // by term
	campaigns map[int64]*message            // its first RequestVote of each term
	voters    map[int64]map[string]*message // the granted votes that it has received, by term

	holds      []claim           // entries that its log certainly has, in ascending order
	counted    claim             // the last entry whose commit needed its own copy as the leader
	lastShort  *message          // its last acceptance, if that request ended before its log
	seen       map[position]bool // entries that it has sent or received
	seenUpTo   int64             // the last index of any snapshot that it has sent or received
	leaderTerm int64             // the highest term of a leader's request that was delivered to it
	toldTerm   int64             // the highest term of a reply that was delivered to it
	knownUpTo  int64             // the highest commit index that it may know
	heldUpTo   int64             // the highest index that was ever in holds
	snapshots  []delivery        // the InstallSnapshots that it has received

	tookBackCampaign bool // see doubtOfFall

	// These are only for the circumstances of a violation.
	heardLeaderAt int                  // when a leader's request was last delivered to it
	grewAt        int                  // when it last accepted a request or sent one as the leader
	replacedAt    int                  // when a request last conflicted with an entry that it held
	voteReplies   map[int64][]*message // all that it has received, by the term of its last campaign
	campaignTerm  int64                // of its last campaign
	aheadOfLog    []*message           // the accepted requests whose leaderCommit exceeds their end
}

func newNode(name string) *node {
	return &node{
		name: name, requests: newRequests(), votes: map[int64]vote{},
		campaigns: map[int64]*message{}, voters: map[int64]map[string]*message{},
		seen: map[position]bool{}, voteReplies: map[int64][]*message{},
	}
}

// sent checks a message against what its sender had, or may have had, at that moment.
func (c *checker) sent(m *message) {
	m.sentAt = c.now
	if m.Kind == 0 {
		c.sentOther(m)
		return
	}
	if m.isForwarded {
		return
	}
	n := c.nodes[m.From]
	c.findRequest(n, m)
	c.checkTerm(n, m)
	switch m.Kind {
	case raftmsg.RequestVote:
		c.campaigned(n, m)
	case raftmsg.VoteReply:
		c.voted(n, m)
	case raftmsg.AppendEntries:
		n.see(m)
		n.grewAt = c.now
		c.replicated(n, c.reignOf(n, m), m)
	case raftmsg.InstallSnapshot:
		n.see(m)
		c.checkLabel(c.reignOf(n, m), m)
	case raftmsg.AppendReply:
		c.answeredAppend(n, m)
	}
}

// sentOther handles a message between a node and a client.
func (c *checker) sentOther(m *message) {
	if n := c.nodes[m.To]; n != nil && m.Type == "init" {
		c.hasRestarts = c.hasRestarts || n.startedAt > 0
		n.startedAt, n.requests = c.now, newRequests()
		c.dropUnstored(n)
		return
	}
	c.sentClientMessage(m)
}

// delivered records what the receiver of a message may know from now on.
func (c *checker) delivered(m *message) {
	n := c.nodes[m.To]
	n.noteTerm(m)
	switch m.Kind {
	case raftmsg.RequestVote:
		n.requests.add(m, c.now)
	case raftmsg.VoteReply:
		n.countVote(m)
	case raftmsg.AppendEntries:
		n.requests.add(m, c.now)
		c.offer(n, m)
	case raftmsg.InstallSnapshot:
		c.offerSnapshot(n, m)
	case raftmsg.AppendReply:
		c.countAcknowledgement(m)
	case raftmsg.SnapshotReply: // it proves no copy, but a leader may mistake it for one
		if r := c.reigns[nodeTerm{m.To, m.Term}]; r != nil {
			r.acknowledgedAt[m.From] = c.now
		}
	}
}

// fault identifies a violation, so that its repetitions count once.
type fault struct {
	rule *rule
	nodeTerm
	isProven bool
}

// maxFindings is how many findings of each rule are kept, besides those in new circumstances.
const maxFindings = 3

// violated records that a node broke a rule. The first message of the proof is the one that
// completes it. Nil messages are left out.
func (c *checker) violated(
	r *rule, how Circumstance, culprit string, proof []*message, format string, args ...any,
) {
	c.violatedUnless(certain, r, how, culprit, proof, format, args...)
}

// violatedUnless is violated for messages that a correct variant of Raft may also send.
func (c *checker) violatedUnless(
	d doubt, r *rule, how Circumstance, culprit string, proof []*message,
	format string, args ...any,
) {
	proof = slices.DeleteFunc(proof, func(m *message) bool { return m == nil })
	d = cmp.Or(c.doubtOfRun(r, c.nodes[culprit], proof), d).when(c.premise != PaperRaft)
	if !c.count(fault{r, nodeTerm{culprit, proof[0].Term}, d == certain}, how) {
		return
	}
	finding := result.RaftFinding{
		Rule: r.name, Section: r.section, Text: fmt.Sprintf(format, args...), At: proof[0].time,
		Nodes: []string{culprit}, Circumstance: how, Warning: string(d),
	}
	slices.SortFunc(proof, func(a, b *message) int { return a.id - b.id })
	for _, m := range slices.Compact(proof) {
		if m.From == culprit && c.nodes[culprit].restartedSince(m) {
			finding.Promise = promiseOf(m)
		}
		finding.Messages = append(finding.Messages, m.id)
		finding.Proof = append(finding.Proof, describe(m))
		for _, name := range []string{m.From, m.To} {
			if c.nodes[name] != nil && !slices.Contains(finding.Nodes, name) {
				finding.Nodes = append(finding.Nodes, name)
			}
		}
	}
	c.findings = append(c.findings, finding)
}

// count counts a violation if it is new, and reports whether to keep a finding for it.
func (c *checker) count(f fault, how Circumstance) bool {
	if c.seen[f] || c.whyUnchecked(f.rule) != "" {
		return false
	}
	c.seen[f] = true
	c.counts[f.rule]++
	count := c.counts[f.rule]
	if f.isProven {
		c.proven[f.rule]++
		count = c.proven[f.rule]
	}
	isKnown := slices.ContainsFunc(c.findings, func(kept result.RaftFinding) bool {
		return kept.Rule == f.rule.name && (how == Undecided || kept.Circumstance == how)
	})
	return count <= maxFindings || !isKnown
}

func (c *checker) result(note string) Result {
	slices.SortStableFunc(c.findings, func(a, b result.RaftFinding) int {
		return cmp.Compare(a.At, b.At)
	})
	c.reviseCircumstances()
	r := Result{
		Messages: c.messages, Findings: c.findings, Note: note, Unreadable: c.unreadable,
		Unchecked: map[string]Lack{},
	}
	if note != "" {
		r.Inconclusive = []string{note}
	}
	for _, rule := range rules {
		lack := cmp.Or(c.withdrawn[rule], c.lackOf(rule))
		why := lack.String()
		r.Rules = append(r.Rules, result.RaftRule{
			Name: rule.name, Section: rule.section, Statement: rule.statement,
			Checked: why == "", Why: why, Violations: c.counts[rule],
		})
		if why == "" {
			continue
		}
		r.Unchecked[rule.name] = lack
		if !lack.Optional && !slices.Contains(r.Inconclusive, why) {
			r.Inconclusive = append(r.Inconclusive, why)
		}
	}
	return r
}

// CheckDir checks the journal in the directory of a run.
func CheckDir(dir string, cluster Cluster) (Result, error) {
	file, err := os.Open(filepath.Join(dir, network.MessagesFile))
	if err != nil {
		return Result{}, err
	}
	defer func() { _ = file.Close() }() // it was only read
	return Check(file, cluster)
}

// Rules returns the rules that the bench checks. Even the result for no messages lists them.
func Rules() []result.RaftRule {
	found, _ := Check(strings.NewReader(""), Cluster{}) // reading cannot fail
	return found.Rules
}

// RuleNames returns the names of the Rules.
func RuleNames() (names []string) {
	for _, r := range Rules() {
		names = append(names, r.Name)
	}
	return names
}
