package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testseed"
	"maelraft/scripts/rig"
)

// One command starts a cluster, which keeps its data when its nodes are killed.
func TestServe(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := serveThree(t, dir, "--data-dir", dir)
	_, first, pid := c.next()
	_, second, _ := c.next()
	_, third, thirdPID := c.next()
	ask(t, first, `{"type":"write","key":"x","value":7}`, `{"type":"write_ok"}`)
	kill(t, pid)
	ask(t, second, `{"type":"cas","key":"x","from":7,"to":8}`, `{"type":"cas_ok"}`)
	c.awaitRestart(first, pid)
	ask(t, first, `{"type":"read","key":"x"}`, `{"type":"read_ok","value":8}`)
	attachTo(t, first+","+second)
	checkMetrics(t, first, second, third)
	unlimited := "\ngo_gc_gomemlimit_bytes 9.2"
	if strings.Contains(get(t, first+"/metrics"), unlimited) {
		t.Error("a node's garbage has no limit")
	}

	// The peers reject a node that has lost its data.
	removeInUse(t, filepath.Join(dir, "n3"))
	kill(t, thirdPID)
	if c.next(); !strings.Contains(c.lines.Text(), "n3 has lost its data") {
		t.Error(c.lines.Text())
	}
	if code := c.interrupt(); code != 0 {
		t.Errorf("serve has exited with %d", code)
	}
}

// When the leader's process exits, the followers do not wait for the election timeout.
func TestKilledLeader(t *testing.T) {
	t.Parallel()
	const timeout = 6 * time.Second
	c := serveThree(t, t.TempDir(), "--", "--election-timeout", fmt.Sprint(timeout.Milliseconds()))
	pids, addresses := map[string]int{}, map[string]string{}
	for range 3 {
		node, address, pid := c.next()
		pids[node], addresses[node] = pid, address
	}
	// The first election waits for the startup silence.
	for began := time.Now(); time.Since(began) < 300*time.Millisecond; {
		ask(t, addresses["n1"], `{"type":"write","key":"x","value":7}`, `{"type":"write_ok"}`)
	}
	_, text, _ := strings.Cut(get(t, addresses["n1"]+"/status"), `"leader":"`)
	leader := text[:2]
	kill(t, pids[leader])
	delete(addresses, leader)
	began := time.Now()
	for _, address := range addresses {
		ask(t, address, `{"type":"read","key":"x"}`, `{"type":"read_ok","value":7}`)
	}
	if took := time.Since(began); took > timeout/2 {
		t.Errorf("it takes %v until the others serve", took)
	}
}

// localCluster is a running serve --local 3, and the lines of its stdout.
type localCluster struct {
	t     *testing.T
	cmd   *exec.Cmd
	lines *bufio.Scanner
}

// serveThree starts a cluster in a working directory.
func serveThree(t *testing.T, dir string, more ...string) localCluster {
	t.Helper()
	port := rig.NewTest(t).Rig.Port()
	args := []string{"serve", "--local", "3", "--port", port, "--client-timeout", "20000"}
	cmd := maelraftIn(dir, append(args, more...)...)
	stdout, err := cmd.StdoutPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	return localCluster{t, cmd, bufio.NewScanner(stdout)}
}

// next reads the line that the cluster prints for a node.
func (c localCluster) next() (node, address string, pid int) {
	if !c.lines.Scan() {
		c.t.Fatal("there is no further line")
	}
	_, _ = fmt.Sscanf(c.lines.Text(), "%s %s pid %d", &node, &address, &pid)
	return node, address, pid
}

// awaitRestart reads the lines about a killed node, and checks that it is up at its address again.
func (c localCluster) awaitRestart(address string, killed int) {
	c.t.Helper()
	c.next() // it has ended
	if _, again, pid := c.next(); again != address || pid == killed {
		c.t.Fatalf("%s was not restarted: %s", address, c.lines.Text())
	}
}

