package systemtest

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/testkit/short"
)

// nemesisOp is a kill, start, pause or resume in history.edn.
type nemesisOp struct {
	f, spec      string
	from, to     time.Duration
	statusByNode map[string]string
}

var (
	nemesisLine = regexp.MustCompile(
		`:time (\d+), :type :info, :process :nemesis, :f :(kill|start|pause|resume), :value (.*)}`)
	nodeStatus = regexp.MustCompile(`"(\w+)" (:[a-z-]+)`)
)

// nemesisOps pairs the invocations and the completions in the history.edn of a test.
func nemesisOps(t *testing.T, r Result) (ops []nemesisOp) {
	t.Helper()
	lines := nemesisLine.FindAllStringSubmatch(readFile(t, r.Store, "history.edn"), -1)
	timeOf := func(line []string) time.Duration {
		ns, _ := strconv.Atoi(line[1]) // it has only digits
		return time.Duration(ns)
	}
	for pair := range slices.Chunk(lines, 2) {
		if len(pair) < 2 || pair[0][2] != pair[1][2] {
			t.Fatalf("an invocation has no completion: %q", pair)
		}
		op := nemesisOp{
			f: pair[0][2], spec: pair[0][3], from: timeOf(pair[0]), to: timeOf(pair[1]),
			statusByNode: map[string]string{},
		}
		for _, m := range nodeStatus.FindAllStringSubmatch(pair[1][3], -1) {
			op.statusByNode[m[1]] = m[2]
		}
		ops = append(ops, op)
	}
	return ops
}

// killedAndPaused runs a long test of both faults, and returns the operations of its nemesis.
func killedAndPaused(t *testing.T, nodes int, start func(*sketch)) (Result, []nemesisOp) {
	t.Helper()
	o := maelstromOptions(t, "-w echo --rate 0 --time-limit 300 --nemesis pause,kill "+
		"--nemesis-interval 1 --seed 7 --node-count "+strconv.Itoa(nodes))
	r, _ := mustRun(t, "", o, using(launchSketch(start)))
	return r, nemesisOps(t, r)
}

// Maelstrom drops the messages for which a paused node has no room, and maelraft test keeps them.
func TestMaelstromLimitsTheQueueOfAPausedNode(t *testing.T) {
	t.Parallel()
	const flags = "-w echo --node-count 2 --time-limit 8 --nemesis pause --nemesis-interval 1 --seed 7"
	nodes := pingers("", 20*time.Millisecond)
	limited, _ := mustRun(t, "", maelstromOptions(t, flags), using(nodes))
	kept, _ := mustType(t, flags, nodes)
	if limited.Faults.Dropped == 0 || kept.Faults.Dropped > 0 || kept.Faults.Effective["pause"] == 0 ||
		limited.Faults.Effective["pause"] < 2 {
		t.Errorf("got %+v and %+v", limited.Faults, kept.Faults)
	}
}

func TestMaelstromTargets(t *testing.T) {
	short.Skip(t, "each size of cluster has 300 faults")
	t.Parallel()
	for nodes, want := range map[int]map[string][]int{
		2: {"nil": {1, 2}, ":one": {1}, ":minority-third": {0}, ":minority": {1}, ":majority": {2}},
		4: {"nil": {1, 2, 3, 4}, ":minority-third": {1}, ":minority": {2}, ":majority": {3}},
		5: {":one": {1}, ":minority-third": {1}, ":minority": {2}, ":majority": {3}, ":all": {5}},
	} {
		_, ops := killedAndPaused(t, nodes, echoAtOnce)
		sizes := map[string][]int{}
		for _, op := range ops {
			sizes[op.spec] = append(sizes[op.spec], len(op.statusByNode))
		}
		for spec := range want {
			got := slices.Compact(slices.Sorted(slices.Values(sizes[spec])))
			if !slices.Equal(got, want[spec]) || len(sizes) != 6 {
				t.Errorf("%s of %d nodes hits %v, among %d kinds", spec, nodes, got, len(sizes))
			}
		}
	}
}

// Kills and pauses share one schedule, which starts at once. Each alternates with its end.
func TestMaelstromSchedule(t *testing.T) {
	t.Parallel()
	_, ops := killedAndPaused(t, 3, echoAtOnce)
	if ops[0].from != 0 || len(ops) < 270 || len(ops) > 330 {
		t.Errorf("%d steps, the first at %v", len(ops), ops[0].from)
	}
	active := map[string]bool{}
	for i, op := range ops {
		fault := strings.NewReplacer("start", "kill", "resume", "pause").Replace(op.f)
		if active[fault] == (op.f == fault) {
			t.Fatalf("%s at %v is out of turn", op.f, op.from)
		}
		active[fault] = !active[fault]
		if i > 0 && op.from-ops[i-1].from > 2*time.Second {
			t.Errorf("the gap before %v is longer than two intervals", op.from)
		}
	}
}

