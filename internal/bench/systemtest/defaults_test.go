package systemtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
)

// wantRefusal checks that a command line is refused with a message that matches a pattern, in which
// one * stands for any text, and that nothing is stored.
func wantRefusal(t *testing.T, flags, pattern string) {
	t.Helper()
	store := t.TempDir()
	job, err := parseTest("--store " + store + " " + flags)
	if err == nil {
		_, err = job.Run(t.Context(), io.Discard)
		err = exit.WithCode(err)
	}
	code, message := exit.Describe(err)
	start, part, _ := strings.Cut(pattern, "*")
	matches := strings.HasPrefix(message, start) && strings.Contains(message, part)
	if stored, _ := os.ReadDir(store); code != exit.BadArguments || !matches || len(stored) > 0 {
		t.Errorf("%s: exit code %d, %s; the store has %v", flags, code, message, stored)
	}
}

func TestWrongPlanIsRefusedBeforeAnyNodeStarts(t *testing.T) {
	t.Parallel()
	var addresses []string
	for _, name := range []string{"n1", "n2"} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"cluster":"test","node":%q}`, name)
		}))
		defer node.Close()
		addresses = append(addresses, node.URL)
	}
	cluster := "--cluster " + strings.Join(addresses, ",")
	for _, c := range []struct{ plan, flags, want string }{
		{"1 2 kil n0", "", `test: --nemesis-plan *line 1: unknown fault "kil"`},
		{"\n1 2 kill n5", "", `*line 2: unknown node "n5"`},
		{"5 6 loss", "--time-limit 5", "*raise or omit --time-limit"},
		{"21 22 loss", "--challenge 3c", "--nemesis-plan *combined with --challenge"},
		{"wrong", "--nemesis kill", "*combined with --nemesis"},
		{"", "--scenario all", "*combined with --scenario"},
		{"", "--nemesis-plan nowhere", "test: --nemesis-plan nowhere"},
		{"1 2 kill n1", cluster, "*kill is not available with --cluster"},
		{"1 2 slow n1 1.5ms", cluster, "*whole milliseconds"},
		{"1 2 slow n2\n1 2 slow n0", cluster, `*line 2: unknown node "n0"`},
	} {
		wantRefusal(t, "--nemesis-plan "+writePlan(t, c.plan)+" "+c.flags, c.want)
	}
}

func TestPlanExtendsTheDefaultTimeLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ plan, flags, want string }{
		{"1 19.5 loss", "", "--rate 1 --nemesis-plan"},
		{"1 30.5 loss", "", "--time-limit 36 "},
		{"20 end loss", "", "--time-limit 25 "},
		{"21 22 loss", "--seeds 1..2", "--time-limit 27 "},
		{"1 30 loss", "--time-limit 20", "--time-limit 20 "},
	} {
		flags := "-w echo --node-count 2 --rate 1 --nemesis-plan " + writePlan(t, c.plan)
		test := typeTest(t, flags+" "+c.flags, pingers("", time.Minute)).stages[0].Tests[0]
		got := test.Command
		hasFault := strings.Contains(readFile(t, test.Store, store.HistoryFile), "start-")
		if !strings.Contains(got, c.want) || !hasFault {
			t.Errorf("%q must start a fault, and is repeated by %s", c.plan, got)
		}
	}
}

// Each line is wrong for lin-kv on five nodes, which are the defaults of a plain test.
func TestFlagsAreJudgedWithTheDefaultsOfTheirTest(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{
		"--challenge 4 --maelstrom-quirks --node-count 25",
		"--challenge 3b --concurrency 1n",
		"--challenge all --concurrency 4",
		"--challenge raft --concurrency 12",
		"--scenario all --concurrency 12",
	} {
		job, err := parseTest(flags + " --store " + t.TempDir() + " --bin " + otherProgram(t))
		ctx, stop := context.WithCancel(t.Context())
		job.Runner = func(context.Context, Request, io.Writer) (Result, error) {
			stop()
			return Result{}, ctx.Err()
		}
		if err == nil {
			_, err = job.Run(ctx, io.Discard)
		}
		if stop(); !errors.Is(err, context.Canceled) { // otherwise its first test has started
			t.Errorf("%s: %v", flags, err)
		}
	}
	for flags, want := range map[string]string{
		"--scenario all --concurrency 10":           "test: --concurrency 10 *2n = 12",
		"--challenge raft --concurrency 10":         "--challenge raft-*2n = 12",
		"--challenge 4 --final-reads":               "--challenge 4: --final-reads requires",
		"--challenge 4 --rate=-1 --concurrency 3":   "test: --rate must be",
		"--challenge raft-election --rate=-1":       "test: --rate must be",
		"--node-count=-3":                           "test: --node-count must be",
		"--challenge 7 --concurrency 3":             "--challenge 7: unknown challenge",
		"--challenge raft-snapshots --latency=-1":   "test: --latency must be",
		"--maelstrom-quirks --node-count 25 --json": "test: --node-count 25: Maelstrom hangs",
	} {
		wantRefusal(t, flags+" --bin "+otherProgram(t), want)
	}
}
