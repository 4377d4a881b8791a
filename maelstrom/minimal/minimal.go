// Package minimal is a whole lin-kv node in one file: Maelstrom's official Go client carries Raft
// RPCs and client requests into package core, behind one mutex. `maelraft minimal` runs it. This
// package is for readers.
//
// Read it from top to bottom, with Figure 2 of https://raft.github.io/raft.pdf beside you. Package
// core has the rules of that figure. This file gives it a clock, a network, a disk and a state
// machine. A write takes this path:
//
//  1. serve gets the request, and submit appends it to the leader's log.
//  2. flush saves the new entry, and sends it to the followers in AppendEntries.
//  3. At each follower, receive hands the RPC to the core. flush saves the entry, and then replies.
//  4. At the leader, receive hands the replies to the core, which commits the entry once a majority
//     has it. The followers learn that from the next AppendEntries.
//  5. On every node, flush passes the committed entry to apply, which executes it.
//  6. On the node that the client asked, apply wakes serve, which replies.
//
// The full node, which `maelraft` runs without a command, has the same core. It adds:
//
//	snapshots, so that the log does not grow for ever    raft/snapshots.go
//	reads without a log entry                            raft/reads.go, raft/lease.go
//	pre-vote, which protects a healthy leader            raft/prevote.go
//	membership changes                                   raft/membership.go
//	client retries that count once                       raft/session
//	group commit, and no I/O under the mutex             raft/driver
//	a log on disk with checksums and a lock              raft/wal
//	any state machine, large values and exact numbers    maelstrom/service, maelstrom/internal/node
//	limits on the requests in flight                     maelstrom/internal/stdio
//	survival of bad input                                maelstrom/internal/stdio/gate.go
//
// This node trusts its peers, and the official client ends it at a line that is not a message, has
// an unknown type, or is longer than 64 KiB.
package minimal

import (
	"bufio"
	"bytes"
	cryptorand "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/kv"
	"maelraft/raft/core"
)

const (
	tickInterval    = 10 * time.Millisecond
	electionTimeout = 300 * time.Millisecond // the core draws each timeout from 300 to 600 ms
	requestTimeout  = 900 * time.Millisecond // Maelstrom's clients wait for at least a second
)

// Command is the command line of `maelraft minimal`.
type Command struct {
	DataDir string `help:"Directory for the term, vote and log, which nodes may share. Without it, the node refuses a restart." placeholder:"DIR"`

	// The lessons of `maelraft learn` use these.
	Slow     bool `help:"Use election timeouts of 1 to 2 s, and send heartbeats every 250 ms."`
	OneEntry bool `help:"Send at most one entry in each AppendEntries."`
}

// Run runs a node on stdin and stdout, until stdin ends or the node fails.
func (c *Command) Run() error {
	return newNode(maelstrom.NewNode(), *c, rand.Uint64()).run()
}

// Part 1: the node and its mutex.

// node is one server. The official client runs each handler in a new goroutine, so messages are
// handled concurrently and in any order. Raft tolerates the reordering, and mu does the rest.
type node struct {
	client  *maelstrom.Node
	flags   Command
	seed    uint64 // for the election timeouts
	started time.Time
	firstID *int       // the id of the first message, if it has one
	stopped chan error // receives the reason why run must return

	mu       sync.Mutex                // guards all that follows
	raft     *core.Core                // the "State" of Figure 2; nil before init and after stop
	journal  *os.File                  // stable storage; nil without a data directory
	store    *kv.Store                 // the state machine
	executed map[string]bool           // the IDs of the operations that the store has executed
	waiting  map[string]chan kv.Result // the requests of this node's clients, by operation ID
}

func newNode(client *maelstrom.Node, flags Command, seed uint64) *node {
	n := &node{
		client: client, flags: flags, seed: seed,
		started: time.Now(), stopped: make(chan error, 1),
		store: kv.New(), executed: map[string]bool{}, waiting: map[string]chan kv.Result{},
	}
	client.Handle("init", n.start)

	// Requests from clients. A new type needs a line here, and an Op that kv.Store executes.
	client.Handle("read", n.serve)
	client.Handle("write", n.serve)
	client.Handle("cas", n.serve)

	// Requests from peers. Their replies need no handler: see send.
	client.Handle("request_vote", n.receive)
	client.Handle("append_entries", n.receive)
	client.Handle("forward", n.receive)
	return n
}