// interrupt stops the cluster as Ctrl-C does, and returns its exit code.
func (c localCluster) interrupt() int {
	if err := c.cmd.Process.Signal(os.Interrupt); err != nil {
		c.t.Fatal(err)
	}
	for c.lines.Scan() { // until every node has closed the pipe
	}
	_ = c.cmd.Wait() // the error is the exit code
	return c.cmd.ProcessState.ExitCode()
}

// beCounter is the argument with which this test program is a node that counts as solutions of the
// fourth Gossip Glomers challenge do: in seq-kv. It also has timestamps.
const beCounter = "counter"

func countInService() error {
	n := official.NewNode()
	kv := official.NewSeqKV(n)
	ctx := context.Background()
	n.Handle("add", func(m official.Message) error {
		var body struct{ Delta int }
		if err := json.Unmarshal(m.Body, &body); err != nil {
			return err
		}
		for {
			sum, _ := kv.ReadInt(ctx, "sum")
			err := kv.CompareAndSwap(ctx, "sum", sum, sum+body.Delta, true)
			if official.ErrorCode(err) != official.PreconditionFailed {
				return cmp.Or(err, n.Reply(m, map[string]string{"type": "add_ok"}))
			}
		}
	})
	n.Handle("read", func(m official.Message) error {
		sum, err := kv.ReadInt(ctx, "sum")
		return cmp.Or(err, n.Reply(m, map[string]any{"type": "read_ok", "value": sum}))
	})
	n.Handle("ts", func(m official.Message) error {
		stamp, err := n.SyncRPC(ctx, "lin-tso", map[string]string{"type": "ts"})
		return cmp.Or(err, n.Reply(m, stamp.Body))
	})
	n.Handle("silence", func(official.Message) error { return nil })
	return n.Run()
}

// A program that keeps its state in Maelstrom's services resumes from it, although it was killed
// together with one of their three replicas.
func TestServices(t *testing.T) {
	t.Parallel()
	c := serveThree(t, t.TempDir(), "--bin", self, "--restart", "--", beCounter)
	_, first, pid := c.next()
	_, second, _ := c.next()
	_, third, _ := c.next()
	ask(t, first, `{"type":"add","delta":5}`, `{"type":"add_ok"}`)
	ask(t, first, `{"type":"ts"}`, `{"ts":0,"type":"ts_ok"}`)
	kill(t, pid)
	ask(t, second, `{"type":"add","delta":2}`, `{"type":"add_ok"}`)
	ask(t, second, `{"type":"ts"}`, `{"ts":1,"type":"ts_ok"}`)
	c.awaitRestart(first, pid)
	ask(t, first, `{"type":"read"}`, `{"type":"read_ok","value":7}`)
	ask(t, third, `{"type":"ts"}`, `{"ts":2,"type":"ts_ok"}`)
	ask(t, first+"/services", `{"type":"read","key":["seq-kv","sum"]}`,
		`{"type":"read_ok","value":7}`)
	checkRetryWaits(t, third)
}

// A second serve would give a program without a directory an empty state.
func TestProgramWithoutADirectoryStartsOnce(t *testing.T) {
	t.Parallel()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	port := rig.NewTest(t).Rig.Port()
	serve := func(more ...string) (isUp bool, stderr string) {
		args := []string{"serve", "--local", "1", "--port", port, "--bin", self}
		cmd := maelraftIn(dir, append(args, more...)...)
		var logged strings.Builder
		cmd.Stderr = &logged
		stdout, err := cmd.StdoutPipe()
		if err := errors.Join(err, cmd.Start()); err != nil {
			t.Fatal(err)
		}
		c := localCluster{t, cmd, bufio.NewScanner(stdout)}
		if isUp = c.lines.Scan(); isUp {
			c.interrupt()
		} else {
			_ = cmd.Wait() // the error is the exit code
		}
		return isUp, logged.String()
	}
	announcement := "new cluster in " + filepath.Join(dir, "maelraft-data")
	if isUp, said := serve("--", "--no-such-flag"); isUp || !strings.Contains(said, announcement) {
		t.Fatalf("a program that fails: %v, %s", isUp, said)
	}
	if isUp, said := serve("--", beCounter); !isUp {
		t.Fatalf("the corrected program: %s", said)
	}
	if isUp, said := serve("--", beCounter); isUp || !strings.Contains(said, "--restart") {
		t.Fatalf("a second start: %v, %s", isUp, said)
	}
	if isUp, said := serve("--restart", "--", beCounter); !isUp || said != "" {
		t.Fatalf("with --restart: %v, %s", isUp, said)
	}
}

