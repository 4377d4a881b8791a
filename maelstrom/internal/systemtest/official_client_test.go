package systemtest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom"
	"maelraft/maelstrom/service"
)

// standardLog collects the output of the standard logger during a test.
func standardLog(t *testing.T) *syncBuffer {
	out, flags := log.Writer(), log.Flags()
	t.Cleanup(func() {
		log.SetOutput(out)
		log.SetFlags(flags)
	})
	buffer := &syncBuffer{}
	log.SetOutput(buffer)
	log.SetFlags(0)
	return buffer
}

// The official client logs each message that Run dispatches and each that Send sends. That log must
// list exactly the lines that the nodes have read and written.
func TestOfficialClientCarriesEveryMessage(t *testing.T) {
	clientLog := standardLog(t)
	var stdin, stdout [3]bytes.Buffer
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Millisecond, three...)
		for i, id := range three {
			c.run = func(ctx context.Context, in io.Reader, out, stderr io.Writer, o Options) error {
				in, out = io.TeeReader(in, &stdin[i]), io.MultiWriter(out, &stdout[i])
				return maelstrom.ServeUntil(ctx, in, out, stderr, o)
			}
			c.launchNode(id, Options{Seed: 1})
			synctest.Wait()
		}
		log.SetOutput(clientLog) // removes the nodes' filter
		c.init()
		for _, id := range three {
			c.serves(id)
			c.want("22", id, "cas", `"key":"ok?","from":"other","to":1`)
			c.want("write_ok", id, "write", `"key":"<packed>","value":1`)
			c.want("transfer_ok", id, "transfer", `"node":`+quote(id))
			c.status(id)
		}
	})

	unmatched, types := map[string]int{}, map[string]bool{}
	for line := range strings.Lines(clientLog.text.String()) {
		if !strings.HasSuffix(line, " initialized\n") {
			unmatched[line]++
		}
	}
	for i := range three {
		for line := range strings.Lines(stdout[i].String()) {
			unmatched["Sent "+line]--
		}
		for line := range bytes.Lines(stdin[i].Bytes()) {
			m, _ := jsonl.Parse(line)
			body := m.Body.Text()
			if types[m.Body.Type()] = true; m.Body.Type() == "init" { // the gate reorders its members
				var init official.InitMessageBody
				_ = json.Unmarshal(body, &init)
				body, _ = json.Marshal(init)
			}
			unmatched[fmt.Sprintf("Received {%s %s %s}\n", m.Src, m.Dest, body)]--
		}
	}
	for line, surplus := range unmatched {
		if surplus != 0 {
			t.Errorf("the client's log has %+d of %s", surplus, line)
		}
	}
	for _, typ := range []string{
		"init", "read", "write", "cas", "status", "request_vote", "append_entries",
		"append_entries_ok", "propose", "read_index", "timeout_now", "packed",
	} {
		if !types[typ] {
			t.Errorf("the run had no %s", typ)
		}
	}
}

func TestStandardLoggerShowsOnlyTheServicesLines(t *testing.T) {
	output := standardLog(t)
	s := queueService()
	s.Decode = func(r service.Request) (queueCommand, error) {
		log.Printf("Received %s", r.Type)
		return queueCommand{Type: r.Type}, nil
	}
	withService(t, s, Options{}, []string{"n1"}, func(_ *testing.T, c *cluster) {
		c.want("list_ok []", "n1", "list", "")
	})
	if got := output.text.String(); got != "Received list\n" {
		t.Errorf("the standard logger wrote %q", got)
	}
}