// run lets the official client read messages, and meanwhile drives the core's timers.
func (n *node) run() error {
	go func() {
		n.peekAtID()
		err := n.client.Run()
		n.mu.Lock()
		defer n.mu.Unlock()
		n.stop(err)
	}()
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			n.update(maelstrom.Message{}, func() { n.raft.Tick() })
		case err := <-n.stopped:
			return err
		}
	}
}

// start handles init, which names the node and its peers. The node starts as a follower.
func (n *node) start(init maelstrom.Message) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.raft != nil {
		return maelstrom.NewRPCError(maelstrom.MalformedRequest, "the node is already initialized")
	}
	if n.flags.DataDir == "" && n.isRestart(init) {
		err := errors.New("the node was restarted, and keeps its votes and log only with --data-dir")
		n.stop(err)
		return err
	}
	saved, err := n.load(n.firstID != nil && !n.isRestart(init))
	if err != nil {
		n.stop(fmt.Errorf("cannot load the term, vote and log: %w", err))
		return err
	}
	var cluster core.Configuration
	for _, id := range n.client.NodeIDs() {
		cluster.Voters = append(cluster.Voters, core.NodeID(id))
	}
	n.raft = core.New(core.NodeID(n.client.ID()), cluster, saved.HardState, n.seed)
	n.raft.ElectionTimeout = electionTimeout
	if n.flags.Slow {
		n.raft.ElectionTimeout, n.raft.Heartbeat = time.Second, 250*time.Millisecond
	}
	n.raft.Load(saved.Entries)
	return nil
}

// stop silences the node, and makes run return the first reason. The caller holds the mutex.
func (n *node) stop(reason error) {
	n.raft = nil
	if n.journal != nil {
		_ = n.journal.Close() // every record that counts has been synced
	}
	select {
	case n.stopped <- reason:
	default:
	}
}

// update is the way into the core for every request, RPC and tick. It takes the mutex, sets the
// clock, calls change, and does the work that results. cause is the message being handled, if any.
//
// update does nothing and returns false unless the node is running. A message can overtake init,
// and the official client cannot send before init has given it the node's ID.
func (n *node) update(cause maelstrom.Message, change func()) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.raft == nil {
		return false
	}
	n.raft.Now = time.Since(n.started)
	change()
	if err := n.flush(cause); err != nil {
		n.stop(err)
	}
	return true
}

// flush does the work that the core asks for: save, send, apply. The order is a rule of Figure 2:
// persistent state is "updated on stable storage before responding to RPCs".
func (n *node) flush(cause maelstrom.Message) error {
	for {
		batch := n.raft.TakeBatch()
		if batch.HardState != nil || len(batch.Entries) > 0 {
			if err := n.save(record{n.raft.HardState, batch.Entries}); err != nil {
				return fmt.Errorf("cannot save the term, vote and log: %w", err)
			}
		}
		for _, m := range batch.Messages {
			if err := n.send(m, cause); err != nil {
				return fmt.Errorf("cannot send to %s: %w", m.To, err)
			}
		}
		for _, e := range batch.Committed {
			n.apply(e)
		}
		if len(batch.Entries) == 0 {
			return nil
		}
		// A leader now counts its own copy. That may commit the entries, so take another batch.
		n.raft.EntriesSaved(batch.Entries)
	}
}

// Part 2: requests from clients (§8).

// operation is the command of a log entry. Its random ID lets the node that the client asked
// recognize it, whichever leader commits it and at whichever index.
type operation struct {
	ID string `json:"id"`
	kv.Command
}