// checkRetryWaits checks that a retry with another spelling waits for the original's reply, which
// never comes. So the first reply on a stream is that to the next request.
func checkRetryWaits(t *testing.T, address string) {
	t.Helper()
	request, _ := http.NewRequest(http.MethodGet, address+"/stream?client=alice", nil)
	request.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"maelstrom"}}
	response, err := http.DefaultClient.Do(request)
	if err != nil || response.StatusCode != http.StatusSwitchingProtocols {
		t.Fatal(response, err)
	}
	defer response.Body.Close()
	fmt.Fprint(response.Body.(io.Writer), `{"type":"silence","msg_id":1}
{"msg_id":1,"type":"silence"}
{"type":"read","msg_id":2}
`)
	reply, _ := bufio.NewReader(response.Body).ReadString('\n')
	if !strings.Contains(reply, "read_ok") {
		t.Errorf("the first reply is %s", reply)
	}
}

// The bench can test a cluster that requires client certificates.
func TestServeWithCertificatesInRealTime(t *testing.T) {
	short.Skip(t, "it tests a cluster for seconds of real time")
	t.Parallel()
	dir := t.TempDir()
	// Where there is only one loopback address, all nodes have that.
	hosts := []string{
		"n1=127.0.0.11", "n2=127.0.0.12", "n3=127.0.0.13",
		"n1=127.0.0.1", "n2=127.0.0.1", "n3=127.0.0.1",
	}
	printedIn(t, dir, append([]string{"certs", "certs"}, hosts...)...)
	c := serveThree(t, dir, "--tls", "certs")
	defer c.interrupt()
	var addresses [3]string
	for i := range addresses {
		_, addresses[i], _ = c.next()
	}
	out, err := maelraftIn(dir, "test", "--cluster", strings.Join(addresses[:], ","),
		"--tls", "certs",
		"--time-limit", "2", "--rate", "100", "--seed", testseed.Text(t)).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "Everything looks good!") {
		t.Errorf("%v: %s", err, out)
	}
	out, err = maelraftIn(dir, "status", addresses[0]).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "say --tls DIR") {
		t.Errorf("without a certificate: %v, %s", err, out)
	}
}

// removeInUse removes the directory of a running node. An attempt fails if the node adds a file.
func removeInUse(t *testing.T, dir string) {
	t.Helper()
	if err := rig.Until(func() error { return os.RemoveAll(dir) }); err != nil {
		t.Fatal(err)
	}
}

func kill(t *testing.T, pid int) {
	t.Helper()
	process, err := os.FindProcess(pid)
	if err == nil {
		err = process.Kill()
	}
	if err != nil {
		t.Fatal(err)
	}
}

