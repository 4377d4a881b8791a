package systemtest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"go.uber.org/goleak"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench"
	"maelraft/internal/bench/cluster/members"
)

// toyFlag, as the first argument, makes the test binary run as a toy node. A defect follows it.
const toyFlag = "--toy"

// commandVariable makes the test binary run as maelraft, with some commands of the bench.
const commandVariable = "WORKBENCH_COMMAND"

func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == toyFlag {
		os.Exit(runToy(os.Args[2], os.Args, newGate(), os.Stdin, os.Stdout, os.Stderr))
	}
	if len(os.Args) > 4 && os.Args[1] == journalFlag {
		os.Exit(runJournal(os.Args[2], os.Args[4]))
	}
	if os.Getenv(commandVariable) != "" {
		cli.Run(cli.NewParser("maelraft", &struct {
			Test   bench.TestCommand   `cmd:""`
			Search bench.SearchCommand `cmd:""`
			Replay bench.ReplayCommand `cmd:""`
			Check  bench.CheckCommand  `cmd:""`
		}{}))
		return
	}
	goleak.VerifyTestMain(m)
}

// toyData is the flag that gives a toy its data directory.
const toyData = "--data"

// toyMemory is how many replies to one node a toy remembers.
const toyMemory = 64

// toy is a minimal node for testing the bench. The first node stores the values, and the others
// forward requests to it. That is linearizable, but not highly available.
type toy struct {
	defect  string
	gate    *gate
	out     io.WriteCloser
	errs    io.Writer
	ended   bool // it has decided to exit
	status  int  // its exit status then
	id      string
	nodes   []string
	values  map[string]string
	copies  map[string]string // the values that this node saw last, for local reads
	waiting map[int]toyMessage
	lastID  int
	served  int                // requests from clients
	applied map[string]int     // executed requests, by type
	passed  map[string]toyBody // replies to forwarded requests, for deduplication
	data    *os.File           // gets a line for each toyState, if there is a directory
	members toyMembers
	hoard   [][]byte
}

// toyState is what a toy keeps on disk.
type toyState struct {
	Values  map[string]string
	Passed  map[string]toyBody
	LastID  int
	Members toyMembers
}

// load reads the last state that an earlier process saved whole, and opens the file for more.
func (t *toy) load(dir string) {
	path := filepath.Join(dir, "state")
	text, _ := os.ReadFile(path) // the first process has none
	for _, line := range slices.Backward(bytes.Split(text, []byte("\n"))) {
		var s toyState
		if json.Unmarshal(line, &s) == nil {
			t.values, t.passed, t.lastID, t.members = s.Values, s.Passed, s.LastID, s.Members
			break
		}
	}
	var err error
	t.data, err = os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		t.exit(4, err.Error())
	}
}

// save appends the state, which costs far less than to replace the file.
func (t *toy) save() {
	if t.data == nil {
		return
	}
	text, _ := json.Marshal(toyState{t.values, t.passed, t.lastID, t.members})
	if _, err := fmt.Fprintf(t.data, "\n%s", text); err != nil {
		t.exit(4, err.Error())
	}
}

type toyMessage struct {
	Src  string  `json:"src"`
	Dest string  `json:"dest"`
	Body toyBody `json:"body"`
}

type toyBody struct {
	Type      string                 `json:"type"`
	MsgID     *int                   `json:"msg_id,omitempty"`
	InReplyTo *int                   `json:"in_reply_to,omitempty"`
	NodeID    string                 `json:"node_id,omitempty"`
	NodeIDs   []string               `json:"node_ids,omitempty"`
	Key       json.RawMessage        `json:"key,omitempty"`
	Value     json.RawMessage        `json:"value,omitempty"`
	From      json.RawMessage        `json:"from,omitempty"`
	To        json.RawMessage        `json:"to,omitempty"`
	Code      *int                   `json:"code,omitempty"`
	Echo      string                 `json:"echo,omitempty"`
	Delta     int                    `json:"delta,omitempty"`
	ID        *string                `json:"id,omitempty"`
	TS        *int                   `json:"ts,omitempty"`
	Extra     string                 `json:"extra,omitempty"`
	Request   *toyBody               `json:"request,omitempty"`
	Role      string                 `json:"role,omitempty"`
	Term      *int                   `json:"term,omitempty"`
	Node      string                 `json:"node,omitempty"`
	Voters    []string               `json:"voters,omitempty"`
	Now       *members.Configuration `json:"configuration,omitempty"`
}