// serve handles read, write and cas. A read goes through the log like a write, so that a deposed
// leader cannot reply with a stale value.
//
// Every error code but Crash tells the client that its operation has not happened and never will.
// Once the operation has been submitted, only its result can prove that.
func (n *node) serve(request maelstrom.Message) error {
	id := cryptorand.Text()
	done := make(chan kv.Result, 1)
	command, refusal := encodeOperation(id, request)
	running := n.update(request, func() {
		if refusal == nil {
			refusal = n.submit(command)
		}
		if refusal == nil {
			n.waiting[id] = done
		}
	})
	if !running {
		return nil // to the client, the request is lost
	}
	if refusal != nil {
		return refusal // the official client sends a handler's error as the reply
	}
	select {
	case result := <-done:
		return n.reply(request, result)
	case <-time.After(requestTimeout):
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.waiting, id)
		return maelstrom.NewRPCError(maelstrom.Crash, "timed out; the operation may still happen")
	}
}

// submit appends a command to the log if the node is the leader, and otherwise forwards it.
func (n *node) submit(command []byte) error {
	if n.raft.Leading() != nil {
		n.raft.Append(core.Entry{Command: command})
		return nil
	}
	follower := n.raft.Following()
	if follower == nil || follower.Leader == "" {
		return maelstrom.NewRPCError(maelstrom.TemporarilyUnavailable, "no leader is known")
	}
	// The leader does not reply: this node gets the result when it applies the entry itself.
	return n.client.Send(string(follower.Leader), map[string]any{
		"type": "forward", "op": json.RawMessage(command),
	})
}

// apply executes a committed entry. All nodes apply the same entries in the same order, so their
// stores agree. A restarted node rebuilds its store in this way.
func (n *node) apply(e core.Entry) {
	var op operation
	if json.Unmarshal(e.Command, &op) != nil {
		return // the no-op of a new leader
	}
	if n.executed[op.ID] {
		return // the network has duplicated a forward
	}
	n.executed[op.ID] = true
	result := n.store.Apply(op.Command)
	if done, ok := n.waiting[op.ID]; ok {
		delete(n.waiting, op.ID)
		done <- result
	}
}

// reply tells a client the result of its operation.
func (n *node) reply(request maelstrom.Message, result kv.Result) error {
	switch result.Status {
	case kv.OK:
		body := map[string]any{"type": request.Type() + "_ok"}
		if !result.Value.IsZero() {
			body["value"] = result.Value
		}
		return n.client.Reply(request, body)
	case kv.KeyMissing:
		return maelstrom.NewRPCError(maelstrom.KeyDoesNotExist, "there is no such key")
	case kv.Mismatch:
		return maelstrom.NewRPCError(maelstrom.PreconditionFailed, "the key has another value")
	case kv.Full:
		return malformed("the store is full")
	default:
		return malformed("the operation is incomplete or unknown")
	}
}

// encodeOperation turns a request into the command of a log entry. It refuses what the official
// client could not carry to the followers unchanged.
func encodeOperation(id string, request maelstrom.Message) ([]byte, error) {
	op := operation{ID: id}
	if err := json.Unmarshal(request.Body, &op.Command); err != nil {
		return nil, malformed(err.Error())
	}
	op.Op = kv.Op(request.Type())

	// The client's RPC and Reply decode a body into maps and encode it again, which rounds each
	// number to a float64. Do the same here, and compare.
	var generic any
	var carried operation
	if _, err := recode(op, &generic); err != nil {
		return nil, malformed(err.Error())
	}
	command, err := recode(generic, &carried)
	if err != nil || kv.Digest(carried.Command) != kv.Digest(op.Command) {
		return nil, malformed("a number would change as a float64")
	}
	// The client reads lines of up to 64 KiB. The core puts at most 48 KiB in one AppendEntries,
	// unless a single entry is larger.
	if len(command) > core.MaxAppendBytes {
		return nil, malformed(fmt.Sprintf("the operation exceeds %d bytes", core.MaxAppendBytes))
	}
	return command, nil
}

// recode encodes from as JSON, decodes that into to, and returns the JSON.
func recode(from, to any) ([]byte, error) {
	text, err := json.Marshal(from)
	if err != nil {
		return nil, err
	}
	return text, json.Unmarshal(text, to)
}

func malformed(text string) error { return maelstrom.NewRPCError(maelstrom.MalformedRequest, text) }

