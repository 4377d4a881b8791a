// A node for the Raft course. Your code goes into the type Raft; the rest is plumbing.
//
// Handlers, timers and callbacks run one at a time, so you need neither locks nor goroutines. None
// of them may block: use After instead of sleeping. Stdout carries the messages, so print with Log.
//
// For 'maelraft search', the same inputs must give the same messages: range over slices, such as
// Peers, and not over maps, whose order is random. The search restarts a node by making a new Raft,
// so keep no file open between handlers.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"sort"
	"time"
)

// ---- Your node ----

// Raft is your node. All of its state belongs here, not in global variables.
type Raft struct {
	node *Node
}

// OnStart runs once, after init and before any other handler. Start your timers here.
func (r *Raft) OnStart() {
	// TODO: see 'maelraft help raft-election'.
}

// OnRequestVote handles a candidate's request.
func (r *Raft) OnRequestVote(request Message, args RequestVote) {
	// TODO: r.node.Reply(request, "request_vote_res", RequestVoteRes{...})
}

// OnAppendEntries handles a leader's heartbeat or entries.
func (r *Raft) OnAppendEntries(request Message, args AppendEntries) {
	// TODO: r.node.Reply(request, "append_entries_res", AppendEntriesRes{...})
}

// OnInstallSnapshot handles a leader's snapshot. Only the sixth stage needs it.
func (r *Raft) OnInstallSnapshot(request Message, args InstallSnapshot) {
	// TODO: see 'maelraft help raft-snapshots'.
}

// OnClientRequest handles a read, write or cas, from a client or forwarded by another node.
func (r *Raft) OnClientRequest(request Message, op Op) {
	// TODO: see 'maelraft help raft-replication'.
	r.node.ReplyError(request, TemporarilyUnavailable, "this node serves no clients yet")
}

// ---- The messages of the course. Node adds type, msg_id and in_reply_to. ----

// Op is a read, write or cas, as 'maelraft help lin-kv' shows it.
type Op struct {
	Type  string `json:"type"`
	Key   any    `json:"key"`
	Value any    `json:"value,omitempty"`
	From  any    `json:"from,omitempty"`
	To    any    `json:"to,omitempty"`
}

// Entry is an entry of the log.
type Entry struct {
	Term int `json:"term"`
	Op   *Op `json:"op"`
}

// RequestVote is the body of "request_vote".
type RequestVote struct {
	Term         int    `json:"term"`
	CandidateID  string `json:"candidate_id"`
	LastLogIndex int    `json:"last_log_index"`
	LastLogTerm  int    `json:"last_log_term"`
}

// RequestVoteRes is the body of "request_vote_res".
type RequestVoteRes struct {
	Term        int  `json:"term"`
	VoteGranted bool `json:"vote_granted"`
}

// AppendEntries is the body of "append_entries".
type AppendEntries struct {
	Term         int     `json:"term"`
	LeaderID     string  `json:"leader_id"`
	PrevLogIndex int     `json:"prev_log_index"`
	PrevLogTerm  int     `json:"prev_log_term"`
	Entries      []Entry `json:"entries"`
	LeaderCommit int     `json:"leader_commit"`
}

// AppendEntriesRes is the body of "append_entries_res".
type AppendEntriesRes struct {
	Term    int  `json:"term"`
	Success bool `json:"success"`
}

// InstallSnapshot is the body of "install_snapshot".
type InstallSnapshot struct {
	Term              int             `json:"term"`
	LeaderID          string          `json:"leader_id"`
	LastIncludedIndex int             `json:"last_included_index"`
	LastIncludedTerm  int             `json:"last_included_term"`
	Data              json.RawMessage `json:"data"` // the store, as any JSON
}

// InstallSnapshotRes is the body of "install_snapshot_res".
type InstallSnapshotRes struct {
	Term int `json:"term"`
}

// Error codes. Each of these promises that the request had no effect, and never will.
const (
	NotSupported           = 10
	TemporarilyUnavailable = 11
	KeyDoesNotExist        = 20
	PreconditionFailed     = 22
)

// ---- What your node can call ----

// Message is a received message. Its Type and Body can be passed to RPC or Reply to forward it.
type Message struct {
	Src  string          `json:"-"`
	Type string          `json:"type"`
	Body json.RawMessage `json:"-"` // see Decode

	MsgID     *int `json:"msg_id"`      // nil if the sender expects no reply
	InReplyTo *int `json:"in_reply_to"` // nil in a request
}

