package systemtest

import (
	"bytes"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/scripts/short"
)

// syncBuffer is a writer that is safe for concurrent use.
type syncBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (n *syncBuffer) Write(p []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.text.Write(p)
}

var (
	// leads matches the log line that names the leader of a term.
	leads = regexp.MustCompile(`msg=leader node=(\S+) term=(\d+) `)
	// appends matches AppendEntries.
	appends = regexp.MustCompile(`"type":"append_entries(?:_quietly)?","term":(\d+)`)
)

// Under partitions, the leader that the logs name for each term is the node that sent its
// AppendEntries.
func TestLogsNameTheLeaderOfEachTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, truth := &syncBuffer{}, map[string]string{}
		c := &cluster{network: newNetwork(t, 5*time.Millisecond, five...), logs: log}
		c.seen = func(from string, line []byte) {
			if m := appends.FindSubmatch(line); m != nil && !bytes.Contains(line, []byte(`"type":"relay"`)) {
				truth[string(m[1])] += from + " "
			}
		}
		c.launch(Options{Seed: 1, MinElectionTimeout: 500}) // as on real machines
		random := rand.New(rand.NewPCG(1, 1))
		for range max(30/short.Step, 5) {
			group := random.Perm(5)
			c.cutAll(func(from, to int) bool { return group[from] < 2 != (group[to] < 2) })
			time.Sleep(2 * time.Second)
		}
		c.close()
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