// Part 3: RPCs between nodes. `maelraft help raft-election` and `raft-replication` show them.

// peerMessage has the fields of all messages from peers. They are those of Figure 2, except that
// the reply to AppendEntries also says how far the logs match (see core.AppendReply).
type peerMessage struct {
	Type string    `json:"type"`
	Term core.Term `json:"term"`

	LastLogIndex core.Index `json:"last_log_index"` // request_vote
	LastLogTerm  core.Term  `json:"last_log_term"`

	VoteGranted bool `json:"vote_granted"` // request_vote_res

	PrevLogIndex core.Index `json:"prev_log_index"` // append_entries; its reply repeats this field
	PrevLogTerm  core.Term  `json:"prev_log_term"`
	Entries      []entry    `json:"entries"`
	LeaderCommit core.Index `json:"leader_commit"`

	Success    bool       `json:"success"` // append_entries_res
	MatchIndex core.Index `json:"match_index"`
	MatchTerm  core.Term  `json:"match_term"`

	Op json.RawMessage `json:"op"` // forward
}

// entry is a log entry in a message. Its index follows from prev_log_index.
type entry struct {
	Term core.Term       `json:"term"`
	Op   json.RawMessage `json:"op,omitempty"`
}

// receive hands a peer's request or reply to the core.
func (n *node) receive(msg maelstrom.Message) error {
	var m peerMessage
	err := json.Unmarshal(msg.Body, &m)
	running := n.update(msg, func() {
		from := core.NodeID(msg.Src)
		switch {
		case err != nil:
			err = malformed(err.Error())
		case !n.raft.Config.Member(from):
			err = malformed(msg.Src + " is not a node of this cluster")
		case m.Type == "forward":
			n.raft.Append(core.Entry{Command: m.Op}) // no effect unless the node is the leader
		default:
			n.raft.Step(core.Message{From: from, To: n.raft.ID, Term: m.Term, Body: m.rpc()})
		}
	})
	if !running {
		return nil // Raft tolerates lost messages
	}
	return err
}

// rpc returns the core's form of a message, or nil if the message is not one of Raft.
func (m peerMessage) rpc() any {
	switch m.Type {
	case "request_vote":
		return core.VoteRequest{LastIndex: m.LastLogIndex, LastTerm: m.LastLogTerm}
	case "request_vote_res":
		return core.VoteReply{Granted: m.VoteGranted}
	case "append_entries":
		r := core.AppendRequest{
			PrevIndex: m.PrevLogIndex, PrevTerm: m.PrevLogTerm, Commit: m.LeaderCommit,
		}
		for i, e := range m.Entries {
			index := m.PrevLogIndex + 1 + core.Index(i)
			r.Entries = append(r.Entries, core.Entry{Index: index, Term: e.Term, Command: e.Op})
		}
		return r
	case "append_entries_res":
		return core.AppendReply{
			Success: m.Success, PrevIndex: m.PrevLogIndex,
			Match: m.MatchIndex, MatchTerm: m.MatchTerm,
		}
	}
	return nil
}

// send passes a message of the core to the official client. The core replies to an RPC while it
// handles it, so every reply answers cause.
//
// The client's RPC method does not wait: it calls receive if a reply arrives. It keeps a few bytes
// for ever if none does.
func (n *node) send(m core.Message, cause maelstrom.Message) error {
	switch r := m.Body.(type) {
	case core.VoteRequest:
		return n.client.RPC(string(m.To), map[string]any{
			"type": "request_vote", "term": m.Term, "candidate_id": m.From,
			"last_log_index": r.LastIndex, "last_log_term": r.LastTerm,
		}, n.receive)
	case core.VoteReply:
		return n.client.Reply(cause, map[string]any{
			"type": "request_vote_res", "term": m.Term, "vote_granted": r.Granted,
		})
	case core.AppendRequest:
		if n.flags.OneEntry && len(r.Entries) > 1 {
			r.Entries = r.Entries[:1] // the core sends the rest again, as if they had been lost
		}
		entries := make([]entry, len(r.Entries))
		for i, e := range r.Entries {
			entries[i] = entry{Term: e.Term, Op: e.Command}
		}
		return n.client.RPC(string(m.To), map[string]any{
			"type": "append_entries", "term": m.Term, "leader_id": m.From,
			"prev_log_index": r.PrevIndex, "prev_log_term": r.PrevTerm,
			"entries": entries, "leader_commit": r.Commit,
		}, n.receive)
	case core.AppendReply:
		return n.client.Reply(cause, map[string]any{
			"type": "append_entries_res", "term": m.Term, "success": r.Success,
			"prev_log_index": r.PrevIndex, "match_index": r.Match, "match_term": r.MatchTerm,
		})
	case core.StaleReply: // "Reply false if term < currentTerm". A stale reply gets no reply.
		switch cause.Type() {
		case "request_vote":
			return n.send(core.Message{Term: m.Term, Body: core.VoteReply{Granted: false}}, cause)
		case "append_entries":
			return n.send(core.Message{Term: m.Term, Body: core.AppendReply{Success: false}}, cause)
		}
	}
	return nil
}

