package systemtest

import (
	"encoding/json"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/process"
)

// plainRaft is Figure 2 with the messages of Maelstrom's tutorial, for tests in virtual time. It has
// no pre-vote and no proxy. bug names a mistake, or one of plainOptions.
type plainRaft struct {
	*plainDisk
	bug     string
	timeout time.Duration // the shortest election timeout
	draws   *rand.Rand
	out     *json.Encoder
	timer   *time.Timer // for the next election, or at a leader the next heartbeat

	id          string
	peers       []string
	votes       map[string]bool      // nil unless it is a candidate
	next, match map[string]int       // nil unless it is the leader
	heardAt     map[string]time.Time // the latest reply of each follower
	ledAt       time.Time            // the latest request of a leader since its own campaign
	commit      int
	values      map[int]int
	waiting     map[int]plainMessage // client requests, by index
}

// plainOptions are safe variants of plainRaft.
var plainOptions = []string{
	"no-op", "check-quorum", "reads-wait-for-a-write", "sticky-votes", "silent-refusals",
	"loyal-votes",
}

// plainDisk is the state that survives a kill.
type plainDisk struct {
	lock     sync.Mutex // held by the current run of the node
	term     int
	votedFor string
	log      []plainEntry // starts with a placeholder at index 0
	appended []plainEntry // every entry that the log has ever had
	lastID   int
	sent     map[int]plainBody // requests, by msg_id
}

type plainEntry struct {
	Term int       `json:"term"`
	Op   plainBody `json:"op,omitzero"`
}

type plainMessage struct {
	Src  string    `json:"src"`
	Dest string    `json:"dest"`
	Body plainBody `json:"body"`
}

type plainBody struct {
	Type      string       `json:"type"`
	MsgID     int          `json:"msg_id"`
	InReplyTo int          `json:"in_reply_to,omitempty"`
	NodeID    string       `json:"node_id,omitempty"`
	NodeIDs   []string     `json:"node_ids,omitempty"`
	Key       int          `json:"key,omitempty"`
	Value     int          `json:"value,omitempty"`
	From      int          `json:"from,omitempty"`
	To        int          `json:"to,omitempty"`
	Term      int          `json:"term"`
	LastIndex int          `json:"last_log_index"`
	LastTerm  int          `json:"last_log_term"`
	PrevIndex int          `json:"prev_log_index"`
	PrevTerm  int          `json:"prev_log_term"`
	Entries   []plainEntry `json:"entries,omitempty"`
	Commit    int          `json:"leader_commit,omitempty"`
	Granted   bool         `json:"vote_granted"`
	Success   bool         `json:"success"`
}

// launchPlainRaft starts nodes that keep their state under their last argument.
func launchPlainRaft(bug string, timeout time.Duration, seed uint64) process.Launcher {
	var disks sync.Map
	return launch(func(args []string, _ *gate, in io.Reader, out io.WriteCloser, _ io.Writer) int {
		time.Sleep(time.Millisecond) // so that the journal shows which messages precede a restart
		disk := &plainDisk{log: []plainEntry{{}}, sent: map[int]plainBody{}}
		if len(args) > 0 {
			stored, _ := disks.LoadOrStore(args[len(args)-1], disk)
			disk = stored.(*plainDisk)
		}
		disk.lock.Lock()
		defer disk.lock.Unlock()
		if bug == "vote-not-saved" {
			disk.votedFor = ""
		}
		if bug == "deleted-entries-return" {
			disk.log = append([]plainEntry{{}}, disk.appended...)
		}
		r := &plainRaft{
			plainDisk: disk, bug: bug, timeout: timeout, out: json.NewEncoder(out),
			timer: time.NewTimer(time.Hour), values: map[int]int{}, waiting: map[int]plainMessage{},
			heardAt: map[string]time.Time{},
		}
		r.run(in, seed)
		return 0
	})
}

func (r *plainRaft) run(in io.Reader, seed uint64) {
	messages := make(chan plainMessage)
	go func() {
		defer close(messages)
		for decoder := json.NewDecoder(in); ; {
			var m plainMessage
			if decoder.Decode(&m) != nil {
				return
			}
			messages <- m
		}
	}()
	for {
		select {
		case m, open := <-messages:
			if !open {
				return
			}
			r.handle(m, seed)
		case <-r.timer.C:
			switch {
			case r.next == nil:
				r.campaign()
			case r.hasQuorum():
				r.replicate()
			default:
				r.next = nil
				r.resetTimer()
			}
		}
	}
}