// statusAfter returns the status that an operation gives a node, and the node's next state.
func statusAfter(f, state string) (status, next string) {
	switch {
	case f == "kill":
		return ":killed", "killed"
	case f == "start" && state == "killed":
		return ":started", ""
	case f == "start":
		return ":already-running", state
	case state == "killed":
		return ":not-running", state
	case f == "pause":
		return ":paused", "paused"
	}
	return ":resumed", ""
}

// A node runs exactly when its statuses say so: a pause neither outlives a kill nor awaits a start.
func TestMaelstromStatuses(t *testing.T) {
	t.Parallel()
	const period = 50 * time.Millisecond
	var mu sync.Mutex
	var begun time.Time
	ticks := map[string][]time.Duration{}
	r, ops := killedAndPaused(t, 3, func(n *sketch) {
		mu.Lock()
		defer mu.Unlock()
		if begun.IsZero() {
			begun = time.Now()
		}
		n.every(period, func() {
			mu.Lock()
			defer mu.Unlock()
			ticks[n.id] = append(ticks[n.id], time.Since(begun))
		})
	})
	states := map[string]string{}
	for i, op := range ops[:len(ops)-1] {
		for id, got := range op.statusByNode {
			var want string
			if want, states[id] = statusAfter(op.f, states[id]); got != want {
				t.Fatalf("%s at %v: %s is %s, want %s", op.f, op.from, id, got, want)
			}
		}
		from, to := op.to+period, ops[i+1].from-period
		isBetween := func(at time.Duration) bool { return from < at && at < to }
		for id, all := range ticks {
			if to-from > 2*period && slices.ContainsFunc(all, isBetween) != (states[id] == "") {
				t.Fatalf("after the %s at %v, %s should be %q", op.f, op.from, id, states[id])
			}
		}
	}
	plan := readFile(t, r.Store, "faults.txt")
	if strings.Contains(plan, "no link") || !strings.Contains(plan, " pause ") {
		t.Error(plan)
	}
}

// Only a workload with final operations ends the faults, always all of them and in one order.
func TestMaelstromEndOfFaults(t *testing.T) {
	t.Parallel()
	const flags = "--node-count 3 --time-limit 1 --nemesis kill,pause,partition " +
		"--nemesis-interval 1000 --seed 1 -w "
	step := regexp.MustCompile(`:nemesis\t:info\t:([a-z-]+)`)
	for workload, want := range map[string]string{
		"echo": "", "g-counter": "stop-partition resume resume start start",
	} {
		r, text := mustRun(t, "", maelstromOptions(t, flags+workload), using(launchSketch(
			func(n *sketch) { echoAtOnce(n); summing(0)(n) })))
		var got []string
		for _, m := range step.FindAllStringSubmatch(readFile(t, r.Store, "history.txt"), -1)[3:] {
			got = append(got, m[1])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s ends with %q, want %q", workload, got, want)
		}
		if log := readFile(t, r.Store, "jepsen.log"); !strings.Contains(log, "0.0 s  killed n") {
			t.Errorf("the log lacks the kill:\n%s", text)
		}
	}
}

// slowStarter is an echo node that takes a second for init.
type slowStarter struct {
	mu       sync.Mutex
	starts   int
	mute     bool    // a restarted process does not answer init
	backlogs [][]int // the IDs of the old messages that each process has read after init_ok
	early    int     // old messages that came before init_ok
}

