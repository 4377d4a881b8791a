package virtual

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const fakeFlag = "--fake-node"

func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == fakeFlag {
		runFake(os.Args[2], os.Args[len(os.Args)-1])
		return
	}
	os.Exit(m.Run())
}

// fake returns the Config of a fake node with a flaw, or with none for "".
func fake(flaw string) Config {
	return Config{Bin: os.Args[0], Args: []string{fakeFlag, flaw}, DataFlag: DefaultDataFlag}
}

// fakeNode has one register on its disk, which it does not replicate. Each second it sends a ping
// and a request for a vote to the next node. It grants every vote.
type fakeNode struct {
	flaw, file string
	id, next   string
	timer      int64
	term       int
	out        *bufio.Writer
}

type fakeInput struct {
	Now  int64
	Src  string
	Body struct {
		Type        string
		MsgID       int      `json:"msg_id"`
		NodeID      string   `json:"node_id"`
		NodeIDs     []string `json:"node_ids"`
		Value, Term int
	}
}

func runFake(flaw, dir string) {
	n := &fakeNode{flaw: flaw, file: filepath.Join(dir, "value"), out: bufio.NewWriter(os.Stdout)}
	fmt.Fprintf(os.Stderr, "started with hash seed %s\n", os.Getenv("PYTHONHASHSEED"))
	if flaw == "exits-at-once" {
		os.Exit(2)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); _ = n.out.Flush() {
		var in fakeInput
		if err := json.Unmarshal(lines.Bytes(), &in); err != nil {
			panic(err)
		}
		if in.Body.Type != "" || !n.misbehave() {
			n.handle(in)
			if flaw != "wall-clock" {
				n.print(`{"wake": %d}`, n.timer)
			}
		}
	}
}

func (n *fakeNode) print(format string, args ...any) {
	_, _ = fmt.Fprintf(n.out, format+"\n", args...)
}

func (n *fakeNode) send(dest, format string, args ...any) {
	n.print(`{"src":%q,"dest":%q,"body":{%s}}`, n.id, dest, fmt.Sprintf(format, args...))
}

func (n *fakeNode) handle(in fakeInput) {
	reply := func(fields string) {
		n.send(in.Src, `"type":"%s_ok","in_reply_to":%d%s`, in.Body.Type, in.Body.MsgID, fields)
	}
	switch in.Body.Type {
	case "init":
		n.initialize(in)
		if n.flaw != "ignores-init" {
			reply(fmt.Sprintf(`,"virtual_time":%t`, n.flaw != "wall-clock"))
		}
	case "write":
		_ = os.WriteFile(n.file, fmt.Append(nil, in.Body.Value), 0o600)
		reply("")
	case "read":
		if value, err := os.ReadFile(n.file); err == nil {
			reply(`,"value":` + string(value))
		} else {
			n.send(in.Src, `"type":"error","in_reply_to":1,"code":20`)
		}
	case "cas":
		if n.flaw == "malformed" {
			reply(`,"extra":1`)
		}
	case "request_vote":
		reply(fmt.Sprintf(`,"term":%d,"vote_granted":true`, in.Body.Term))
	}
	if in.Now > n.timer || in.Now == n.timer && n.flaw != "rounds-down" {
		n.timer = in.Now + 1e6
		if n.flaw == "spins" {
			n.timer = in.Now + 1
		}
		n.term++
		n.send(n.next, `"type":"ping"`)
		n.send(n.next, `"type":"request_vote","msg_id":1,"term":%d,"candidate_id":%q,`+
			`"last_log_index":0,"last_log_term":0`, n.term, n.id)
	}
}

func (n *fakeNode) initialize(in fakeInput) {
	n.id, n.next, n.timer = in.Body.NodeID, in.Body.NodeIDs[len(in.Body.NodeIDs)-1], in.Now+1e6
	switch n.flaw {
	case "keeps-state":
	case "random":
		n.term = os.Getpid()
	default:
		n.term = 0
	}
}

// misbehave replaces the turn of a woken node, and reports whether it did.
func (n *fakeNode) misbehave() bool {
	switch text, prints := strings.CutPrefix(n.flaw, "prints "); {
	case prints:
		n.print("%s", text)
	case n.flaw == "hangs":
	case n.flaw == "crashes":
		fmt.Fprintln(os.Stderr, "last words")
		os.Exit(3)
	case n.flaw == "endless-lines":
		for {
			n.send(n.next, `"type":"ping"`)
		}
	case n.flaw == "endless-line":
		for {
			_, _ = n.out.WriteString(strings.Repeat("x", 4096))
		}
	default:
		return false
	}
	return true
}