// Decode returns the body of a message as a T, as in Decode[RequestVoteRes](reply).
func Decode[T any](m Message) T {
	var body T
	must(json.Unmarshal(m.Body, &body))
	return body
}

// Timer is an action that waits for its time.
type Timer struct {
	due       time.Duration
	action    func()
	cancelled bool
}

// Cancel keeps the action from running. It does nothing for a nil timer.
func (t *Timer) Cancel() {
	if t != nil {
		t.cancelled = true
	}
}

// Node gives your code its identity, the time, random numbers, timers and the network.
type Node struct {
	ID      string
	NodeIDs []string      // all nodes, this one included
	Peers   []string      // the other nodes
	DataDir string        // "" without --data-dir
	Now     time.Duration // the time of the current event; read no other clock
	Random  *rand.Rand    // use no other source of randomness

	timers    []*Timer // the earliest first
	callbacks map[int]func(reply Message)
	lastMsgID int
	raft      *Raft
}

// After runs action once after a delay, unless the timer is cancelled.
func (n *Node) After(delay time.Duration, action func()) *Timer {
	timer := &Timer{due: n.Now + delay, action: action}
	n.timers = slices.Insert(n.timers, n.countDue(timer.due), timer)
	return timer
}

// Send sends a message that expects no reply. A body is a struct, a map or nil.
func (n *Node) Send(dest, msgType string, body any) {
	n.write(dest, body, map[string]any{"type": msgType})
}

// RPC sends a request. onReply runs at most once: perhaps much later, perhaps never.
// The reply may have the type "error", and then has no term.
func (n *Node) RPC(dest, msgType string, body any, onReply func(reply Message)) {
	n.lastMsgID++
	n.callbacks[n.lastMsgID] = onReply
	n.write(dest, body, map[string]any{"type": msgType, "msg_id": n.lastMsgID})
}

// Reply answers a request, unless its sender expects no reply.
func (n *Node) Reply(request Message, msgType string, body any) {
	if request.MsgID != nil {
		n.write(request.Src, body, map[string]any{"type": msgType, "in_reply_to": *request.MsgID})
	}
}

// ReplyError answers a request with an error.
func (n *Node) ReplyError(request Message, code int, text string) {
	n.Reply(request, "error", map[string]any{"code": code, "text": text})
}

// Log writes a line to stderr, which the bench keeps in the node's log.
func (n *Node) Log(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	fmt.Fprintf(os.Stderr, "%d ms %s: %s\n", n.Now.Milliseconds(), n.ID, text)
}

// ---- The event loop. To add a message type, add a case to dispatch. ----

type initBody struct {
	NodeID      string   `json:"node_id"`
	NodeIDs     []string `json:"node_ids"`
	VirtualTime *struct {
		Seed uint64 `json:"seed"`
	} `json:"virtual_time"`
}

type initOK struct {
	VirtualTime bool `json:"virtual_time,omitempty"`
}

// input is a line of stdin.
type input struct {
	now     *int64   // in microseconds; nil on the wall clock
	message *Message // nil if only the time has changed
}

func (n *Node) dispatch(m Message) {
	if m.InReplyTo != nil {
		if onReply, ok := n.callbacks[*m.InReplyTo]; ok {
			delete(n.callbacks, *m.InReplyTo)
			onReply(m)
		}
		return
	}
	switch m.Type {
	case "init":
		n.Reply(m, "init_ok", initOK{VirtualTime: Decode[initBody](m).VirtualTime != nil})
	case "request_vote":
		n.raft.OnRequestVote(m, Decode[RequestVote](m))
	case "append_entries":
		n.raft.OnAppendEntries(m, Decode[AppendEntries](m))
	case "install_snapshot":
		n.raft.OnInstallSnapshot(m, Decode[InstallSnapshot](m))
	case "read", "write", "cas":
		n.raft.OnClientRequest(m, Decode[Op](m))
	default:
		n.ReplyError(m, NotSupported, "unknown type "+m.Type)
	}
}