// runToy runs a toy until in is closed or the toy exits.
func runToy(defect string, args []string, g *gate, in io.Reader, out io.WriteCloser, errs io.Writer) int {
	t := &toy{
		defect: defect, gate: g, out: out, errs: errs,
		values: map[string]string{}, copies: map[string]string{}, waiting: map[int]toyMessage{}, applied: map[string]int{},
		passed: map[string]toyBody{},
	}
	if i := slices.Index(args, toyData); i >= 0 {
		t.load(args[i+1])
		defer t.data.Close()
	}
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 1<<20)
	for !t.ended && lines.Scan() {
		t.gate.pass()
		var m toyMessage
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			fmt.Fprintln(errs, "bad line", err)
			continue
		}
		t.handle(m)
	}
	return t.status
}

func (t *toy) exit(status int, lastWords string) {
	fmt.Fprintln(t.errs, lastWords)
	t.ended, t.status = true, status
}

func (t *toy) send(src, dest string, body toyBody) {
	line, _ := json.Marshal(toyMessage{src, dest, body})
	fmt.Fprintln(t.out, string(line))
}

func (t *toy) handle(m toyMessage) {
	b := m.Body
	if t.nodes == nil && b.Type != "init" {
		return // just started, and not initialized yet
	}
	switch b.Type {
	case "init":
		if t.defect == "late-init" {
			return
		}
		if t.defect == "no-init" {
			t.exit(3, "I refuse")
			return
		}
		t.id, t.nodes = b.NodeID, b.NodeIDs
		if t.defect == "init-without-id" {
			b.MsgID = nil
		}
		t.send(t.id, m.Src, toyBody{Type: "init_ok", InReplyTo: b.MsgID})
	case "status":
		role, term := "follower", 1
		if t.id == t.nodes[0] {
			role = "leader"
		}
		t.send(t.id, m.Src, toyBody{Type: "status_ok", InReplyTo: b.MsgID, Role: role, Term: &term})
	case "pass":
		name := fmt.Sprint(m.Src, *b.MsgID)
		reply, known := t.passed[name]
		if !known || t.defect == "double-apply" {
			reply = t.apply(*b.Request)
			reply.InReplyTo = b.Request.MsgID
			t.passed[name] = reply
			delete(t.passed, fmt.Sprint(m.Src, *b.MsgID-toyMemory))
			t.save()
		}
		t.send(t.id, m.Src, toyBody{Type: "passed", InReplyTo: b.MsgID, Request: &reply})
	case "ts_ok":
		id := fmt.Sprint(*b.TS)
		first := t.waiting[*b.InReplyTo]
		t.send(t.id, first.Src, toyBody{Type: "generate_ok", InReplyTo: first.Body.MsgID, ID: &id})
	case "passed":
		first, waits := t.waiting[*b.InReplyTo]
		if !waits {
			return // a duplicate, or a reply to an earlier process
		}
		delete(t.waiting, *b.InReplyTo)
		if b.Request.Type == "read_ok" {
			t.copies[string(first.Body.Key)] = string(b.Request.Value)
		}
		t.send(t.id, first.Src, *b.Request)
	default:
		t.serve(m)
	}
}

// serve answers a client, directly or by forwarding the request.
func (t *toy) serve(m toyMessage) {
	t.served++
	if t.misbehave(m) {
		return
	}
	if m.Body.Type == "echo" {
		t.echo(m)
		return
	}
	if m.Body.Type == "generate" {
		t.lastID++
		id := t.lastID
		t.waiting[id] = m
		t.send(t.id, "lin-tso", toyBody{Type: "ts", MsgID: &id})
		return
	}
	if t.id != t.nodes[0] {
		if v, ok := t.copies[string(m.Body.Key)]; ok && t.defect == "local-read" && m.Body.Type == "read" && t.served%3 != 0 {
			t.send(t.id, m.Src, toyBody{Type: "read_ok", InReplyTo: m.Body.MsgID, Value: json.RawMessage(v)})
			return
		}
		t.lastID++
		t.save() // an id is never used again
		id := t.lastID
		t.waiting[id] = m
		t.send(t.id, t.nodes[0], toyBody{Type: "pass", MsgID: &id, Request: &m.Body})
		return
	}
	reply := t.apply(m.Body)
	reply.InReplyTo = m.Body.MsgID
	t.save()
	t.send(t.id, m.Src, reply)
	if t.defect == "double-reply" {
		t.send(t.id, m.Src, reply)
	}
}

