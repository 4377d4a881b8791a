package maelstrom

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"maelraft/kv"
	"maelraft/scripts/short"
)

// programDir is a temporary directory for the program.
var programDir string

// asProgram is an environment variable that makes the test binary a user's program.
const asProgram = "MAELRAFT_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		Main(queueService())
		return
	}
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	var err error
	if programDir, err = os.MkdirTemp("", "maelraft"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(programDir)
	code := m.Run()
	if err := goleak.Find(); err != nil && code == 0 {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// programPath builds the program when the first test needs it.
var programPath = sync.OnceValue(func() string {
	path := filepath.Join(programDir, "maelraft")
	args := []string{"build", "-ldflags=-s -w", "-o", path}
	// If the tests use the race detector, so does the program. That checks the real processes too, and
	// nothing is compiled twice.
	race := debug.BuildSetting{Key: "-race", Value: "true"}
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, race) {
		args = append(args, "-race")
	}
	if out, err := exec.Command("go", append(args, "maelraft")...).CombinedOutput(); err != nil {
		panic(fmt.Sprintf("go build: %v\n%s", err, out))
	}
	return path
})

// longWait is how long a test waits for an event that must happen, however busy the machine is.
const longWait = 2 * time.Minute

// process is one node as a real process.
type process struct {
	*exec.Cmd
	in  io.WriteCloser
	log bytes.Buffer // its stderr
}

// processes is a network of real processes.
type processes struct {
	*network
	nodes []*process
	// allowedLog, if set, allows the lines on stderr that contain it.
	allowedLog string
}

func startProcesses(t *testing.T, ids ...string) *processes {
	p := &processes{network: newNetwork(t, 0, ids...)}
	p.busy = longWait
	for _, id := range ids {
		node := &process{Cmd: exec.Command(programPath(), "--log-level", "error")}
		node.Stdout, node.Stderr = p.stdout(id), &node.log
		var err error
		if node.in, err = node.StdinPipe(); err != nil {
			t.Fatal(err)
		}
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
		p.nodes = append(p.nodes, node)
		p.attach(id, node.in)
	}
	return p
}

// end closes every stdin, and waits.
func (p *processes) end() {
	for _, node := range p.nodes {
		_ = node.in.Close()
	}
	p.wait()
}

// wait checks that every process exits with 0, and has logged no unexpected error.
func (p *processes) wait() {
	for i, node := range p.nodes {
		killer := time.AfterFunc(longWait, func() { _ = node.Process.Kill() })
		if err := node.Wait(); err != nil {
			p.t.Errorf("node %s ended with %v", p.ids[i], err)
		}
		killer.Stop()
		for line := range strings.Lines(node.log.String()) {
			if p.allowedLog == "" || !strings.Contains(line, p.allowedLog) {
				p.t.Errorf("node %s logged: %s", p.ids[i], line)
			}
		}
	}
}

func TestGarbageBeforeInit(t *testing.T) {
	p := startProcesses(t, "n1")
	for _, line := range []string{
		"", "x", request(`{"type":"read","key":1,"msg_id":5}`), request(`{"type":"pre_vote"}`), request(`{"type":"nonsense","msg_id":5}`),
		`{"src":"n2","dest":"n1","body":{"type":"append_entries","term":1}}`,
		request(`{"type":"init","msg_id":5}`),
		request(`{"type":"init","node_id":"n1","node_ids":["n1"]}`),
		request(`{"type":"init","node_id":"n1","node_ids":[],"msg_id":5}`),
		request(`{"type":"init","node_id":"n1","node_ids":["n2"],"msg_id":5}`),
		request(`{"type":"init","node_id":"n1","node_ids":["n1","n1"],"msg_id":5}`),
		request(`{"type":"init","node_id":"n1","node_ids":["n1",2],"msg_id":5}`),
		request(`{"type":"init","node_id":"n2","node_ids":["n1","n2"],"msg_id":5}`),
		request(`{"type":"init","node_id":1,"node_ids":"n1","msg_id":5}`),
		request(`{"type":"init","NODE_ID":"n1","node_ids":["n1"],"msg_id":5}`),
		strings.Repeat("[", 10_000), strings.Repeat("{\"a\":", 10_000),
	} {
		p.line("n1", line)
	}
	p.init()
	p.serves("n1")
	p.allowedLog = "bad_init"
	p.end()
}

func TestGarbage(t *testing.T) {
	p := startProcesses(t, "n1")
	p.init()
	p.inject("n1", badLines(), 1)
	p.inject("n1", badMessageIDs(), 1)
	p.inject("n1", badRequests(), 1)
	p.end()
}

func TestAnyJSONAsKeyAndValue(t *testing.T) {
	p := startProcesses(t, "n1")
	p.init()
	for _, text := range accepted {
		p.want("write_ok", "n1", "write", `"key":`+text+`,"value":`+text)
		got, isRead := strings.CutPrefix(p.ask("n1", "read", `"key":`+text), "read_ok ")
		want, _ := kv.ParseValue([]byte(text))
		if v, err := kv.ParseValue([]byte(got)); !isRead || err != nil || !v.Equal(want) {
			t.Errorf("%s came back as %s", text, got)
		}
		p.want("cas_ok", "n1", "cas", `"key":`+text+`,"from":`+text+`,"to":0`)
	}
	p.serves("n1")
	p.end()
}

func TestLargeValues(t *testing.T) {
	p := startProcesses(t, three...)
	p.init()
	for i, size := range []int{60 << 10, 64 << 10, (maxRequest - 1<<10) / short.Step} {
		value := `"` + strings.Repeat("x", size) + `"`
		end := time.Now().Add(longWait)
		p.until(end, "write_ok", three[i%3], "write", `"key":1,"value":`+value)
		for _, id := range three {
			p.until(end, "read_ok "+value, id, "read", `"key":1`)
		}
	}
	p.serves("n2")
	p.end()
}

func TestNonsenseFromPeers(t *testing.T) {
	withoutErrorLogs(t, three, func(c *cluster) {
		c.serves("n1")
		const every = 20
		for kind, body := range sampleBodies() {
			c.inject("n1", nonsense(kind, body), every)
		}
		c.inject("n1", nonsense("relay", sampleRelay()), every)
		c.inject("n1", nonsense("proxy", sampleProxy()), every)
		c.inject("n1", nonsense("proxy_ok", sampleProxyOK()), every)
		c.inject("n1", badRelays(), 1)
		c.serves("n3")
	})
}

// nonsense returns lines from n2 in which a field is missing, has the wrong type or is out of
// range.
func nonsense(kind string, sample map[string]any) []garbage {
	var all []garbage
	line := func(name string, body map[string]any) {
		text, _ := json.Marshal(body)
		all = append(all, garbage{kind + " with " + name, `{"src":"n2","dest":"n1","body":` + string(text) + `}`, ""})
	}
	for field := range sample {
		if field == "type" {
			continue
		}
		wrong := []any{
			nil, "", "1", -1, 1.5, json.Number("1e2"), json.Number("9223372036854775807"), json.Number("18446744073709551616"), true,
			[]int{1},
			map[string]int{},
			[]any{nil},
			[]any{[]int{}},
			[]any{map[string]any{"index": 1, "term": "x"}},
		}
		for _, value := range wrong {
			if field == "term" && value == json.Number("9223372036854775807") {
				continue // a lie, and not nonsense: see TestPlausibleLies
			}
			body := maps.Clone(sample)
			body[field] = value
			line(fmt.Sprintf("%s %v", field, value), body)
		}
		body := maps.Clone(sample)
		delete(body, field)
		line("no "+field, body)
		body[strings.ToUpper(field)] = sample[field]
		line("upper case "+field, body)
	}
	line("nothing", map[string]any{"type": kind})
	return all
}

// sampleRelay returns a relay from n2 to n1, without a detour.
func sampleRelay() map[string]any {
	return map[string]any{"type": "relay", "from": "n2", "to": "n1", "heard": "n1", "body": sampleBodies()["pre_vote"]}
}

// sampleProxy returns a request that n2 forwards. sampleProxyOK returns a reply to an attempt that
// n1 has never sent.
func sampleProxy() map[string]any {
	return map[string]any{
		"type": "proxy", "number": 1 << 32, "life": 1, "patience_us": 1000, "seen": 0, "client": "c5", "body": map[string]any{"type": "read", "key": 1, "msg_id": 9},
	}
}

func sampleProxyOK() map[string]any {
	return map[string]any{"type": "proxy_ok", "number": 1 << 32, "life": 1, "applied": 3, "body": map[string]any{"type": "write_ok", "in_reply_to": 9}}
}

// badRelays returns invalid relays whose fields have the right types. Those that n1 forwards must
// not harm the other nodes either.
func badRelays() []garbage {
	const vote = `{"type":"pre_vote","term":1,"last_index":1,"last_term":1,"at_us":1}`
	relay := func(from, to, heard, body string) string {
		return fmt.Sprintf(`{"type":"relay","from":%q,"to":%q,"heard":%q,"body":%s}`, from, to, heard, body)
	}
	var all []garbage
	add := func(name, src, body string) {
		all = append(all, garbage{"relay: " + name, fmt.Sprintf(`{"src":%q,"dest":"n1","body":%s}`, src, body), ""})
	}
	deep := func(n int) string { return strings.Repeat("[", n) + strings.Repeat("]", n) }
	add("of a relay", "n2", relay("n2", "n1", "n1", relay("n2", "n1", "n1", vote)))
	add("of a relay, to be passed on", "n2", relay("n2", "n3", "n3", relay("n2", "n3", "n3", vote)))
	add("of a client's request", "n2", relay("n2", "n1", "n1", `{"type":"write","key":1,"value":1,"msg_id":5}`))
	add("of an init", "n2", relay("n2", "n1", "n1", `{"type":"init","node_id":"n9","node_ids":["n9"],"msg_id":5}`))
	add("of nothing", "n2", relay("n2", "n1", "n1", `{}`))
	add("body an array", "n2", relay("n2", "n1", "n1", `[`+vote+`]`))
	add("body a string", "n2", relay("n2", "n1", "n1", `"{}"`))
	add("from an unknown node", "n2", relay("n9", "n1", "n1", vote))
	add("to an unknown node", "n2", relay("n2", "n9", "n9", vote))
	add("to a client", "n2", relay("n2", "c1", "c1", vote))
	add("from a client", "n2", relay("c1", "n1", "n1", vote))
	add("from itself to itself", "n2", relay("n2", "n2", "n2", vote))
	add("from us to us", "n2", relay("n1", "n1", "n1", vote))
	add("from us", "n2", relay("n1", "n3", "n3", vote))
	add("from a third node that never sent it", "n2", relay("n3", "n1", "", vote))
	add("of a third node, to a third node", "n3", relay("n2", "n3", "n3", vote))
	add("heard through an unknown node", "n2", relay("n2", "n1", "n9", vote))
	add("heard through its sender", "n2", relay("n2", "n1", "n2", vote))
	add("not heard", "n2", relay("n2", "n1", "", vote))
	add("nonsense to be passed on", "n2", relay("n2", "n3", "n3", `{"type":"append_entries","term":"x","entries":{}}`))
	add("half a surrogate to be passed on", "n2", relay("n2", "n3", "n3", `{"type":"pre_vote","term":"\ud800<\u0000"}`))
	add("400 deep, to be passed on", "n2", relay("n2", "n3", "n3", `{"type":"pre_vote","term":`+deep(400)+`}`))
	add("10,000 deep", "n2", relay("n2", "n3", "n3", `{"type":"pre_vote","term":`+deep(10_000)+`}`))
	add("a reply", "n2", `{"in_reply_to":5,`+relay("n2", "n3", "n3", vote)[1:])
	add("two bodies", "n2", relay("n2", "n3", "n3", "5")[:1]+`"body":7,`+relay("n2", "n3", "n3", vote)[1:])
	add("large, to be passed on", "n2", relay("n2", "n3", "n3", `{"type":"pre_vote","x":"`+strings.Repeat("x", 1<<20)+`"}`))
	add("by an unknown node", "n9", relay("n9", "n1", "n1", vote))
	add("by a client", "@", relay("n2", "n1", "n1", vote))
	all = append(all, garbage{"relay asked for by a client", request(`{"msg_id":5,` + relay("n2", "n1", "n1", vote)[1:]), "10"})
	return all
}

// False but plausible messages from a peer disturb a cluster only briefly.
func TestPlausibleLies(t *testing.T) {
	var lies []garbage
	for _, body := range []string{
		`{"type":"append_entries","term":500,"prev_index":0,"prev_term":0,"entries":[],"commit":0,"round":0,"at_us":0,"early":false,"rtt_us":0,"rtt_deviation_us":0}`,
		`{"type":"request_vote","term":900,"last_index":1000,"last_term":899,"at_us":0}`,
		`{"type":"request_vote_ok","term":901,"granted":true,"at_us":0}`,
		`{"type":"pre_vote_ok","term":902,"granted":false,"at_us":1}`,
		`{"type":"append_entries_ok","term":903,"success":true,"match":0,"prev_index":0,"hint_index":0,"hint_term":0,"round":0,"at_us":1}`,
		`{"type":"commit_notice","term":904,"commit":5000}`,
		`{"type":"pre_vote_ok","term":9223372036854775807,"message":{"BegunAt":0,"Granted":false}}`,
		`{"type":"read_index_ok","term":905,"read_id":1,"index":5000,"commit":5000}`,
	} {
		lies = append(lies, garbage{"a lie", `{"src":"n2","dest":"n1","body":` + body + `}`, ""})
	}
	withoutErrorLogs(t, three, func(c *cluster) {
		c.serves("n1")
		c.inject("n1", lies, 1)
		if term := c.status("n1").Term; term < 1000 {
			t.Errorf("the last lie was not believed: term %d", term)
		}
	})
}

func TestStdoutGone(t *testing.T) {
	cmd := exec.Command(programPath())
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_ = out.Close()
	_, err := io.WriteString(in, `{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}`+"\n")
	for i := 0; i < 20 && err == nil; i++ {
		time.Sleep(5 * time.Millisecond)
		_, err = io.WriteString(in, strings.ReplaceAll(request(`{"type":"status","msg_id":5}`), "@", "c1")+"\n")
	}
	_ = in.Close()
	if waitErr := cmd.Wait(); err != nil || waitErr != nil {
		t.Errorf("with stdout closed: write %v, exit %v", err, waitErr)
	}
}

// An invalid flag gets an error of one line, which names the flag or the alternative.
func TestBadFlagsExitWith254(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ args, says string }{
		{"--no-such-flag", "--no-such-flag"},
		{"--log-level loud", "--log-level"},
		{"--heartbeat x", "--heartbeat"},
		{"--reads quorum", "--reads is readindex or lease"},
		{"--election-timeout -5", "--election-timeout"},
		{"--snapshot-entries=-5", "--snapshot-entries must not be negative, got -5"},
		{"--initial-voters=-1", "--initial-voters must not be negative, got -1"},
		{"--heartbeat 900 --election-timeout 1000", "election timeout (500), got 900"},
		{"--election-timeout 5 --max-election-timeout 10", "--election-timeout cannot be combined with"},
		{"--min-election-timeout 50 --max-election-timeout 10", "--min-election-timeout (50), got 10"},
		{"--max-election-timeout 50", "--min-election-timeout (100), got 50"},
		{"--metrics-addr 9100", "--metrics-addr \"9100\" is not like :9100"},
		{"--data-dir=", "--data-dir is empty"},
		{"test --bin=", "--bin is empty"},
	} {
		out, err := exec.Command(programPath(), strings.Fields(c.args)...).CombinedOutput()
		exit, ok := err.(*exec.ExitError)
		if !ok || exit.ExitCode() != 254 || !strings.Contains(string(out), c.says) || strings.Count(string(out), "\n") != 1 {
			t.Errorf("%s: %v, %s", c.args, err, out)
		}
	}
}