func (r *plainRaft) handle(m plainMessage, seed uint64) {
	if m.Body.Type == "request_vote" && r.ignoresCandidates() {
		return
	}
	if m.Body.Term > r.term && (r.bug != "reply-terms-ignored" || m.Body.InReplyTo == 0) {
		r.term, r.votedFor = m.Body.Term, ""
		if r.next != nil {
			r.resetTimer()
		}
		r.votes, r.next = nil, nil
	}
	switch m.Body.Type {
	case "init":
		r.id, r.draws = m.Body.NodeID, clock.Stream(seed+uint64(r.term), "timeouts", m.Body.NodeID)
		r.peers = slices.DeleteFunc(m.Body.NodeIDs, func(id string) bool { return id == r.id })
		r.resetTimer()
		r.reply(m, map[string]any{"type": "init_ok"})
	case "request_vote":
		r.reply(m, map[string]any{"type": "request_vote_res", "vote_granted": r.vote(m), "term": r.term})
	case "append_entries":
		r.reply(m, map[string]any{"type": "append_entries_res", "success": r.accept(m.Body), "term": r.term})
	case "request_vote_res":
		r.countVote(m)
	case "append_entries_res":
		r.acknowledged(m)
	default:
		r.propose(m)
	}
}

func (r *plainRaft) ignoresCandidates() bool {
	switch r.bug {
	case "sticky-votes":
		return r.next != nil || time.Since(r.ledAt) < r.timeout
	case "loyal-votes":
		return r.next != nil || !r.ledAt.IsZero()
	}
	return false
}

func (r *plainRaft) reply(to plainMessage, body map[string]any) {
	isStale := to.Body.Type == "append_entries" && to.Body.Term < r.term
	if r.bug == "silent-refusals" && (isStale || body["vote_granted"] == false) {
		return
	}
	body["in_reply_to"] = to.Body.MsgID
	_ = r.out.Encode(map[string]any{"src": r.id, "dest": to.Src, "body": body}) // fails once killed
}

func (r *plainRaft) request(to string, body plainBody) {
	r.lastID++
	body.MsgID, body.Term = r.lastID, r.term
	r.sent[body.MsgID] = body
	_ = r.out.Encode(plainMessage{r.id, to, body}) // fails once killed
}

func (r *plainRaft) resetTimer() {
	r.timer.Reset(r.timeout + time.Duration(r.draws.Int64N(int64(r.timeout))))
}

func (r *plainRaft) last() int { return len(r.log) - 1 }

func (r *plainRaft) isMajority(others int) bool {
	if r.bug == "half-is-a-majority" {
		return 2*(others+1) >= len(r.peers)+1
	}
	return 2*(others+1) > len(r.peers)+1
}

func (r *plainRaft) hasQuorum() bool {
	heard := slices.DeleteFunc(slices.Clone(r.peers), func(id string) bool {
		return time.Since(r.heardAt[id]) > 2*r.timeout
	})
	return r.bug != "check-quorum" || r.isMajority(len(heard))
}

// store replaces the log from an index on with one entry.
func (r *plainRaft) store(index int, e plainEntry) {
	maps.DeleteFunc(r.waiting, func(i int, _ plainMessage) bool { return i >= index })
	r.log, r.appended = append(r.log[:index], e), append(r.appended, e)
}

func (r *plainRaft) campaign() {
	r.term, r.votedFor, r.votes = r.term+1, r.id, map[string]bool{}
	r.ledAt = time.Time{}
	r.resetTimer()
	for _, peer := range r.peers {
		r.request(peer, plainBody{Type: "request_vote", LastIndex: r.last(), LastTerm: r.log[r.last()].Term})
	}
}

func (r *plainRaft) vote(m plainMessage) bool {
	lastTerm := r.log[r.last()].Term
	upToDate := m.Body.LastTerm > lastTerm || m.Body.LastTerm == lastTerm && m.Body.LastIndex >= r.last()
	free := r.votedFor == "" || r.votedFor == m.Src
	switch r.bug {
	case "two-votes-per-term":
		free = true
	case "vote-for-a-short-log":
		upToDate = m.Body.LastTerm >= lastTerm
	case "longer-log-wins":
		upToDate = m.Body.LastIndex >= r.last()
	}
	if m.Body.Term < r.term || !free || !upToDate {
		return false
	}
	r.votedFor = m.Src
	r.resetTimer()
	return true
}

