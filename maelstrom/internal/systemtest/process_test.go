package systemtest

import (
	"io"
	"os/exec"
	"strings"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
)

func TestLargeValues(t *testing.T) {
	p := startProcesses(t, three...)
	p.init()
	for i, size := range []int{60 << 10, 64 << 10, (maxRequest - 1<<10) / short.Step()} {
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

func TestStdoutGone(t *testing.T) {
	cmd := program()
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_ = out.Close()
	_, err := io.WriteString(in, initLine)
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
	} {
		out, err := program(strings.Fields(c.args)...).CombinedOutput()
		exit, ok := err.(*exec.ExitError)
		if !ok || exit.ExitCode() != 254 || !strings.Contains(string(out), c.says) || strings.Count(string(out), "\n") != 1 {
			t.Errorf("%s: %v, %s", c.args, err, out)
		}
	}
}