// ask sends a request to a served node, and checks the reply.
func ask(t *testing.T, address, body, want string) {
	t.Helper()
	response, err := http.Post(address, "", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if text, err := io.ReadAll(response.Body); err != nil || string(text) != want+"\n" {
		t.Errorf("%s: %s, %v", body, text, err)
	}
}

// checkMetrics checks that the nodes export exactly the metrics in the manual, with the same help
// texts, and every metric that the dashboard uses.
func checkMetrics(t *testing.T, nodes ...string) {
	t.Helper()
	shown := map[string]string{}
	helpLine := regexp.MustCompile(`(?m)^# HELP (\w+) (.*)$`)
	err := rig.Until(func() error {
		for _, node := range nodes {
			for _, help := range helpLine.FindAllStringSubmatch(get(t, node+"/metrics"), -1) {
				shown[help[1]] = help[2]
			}
		}
		if shown["maelraft_raft_voter_up"] == "" {
			return errors.New("no node has the metrics of a leader")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	for _, name := range dashboardMetrics(t) {
		if shown[name] == "" {
			t.Errorf("no node has what the dashboard asks for: %s", name)
		}
	}
	manual := readFile(t, "docs/cluster/reference/metrics.md")
	rows := regexp.MustCompile("(?m)^\\| `(maelraft_\\w+)` \\| (.*) \\|$")
	for _, row := range rows.FindAllStringSubmatch(manual, -1) {
		if shown[row[1]] != row[2] {
			t.Errorf("%s: the manual says %q, and a node %q", row[1], row[2], shown[row[1]])
		}
		delete(shown, row[1])
	}
	for name := range shown {
		if strings.HasPrefix(name, "maelraft_") {
			t.Errorf("the manual lacks %s", name)
		}
	}
}

type dashboardVariable struct{ Name, Query, AllValue string }

type dashboard struct {
	Panels     []struct{ Targets []struct{ Expr string } }
	Templating struct{ List []dashboardVariable }
}

func readDashboard(t *testing.T) (d dashboard) {
	t.Helper()
	if err := json.Unmarshal([]byte(readFile(t, "scripts/grafana.json")), &d); err != nil {
		t.Fatal(err)
	}
	return d
}

// dashboardMetrics returns the names in the queries of the dashboard. make cluster checks
// the queries against Prometheus.
func dashboardMetrics(t *testing.T) (names []string) {
	t.Helper()
	for _, panel := range readDashboard(t).Panels {
		for _, target := range panel.Targets {
			metric := regexp.MustCompile(`\b(maelraft|process|go)_\w+`)
			found := metric.FindAllString(target.Expr, -1)
			if len(found) == 0 {
				t.Errorf("a query without a metric: %q", target.Expr)
			}
			for _, name := range found {
				names = append(names, strings.TrimSuffix(name, "_bucket"))
			}
		}
	}
	if len(names) == 0 {
		t.Error("the dashboard asks for nothing")
	}
	return names
}

func get(t *testing.T, url string) string {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Error(err)
	}
	return string(text)
}

// attachTo acts as Maelstrom for one attach node, which forwards requests to a running cluster.
func attachTo(t *testing.T, addresses string) {
	t.Helper()
	cmd := maelraft("attach", addresses)
	stdin, inErr := cmd.StdinPipe()
	stdout, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	replies := bufio.NewScanner(stdout)
	for _, step := range []struct{ body, want string }{
		{
			`{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}`,
			`{"type":"init_ok","in_reply_to":1}`,
		},
		{`{"type":"read","msg_id":2,"key":"x"}`, `"code":20`}, // the test has keys of its own
		{`{"type":"write","msg_id":3,"key":"x","value":1}`, `{"type":"write_ok","in_reply_to":3}`},
	} {
		fmt.Fprintf(stdin, `{"src":"c1","dest":"n0","body":%s}`+"\n", step.body)
		if !replies.Scan() || !strings.Contains(replies.Text(), step.want) {
			t.Errorf("%s: %s", step.body, replies.Text())
		}
	}
	_ = stdin.Close()
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}

// The dashboard also shows metrics that every Go program has, so "All" must stand for the jobs
// that have nodes. Grafana takes those from the variable's query, unless allValue replaces them.
func TestDashboardSelectsOnlyJobsWithNodes(t *testing.T) {
	want := dashboardVariable{Name: "job", Query: "label_values(maelraft_node_up, job)"}
	if got := readDashboard(t).Templating.List; !slices.Contains(got, want) {
		t.Errorf("got the variables %+v, want %+v", got, want)
	}
}

// The nodes of a local cluster close their logs when it stops, and it reports their failures.
func TestLocalClusterFailsAfterALogIsLost(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := serveThree(t, dir, "--data-dir", dir)
	for range 3 {
		c.next()
	}
	removeInUse(t, filepath.Join(dir, "n2"))
	if code := c.interrupt(); code != 255 {
		t.Errorf("serve has exited with %d", code)
	}
}
