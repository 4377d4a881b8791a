package systemtest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
)

// omitNewlines makes the nodes answer init after a delay, and end no other line.
func omitNewlines(delay time.Duration) func(*machine) {
	node := func(_ context.Context, in io.Reader, out, _ io.Writer) error {
		for lines := bufio.NewScanner(in); lines.Scan(); {
			m, _ := protocol.ParseLine(lines.Bytes(), false)
			end := ""
			if m.Kind == "init" {
				time.Sleep(delay)
				end = "\n"
			}
			fmt.Fprintf(out, `{"src":%q,"dest":%q,"body":{"type":"%s_ok","in_reply_to":1}}%s`,
				m.Dest, m.Src, m.Kind, end)
		}
		return nil
	}
	return func(m *machine) { m.Nodes = process.Function(node) }
}

func TestUnfinishedReplyIsShown(t *testing.T) {
	t.Parallel()
	want := regexp.MustCompile(`newline.* line is: \{`)
	for _, workload := range []string{"echo", "broadcast"} { // the second fails in its setup
		for _, maelstrom := range []bool{false, true} {
			o := withPage(toyOptions(t, 1))
			o.Workload, o.Added.AsMaelstrom = workload, maelstrom
			r, text, err := run(t, "", o, omitNewlines(0))
			page, _ := os.ReadFile(filepath.Join(r.Store, result.PageFile))
			if err == nil && !want.MatchString(fmt.Sprint(r.Stalls)) {
				t.Errorf("%s, as Maelstrom %v: the stalls are %q", workload, maelstrom, r.Stalls)
			}
			for i, output := range []string{fmt.Sprint(text, err), string(page)} {
				if !want.MatchString(output) {
					t.Errorf("%s, as Maelstrom %v: output %d lacks it", workload, maelstrom, i)
				}
			}
		}
	}
}

func TestStalledNodesThatAreNotDescribedAreCounted(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 1)
	o.Workload, o.NodeCount = "echo", 5
	if _, text, _ := run(t, "", o, omitNewlines(0)); !strings.Contains(text, "2 more nodes are") {
		t.Error(text)
	}
}

func TestPausedNodesAreNotCalledStalled(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 1)
	o.Nemesis = "pause"
	if r, _, err := run(t, "", o, omitNewlines(0)); err != nil || r.Stalls != nil {
		t.Error(r.Stalls, err)
	}
}

// The probe's first timeout, 2 s, is shorter than the one that counts. A reply just after it looks
// like one that the end of the input has flushed.
func TestProbeAcceptsSlowInit(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 0.1)
	o.WatchLeader = options.WatchAuto
	mustRun(t, "", o, omitNewlines(2500*time.Millisecond))
}