// misbehave applies the defects that do not affect stored values.
func (t *toy) misbehave(m toyMessage) bool {
	late := t.served > 20
	last := t.id == t.nodes[len(t.nodes)-1]
	tenth := last && t.served == 10
	switch {
	case t.defect == "garbage" && tenth:
		fmt.Fprintln(t.out, "oops, a debug line")
	case t.defect == "unknown-dest" && tenth:
		t.send(t.id, "n99", toyBody{Type: "hello"})
	case t.defect == "exit-0" && late:
		t.exit(0, "my last words")
		return true
	case t.defect == "spoof" && t.id != t.nodes[0]:
		t.send(m.Src, t.nodes[0], m.Body)
		return true
	case t.defect == "close-stdout" && late:
		_ = t.out.Close()
	case t.defect == "hog":
		t.hoard = append(t.hoard, bytes.Repeat([]byte{1}, 8<<20))
	}
	return t.defect == "mute" || (t.defect == "hang" && late && last)
}

func (t *toy) echo(m toyMessage) {
	reply := toyBody{Type: "echo_ok", InReplyTo: m.Body.MsgID, Echo: m.Body.Echo}
	if t.defect == "mumble" && t.served%4 == 0 {
		reply.Echo = "mumble"
	}
	if t.defect == "extra-field" {
		reply.Extra = "x"
	}
	if t.defect == "shy" && t.served%4 == 0 {
		reply = failure(11)
		reply.InReplyTo = m.Body.MsgID
	}
	t.send(t.id, m.Src, reply)
}

func failure(code int) toyBody { return toyBody{Type: "error", Code: &code} }

// apply executes a request, with the defects that affect stored values.
func (t *toy) apply(b toyBody) toyBody {
	key := string(b.Key)
	old, exists := t.values[key]
	t.applied[b.Type]++
	now := t.applied[b.Type]%4 == 0
	if b.Key == nil && !exists {
		old, exists = "0", true // a counter starts at 0
	}
	switch b.Type {
	case "add":
		sum, _ := strconv.Atoi(old)
		t.values[key] = strconv.Itoa(sum + b.Delta)
		return toyBody{Type: "add_ok"}
	case "read":
		switch {
		case !exists, now && t.defect == "stale-20":
			return failure(20)
		case now && t.defect == "null-read":
			return toyBody{Type: "read_ok", Value: json.RawMessage("null")}
		case t.defect == "extra-field":
			return toyBody{Type: "read_ok", Value: json.RawMessage(old), Extra: "x"}
		case now && t.defect == "missing-value":
			return toyBody{Type: "read_ok"}
		}
		return toyBody{Type: "read_ok", Value: json.RawMessage(old)}
	case "write":
		if now && t.defect == "lost-write" {
			return toyBody{Type: "write_ok"}
		}
		t.values[key] = string(b.Value)
		if now && t.defect == "definite-lie" {
			return failure(11)
		}
		return toyBody{Type: "write_ok"}
	case "cas":
		return t.applyCAS(b, key, old, exists)
	}
	return t.administer(b)
}

func (t *toy) applyCAS(b toyBody, key, old string, exists bool) toyBody {
	switch {
	case !exists:
		return failure(20)
	case old != string(b.From):
		return failure(22)
	}
	t.applied["match"]++
	now := t.applied["match"]%2 == 0
	if now && t.defect == "spurious-22" {
		return failure(22)
	}
	t.values[key] = string(b.To)
	if now && t.defect == "double-cas" {
		return failure(22)
	}
	return toyBody{Type: "cas_ok"}
}