func (r *plainRaft) countVote(m plainMessage) {
	if r.votes == nil || !m.Body.Granted || m.Body.Term < r.term && r.bug != "stale-terms-count" {
		return
	}
	if r.votes[m.Src] = true; r.isMajority(len(r.votes)) {
		r.votes, r.next, r.match = nil, map[string]int{}, map[string]int{}
		for _, peer := range r.peers {
			r.next[peer], r.heardAt[peer] = len(r.log), time.Now()
		}
		if r.bug == "no-op" {
			r.store(len(r.log), plainEntry{Term: r.term})
		}
		r.replicate()
	}
}

func (r *plainRaft) replicate() {
	r.timer.Reset(r.timeout / 4)
	for _, peer := range r.peers {
		r.sendEntries(peer)
	}
}

func (r *plainRaft) sendEntries(peer string) {
	prev := r.next[peer] - 1
	r.request(peer, plainBody{
		Type: "append_entries", PrevIndex: prev, PrevTerm: r.log[prev].Term,
		Entries: slices.Clone(r.log[prev+1:]), Commit: r.commit,
	})
}

func (r *plainRaft) accept(b plainBody) bool {
	if b.Term < r.term {
		return false
	}
	r.votes, r.next, r.ledAt = nil, nil, time.Now()
	if r.bug == "heartbeat-clears-vote" {
		r.votedFor = ""
	}
	if r.bug != "timer-not-reset" {
		r.resetTimer()
	}
	if b.PrevIndex > r.last() || r.log[b.PrevIndex].Term != b.PrevTerm {
		return false
	}
	for i, e := range b.Entries {
		if index := b.PrevIndex + 1 + i; index > r.last() || r.log[index].Term != e.Term {
			r.store(index, e)
		}
	}
	r.commitTo(min(b.Commit, b.PrevIndex+len(b.Entries)))
	return true
}

func (r *plainRaft) acknowledged(m plainMessage) {
	request := r.sent[m.Body.InReplyTo]
	isCurrent := request.Term == r.term && m.Body.Term == r.term
	if r.next == nil || !isCurrent && r.bug != "old-acknowledgement-counts" {
		return
	}
	r.heardAt[m.Src] = time.Now()
	if !m.Body.Success {
		r.next[m.Src] = max(request.PrevIndex, 1)
		r.sendEntries(m.Src)
		return
	}
	index := max(r.match[m.Src], request.PrevIndex+len(request.Entries))
	r.match[m.Src], r.next[m.Src] = index, index+1
	copies := slices.DeleteFunc(slices.Clone(r.peers), func(id string) bool { return r.match[id] < index })
	guard := r.log[index]
	if r.bug == "last-entry-guards-commit" {
		guard = r.log[r.last()]
	}
	if r.isMajority(len(copies)) && guard.Term == r.term {
		r.commitTo(index)
	}
}

func (r *plainRaft) propose(m plainMessage) {
	isEarlyRead := m.Body.Type == "read" && r.log[r.commit].Term < r.term
	if r.next == nil || isEarlyRead && r.bug == "reads-wait-for-a-write" {
		r.reply(m, map[string]any{"type": "error", "code": 11})
		return
	}
	if isEarlyRead && r.bug == "read-before-commit" {
		r.reply(m, r.apply(m.Body))
		return
	}
	r.store(len(r.log), plainEntry{r.term, m.Body})
	r.waiting[r.last()] = m
	r.replicate()
}

func (r *plainRaft) commitTo(index int) {
	for r.commit < index {
		r.commit++
		answer := r.apply(r.log[r.commit].Op)
		if m, waits := r.waiting[r.commit]; waits {
			r.reply(m, answer)
		}
	}
}

func (r *plainRaft) apply(op plainBody) map[string]any {
	answer := map[string]any{"type": op.Type + "_ok"}
	value, exists := r.values[op.Key]
	switch {
	case op.Type == "write":
		r.values[op.Key] = op.Value
	case !exists:
		return map[string]any{"type": "error", "code": 20}
	case op.Type != "cas":
		answer["value"] = value
	case value != op.From:
		return map[string]any{"type": "error", "code": 22}
	default:
		r.values[op.Key] = op.To
	}
	return answer
}