func (s *slowStarter) node(_ []string, _ *gate, in io.Reader, out io.WriteCloser, _ io.Writer) int {
	s.mu.Lock()
	s.starts++
	mute := s.mute && s.starts > 1
	s.mu.Unlock()
	var initID int64
	var backlog []int
	var ready time.Time
	for lines := bufio.NewScanner(in); lines.Scan(); {
		m := gjson.Parse(lines.Text())
		reply := func(body fields) {
			body["in_reply_to"] = m.Get("body.msg_id").Int()
			message := fields{"src": m.Get("dest").Str, "dest": m.Get("src").Str, "body": body}
			_ = json.NewEncoder(out).Encode(message) // fails only after a kill
		}
		switch id := m.Get("id").Int(); {
		case m.Get("body.type").Str == "init":
			initID, ready = id, time.Now().Add(time.Second)
			if !mute {
				time.AfterFunc(time.Second, func() { reply(fields{"type": "init_ok"}) })
			}
		case ready.IsZero(), id < initID && time.Now().Before(ready):
			s.mu.Lock()
			s.early++
			s.mu.Unlock()
		case id < initID:
			backlog = append(backlog, int(id))
		default:
			reply(fields{"type": "echo_ok", "echo": m.Get("body.echo").Value()})
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.backlogs = append(s.backlogs, backlog)
	return 0
}

const oneNodeKilled = "-w echo --node-count 1 --concurrency 50 --rate 20 --time-limit 40 " +
	"--nemesis kill --nemesis-interval 2 --seed 7"

// A new process gets ten old messages, after its init_ok. The next step waits for that reply too.
func TestMaelstromRedeliversAfterInit(t *testing.T) {
	t.Parallel()
	s := &slowStarter{}
	r, _ := mustRun(t, "", maelstromOptions(t, oneNodeKilled), using(launch(s.node)))
	longest := slices.MaxFunc(s.backlogs, func(a, b []int) int { return len(a) - len(b) })
	if s.early > 0 || len(longest) != 10 {
		t.Errorf("%d old messages before init_ok, and after it %v", s.early, s.backlogs)
	}
	for _, op := range nemesisOps(t, r) {
		if op.statusByNode["n0"] == ":started" && op.to-op.from < time.Second {
			t.Errorf("the start at %v completes before init_ok", op.from)
		}
	}
	if r.Verdict != checker.Valid || r.Faults.Late != "" {
		t.Errorf("%s: %s", r.Verdict, r.Faults.Late)
	}
}

func TestMaelstromGoesOnAfterAFailedInit(t *testing.T) {
	t.Parallel()
	s := &slowStarter{mute: true}
	r, text := mustRun(t, "", maelstromOptions(t, oneNodeKilled), using(launch(s.node)))
	if r.Verdict != checker.Valid || !strings.Contains(text, "did not answer init with init_ok") {
		t.Error(text)
	}
	if old := slices.Concat(s.backlogs...); len(old)+s.early > 0 {
		t.Errorf("the node has received the old messages %v", old)
	}
}

// history.edn has the nodes, the kills and the pauses of the bench's own history.
func TestCheckReadsMaelstromsKillsAndPauses(t *testing.T) {
	t.Parallel()
	o := maelstromOptions(t, "-w echo --node-count 5 --concurrency 10 --time-limit 30 "+
		"--nemesis kill,pause --nemesis-interval 1 --seed 7")
	var e *judge.Evidence
	r, _ := mustRun(t, "", o, using(launchSketch(echoAtOnce)), keeping(&e))
	for _, file := range []string{"history.jsonl", "history.edn"} {
		h, _, err := check.Read(filepath.Join(r.Store, file))
		if err != nil || !slices.Equal(h.Nodes, e.History.Nodes) {
			t.Fatalf("%s: %v, %v", file, h.Nodes, err)
		}
		for _, id := range h.Nodes {
			if got, want := len(h.Kills(id)), len(e.History.Kills(id)); got != want || got == 0 {
				t.Errorf("%s has %d kills of %s, want %d", file, got, id, want)
			}
		}
		isCalm := func(op *history.Op) bool { return h.Calm(op.Invoked, 0) }
		isPause := func(n history.Note) bool { return n.F == "start-pause" }
		if !slices.ContainsFunc(h.Ops, isCalm) || !slices.ContainsFunc(h.Notes, isPause) {
			t.Errorf("%s lacks the pauses, or the ends of the faults", file)
		}
	}
}

const killedKeys = "--node-count 1 --concurrency 2n --rate 20 --time-limit 20 --nemesis kill " +
	"--nemesis-interval 1 --seed 7 "

// answerOf returns the answer that a terminal gets, in one line.
func answerOf(t *testing.T, o Request, nodes process.Launcher) string {
	t.Helper()
	text, _ := runOnTerminal(t, o, nodes)
	if strings.Contains(text, "--data-flag") {
		t.Errorf("the output offers a flag that is refused:\n%s", text)
	}
	_, answer, _ := strings.Cut(text, "\nResult: ")
	return strings.Join(strings.Fields(answer), " ")
}

// Maelstrom's checker accepts a register that has vanished, but not a counter.
func TestMaelstromAdvisesADirectoryAmongTheArguments(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	for _, c := range []struct {
		workload string
		want     []string
	}{
		{"lin-kv", []string{"VALID Passed by"}},
		{"g-counter", []string{"INVALID", "among their arguments, after --"}},
	} {
		o := maelstromOptions(t, killedKeys+"-w "+c.workload)
		answer := answerOf(t, o, launchSketch(forgetful[c.workload]))
		for _, want := range c.want {
			if !strings.Contains(answer, want) {
				t.Errorf("%+v: the answer is %s", c, answer)
			}
		}
	}
}

func TestMaelstromWarnsOfOldData(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	used := t.TempDir()
	if err := os.MkdirAll(filepath.Join(used, "n0", "log"), 0o755); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]bool{
		"--data-dir USED/{node}": true, "--data-dir=USED": true, "--state=USED/{node}": true,
		"USED/{node}": true, "--data-dir USED/new/{node}": false, "--config USED": false,
	} {
		args = strings.Replace(args, "USED", used, 1)
		o := maelstromOptions(t, killedKeys+"--time-limit 2 -w g-counter -- "+args)
		answer := answerOf(t, o, launchSketch(summing(1)))
		if strings.Contains(answer, "was not empty before the test") != want {
			t.Errorf("%s: %s", args, answer)
		}
	}
}
