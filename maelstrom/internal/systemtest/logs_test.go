package systemtest

import (
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/logs"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom"
)

// leads matches the log line that names the leader of a term.
var leads = regexp.MustCompile(`msg=leader node=(\S+) term=(\d+) `)

// Under partitions, the leader that the logs name for each term is the node that sent its
// AppendEntries.
func TestLogsNameTheLeaderOfEachTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, truth := &syncBuffer{}, map[string]string{}
		c := newCluster(t, 5*time.Millisecond, five...)
		c.logs = log
		c.watch(func(m jsonl.Message, _ []byte) {
			if typ := m.Body.Type(); typ == "append_entries" || typ == "append_entries_quietly" {
				truth[string(m.Body.Get("term"))] += m.Src + " "
			}
		})
		c.launch(Options{Seed: 1, MinElectionTimeout: 500}) // as on real machines
		random := rand.New(rand.NewPCG(1, 1))
		for range max(30/short.Step(), 5) {
			group := random.Perm(5)
			c.cutAll(func(from, to int) bool { return group[from] < 2 != (group[to] < 2) })
			time.Sleep(2 * time.Second)
		}
		c.Close()
		told := map[string]string{}
		for _, m := range leads.FindAllStringSubmatch(log.text.String(), -1) {
			told[m[2]] += m[1] + " "
		}
		for term, writers := range truth {
			leader, _, _ := strings.Cut(writers, " ")
			if strings.ReplaceAll(writers, leader+" ", "") != "" || told[term] != leader+" " {
				t.Errorf("in term %s %swrote, and the logs say that %sled", term, writers, told[term])
			}
		}
		t.Logf("%d terms, %d lines", len(truth), strings.Count(log.text.String(), "\n"))
	})
}

// A blocked stderr keeps a node neither from serving nor from exiting. Once it is read again, the
// log reports the lost lines. Long values are truncated.
func TestBlockedStderr(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stderr := &blockedWriter{open: make(chan struct{})}
		n := newCluster(t, 0, "n1")
		n.logs = stderr
		n.launch(Options{Seed: 1, LogLevel: slog.LevelDebug})
		long := strings.Repeat("x", 4*logs.MaxValue)
		for range logs.MaxLines {
			n.line("n1", fmt.Sprintf(`{"src":"%s","dest":"n2","body":{"type":"read","key":1}}`, long))
			n.line("n1", "garbage")
		}
		n.want("write_ok", "n1", "write", `"key":1,"value":1`)
		close(stderr.open)
		time.Sleep(time.Second)
		n.line("n1", "garbage")
		time.Sleep(time.Second)
		n.Close()
		all := strings.Join(stderr.writes, "")
		if !strings.Contains(all, "log lines were lost") || len(stderr.writes) > 2*logs.MaxLines {
			t.Errorf("%d lines, and no report of lost ones", len(stderr.writes))
		}
		for _, line := range stderr.writes {
			if len(line) > 3*logs.MaxValue || strings.Count(line, "\n") > 2 {
				t.Errorf("%d bytes in a line: %.200q", len(line), line)
			}
		}
	})
	synctest.Test(t, func(t *testing.T) {
		stderr := &blockedWriter{open: make(chan struct{})}
		defer close(stderr.open)
		lines := strings.Repeat("garbage\n", 10*logs.MaxLines)
		began := time.Now()
		o := Options{Seed: 1, LogLevel: slog.LevelDebug}
		err := maelstrom.ServeUntil(t.Context(), strings.NewReader(lines), io.Discard, stderr, o)
		if took := time.Since(began); err != nil || took > 3*logs.FlushLimit {
			t.Errorf("ended after %v: %v", took, err)
		}
	})
}

// When the leader is cut off, stderr says why each node changes its role.
func TestLogsExplainAFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &syncBuffer{}
		c := newCluster(t, 5*time.Millisecond, five...)
		c.logs = log
		c.launch(Options{Seed: 1})
		time.Sleep(2 * time.Second)
		c.cutAll(func(from, to int) bool { return from == 0 != (to == 0) })
		time.Sleep(2 * time.Second)
		c.cutAll(func(int, int) bool { return false })
		time.Sleep(2 * time.Second)
		c.Close()

		text := log.text.String()
		leaders := leads.FindAllStringSubmatch(text, -1)
		old, next := leaders[0][1], leaders[len(leaders)-1][1]
		for _, want := range [][3]string{
			{"follower", old, "start of the node"},
			{"candidate", old, `no leader known for \d+ ms since the start`},
			{"follower", old, `no reply from a majority for \d{3} ms`},
			{"candidate", next, "no heartbeat from the leader " + old + ` for \d{3} ms`},
			{"leader", next, "votes from a majority"},
			{"follower", `\S+`, "higher term from " + next},
			{"follower", old, "heartbeat from the leader " + next},
		} {
			line := fmt.Sprintf(`msg=%s node=%s .* cause="%s"\n`, want[0], want[1], want[2])
			if !regexp.MustCompile(line).MatchString(text) {
				t.Errorf("no line matches %s in\n%s", line, text)
			}
		}
	})
}

// When the leader can send but not receive, no line speaks of a transfer.
func TestLogsExplainTheSuccessorOfADeafLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &syncBuffer{}
		c := newCluster(t, 5*time.Millisecond, five...)
		c.logs = log
		c.launch(Options{Seed: 1})
		time.Sleep(2 * time.Second)
		c.cutAll(func(_, to int) bool { return to == 0 })
		time.Sleep(2 * time.Second)
		c.Close()

		text := log.text.String()
		for _, want := range []string{
			"the leader n1 has stepped down for lack of a majority",
			"the successor of a leader without a majority",
		} {
			if !strings.Contains(text, want) || strings.Contains(text, "transfer") {
				t.Errorf("want %q, and no transfer, in\n%s", want, text)
			}
		}
	})
}

// A node that has restarted without its data says so, and when it votes again, with or without a
// directory.
func TestLogsExplainARestartWithoutData(t *testing.T) {
	const want = `(?s)this node has started without data, and does not vote yet" node=n2.*` +
		`this node has the leader's log, so it votes" node=n2`
	for _, hasDir := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			withNewDir := func() (o Options) {
				if hasDir {
					o.DataDir = filepath.Join(memdir.New(t), "{node}")
				}
				return o
			}
			log := &syncBuffer{}
			c := newCluster(t, 5*time.Millisecond, three...)
			c.logs = log
			c.launch(withNewDir())
			c.want("write_ok", "n2", "write", `"key":1,"value":1`)
			c.restart("n2", withNewDir())
			c.initNode("n2", three)
			time.Sleep(2 * time.Second)
			c.Close()

			text := log.text.String()
			if !regexp.MustCompile(want).MatchString(text) || strings.Contains(text, "forgotten") {
				t.Errorf("want %s, and no warning of forgotten votes, in\n%s", want, text)
			}
		})
	}
}