// step advances the time, handles the message, if any, and runs the timers that are due.
func (n *Node) step(now time.Duration, m *Message) {
	n.Now = now
	if m != nil {
		n.dispatch(*m)
	}
	due := n.timers[:n.countDue(now)]
	n.timers = n.timers[len(due):]
	for _, timer := range due {
		if !timer.cancelled {
			timer.action()
		}
	}
}

// countDue returns how many timers are due at the given time.
func (n *Node) countDue(at time.Duration) int {
	return sort.Search(len(n.timers), func(i int) bool { return n.timers[i].due > at })
}

// nextDue returns when the next timer is due, if there is one.
func (n *Node) nextDue() (due time.Duration, ok bool) {
	for _, timer := range n.timers {
		if !timer.cancelled {
			return timer.due, true
		}
	}
	return 0, false
}

// write prints a message whose body has the fields of both body and header.
func (n *Node) write(dest string, body any, header map[string]any) {
	encoded, err := json.Marshal(body)
	must(err)
	var fields map[string]json.RawMessage
	must(json.Unmarshal(encoded, &fields))
	for name, value := range fields {
		if name != "type" && name != "msg_id" && name != "in_reply_to" {
			header[name] = value
		}
	}
	message := map[string]any{"src": n.ID, "dest": dest, "body": header}
	must(json.NewEncoder(os.Stdout).Encode(message))
}

func startNode(init *Message, dataDir string, now time.Duration) *Node {
	body := Decode[initBody](*init)
	seed := rand.Uint64()
	if body.VirtualTime != nil {
		seed = body.VirtualTime.Seed
	}
	isOwn := func(id string) bool { return id == body.NodeID }
	n := &Node{
		ID:        body.NodeID,
		NodeIDs:   body.NodeIDs,
		Peers:     slices.DeleteFunc(slices.Clone(body.NodeIDs), isOwn),
		DataDir:   dataDir,
		Now:       now,
		Random:    rand.New(rand.NewPCG(seed, 0)),
		callbacks: map[int]func(Message){},
	}
	// With a random start, a reply to a request from before a restart matches no new request.
	n.lastMsgID = n.Random.IntN(1e9)
	n.raft = &Raft{node: n}
	n.step(now, init)
	n.raft.OnStart()
	return n
}

// takeTurn handles an input in virtual time, where the bench tells the time and each init restarts.
func takeTurn(node *Node, in input, dataDir string) *Node {
	now := time.Duration(*in.now) * time.Microsecond
	if in.message != nil && in.message.Type == "init" {
		node = startNode(in.message, dataDir, now)
	} else {
		node.step(now, in.message)
	}
	var wake any
	if due, ok := node.nextDue(); ok {
		wake = due.Microseconds() + 1 // rounded up
	}
	must(json.NewEncoder(os.Stdout).Encode(map[string]any{"wake": wake}))
	return node
}

// readStdin passes the inputs to the event loop, and closes the channel after the last.
func readStdin(inputs chan<- input) {
	decoder := json.NewDecoder(os.Stdin)
	for {
		var line struct {
			Now  *int64          `json:"now"`
			Src  string          `json:"src"`
			Body json.RawMessage `json:"body"`
		}
		err := decoder.Decode(&line)
		if errors.Is(err, io.EOF) {
			close(inputs)
			return
		}
		must(err)
		in := input{now: line.Now}
		if line.Body != nil {
			in.message = &Message{Src: line.Src, Body: line.Body}
			must(json.Unmarshal(line.Body, in.message))
		}
		inputs <- in
	}
}

// must stops the node after an error. The bench then quotes its stderr.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	dataDir := flag.String("data-dir", "", "the directory for the persistent state")
	flag.Parse()
	started := time.Now()
	clock := func() time.Duration { return time.Since(started) }

	inputs := make(chan input)
	go readStdin(inputs) // only reads; your code runs in the loop below
	var node *Node
	var alarm <-chan time.Time // stays nil in virtual time
	for {
		in, open := input{}, true
		select {
		case <-alarm:
		case in, open = <-inputs:
		}
		switch {
		case !open:
			return
		case in.now != nil:
			node = takeTurn(node, in, *dataDir)
			continue
		case node != nil:
			node.step(clock(), in.message)
		case in.message.Type == "init":
			node = startNode(in.message, *dataDir, clock())
		default:
			continue // a message before init counts as lost
		}
		if due, ok := node.nextDue(); ok {
			alarm = time.After(due - clock())
		}
	}
}