// Part 4: stable storage, for the "Persistent state" of Figure 2.

// record is a line of the journal: the term and the vote, and entries that replace the log from
// the first one's index on.
type record struct {
	core.HardState
	Entries []core.Entry
}

// save appends a record to the journal, and returns when it is on disk.
func (n *node) save(r record) error {
	if n.journal == nil {
		return nil
	}
	if err := json.NewEncoder(n.journal).Encode(r); err != nil {
		return err
	}
	return n.journal.Sync()
}

// load opens the journal, and returns the last term and vote with the whole log.
func (n *node) load(isNewTest bool) (saved record, err error) {
	if n.flags.DataDir == "" {
		return record{}, nil
	}
	if n.journal, err = openJournal(n.flags.DataDir, n.client.ID()); err != nil {
		return record{}, err
	}
	text, err := io.ReadAll(n.journal)
	if err != nil {
		return record{}, err
	}
	if isNewTest && len(text) > 0 {
		return record{}, fmt.Errorf("%s is from an earlier test: delete it", n.journal.Name())
	}
	// A crash can leave an incomplete last line. No message has depended on it, so it can go.
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	for line := range bytes.Lines(text) {
		var r record
		if err := json.Unmarshal(line, &r); err != nil {
			return record{}, fmt.Errorf("%s is damaged: %w", n.journal.Name(), err)
		}
		saved.HardState = r.HardState
		for _, e := range r.Entries {
			if e.Index < 1 || e.Index > core.Index(len(saved.Entries))+1 {
				return record{}, fmt.Errorf("%s is damaged: the log has a gap", n.journal.Name())
			}
			saved.Entries = append(saved.Entries[:e.Index-1], e)
		}
	}
	// A kill may also have come between a write and its sync.
	return saved, errors.Join(n.journal.Truncate(int64(len(text))), n.journal.Sync())
}

// openJournal opens or creates a node's file. It syncs the directory, so that a new file survives
// a power failure.
func openJournal(dataDir, id string) (*os.File, error) {
	if err := os.MkdirAll(dataDir, 0o700); err != nil {
		return nil, err
	}
	dir, err := os.Open(dataDir)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dataDir, url.PathEscape(id)+".jsonl")
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	return file, errors.Join(err, dir.Sync(), dir.Close())
}

// isRestart reports whether the node has run before. Maelstrom numbers clients and messages from 0,
// and each node's first start takes one client and two messages.
func (n *node) isRestart(init maelstrom.Message) bool {
	var client int
	_, _ = fmt.Sscanf(init.Src, "c%d", &client) // any other sender counts as the first
	nodes := len(n.client.NodeIDs())
	return client >= nodes && n.firstID != nil && *n.firstID >= 2*nodes
}

// peekAtID sets firstID, because the official client drops the id of a message.
func (n *node) peekAtID() {
	in := bufio.NewReader(n.client.Stdin)
	line, _ := in.ReadBytes('\n') // the client reports bad input
	var first struct{ ID *int }
	_ = json.Unmarshal(line, &first)
	n.firstID = first.ID
	n.client.Stdin = io.MultiReader(bytes.NewReader(line), in)
}
