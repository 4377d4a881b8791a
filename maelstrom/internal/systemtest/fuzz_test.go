package systemtest

import (
	"bytes"
	"encoding/json"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/short"
	"maelraft/maelstrom"
)

// FuzzLine feeds arbitrary bytes to a node, which must keep serving, print only valid lines and
// exit normally.
func FuzzLine(f *testing.F) {
	seeds := slices.Concat(badLines(), badMessageIDs(), badRequests(), badRelays(),
		nonsense("relay", sampleRelay()), nonsense("proxy", sampleProxy()),
		nonsense("proxy_ok", sampleProxyOK()))
	// TestGarbage and TestNonsenseFromPeers send all of them, without a new node for each.
	for i := 0; i < len(seeds); i += short.Step() {
		if len(seeds[i].line) < 4096 {
			f.Add([]byte(seeds[i].line))
		}
	}
	for kind, body := range sampleBodies() {
		text, _ := json.Marshal(body)
		f.Add([]byte(`{"src":"n2","dest":"n1","body":` + string(text) + `}`))
		f.Add([]byte(`{"src":"n2","dest":"n1","body":{"type":"` + kind + `","term":1}}`))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		var out, logs bytes.Buffer
		in := io.MultiReader(
			strings.NewReader(`{"src":"c0","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}`+"\n"),
			bytes.NewReader(input),
			strings.NewReader("\n"+`{"src":"c0","dest":"n1","body":{"type":"status","msg_id":2}}`+"\n"),
		)
		if err := maelstrom.ServeUntil(t.Context(), in, &out, &logs, Options{Seed: 1}); err != nil {
			t.Fatal(err)
		}
		if signsOfBugs.Match(logs.Bytes()) {
			t.Fatal(logs.String())
		}
		last := ""
		for line := range strings.Lines(out.String()) {
			last = line
			checkLine(t, line)
		}
		if !strings.Contains(out.String(), `"in_reply_to":2`) {
			t.Fatalf("it does not serve any more: %s", last)
		}
	})
}

func checkLine(t *testing.T, line string) {
	var m struct {
		Src, Dest string
		Body      map[string]any
	}
	d := json.NewDecoder(strings.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(&m); err != nil || m.Src != "n1" || m.Dest == "" || m.Body["type"] == nil || !strings.HasSuffix(line, "}}\n") {
		t.Fatalf("printed %q: %v", line, err)
	}
}

// signsOfBugs matches the log lines that no input may cause.
var signsOfBugs = regexp.MustCompile(`msg="?(?i:panic|invariant|dropped: bad_output)`)

// FuzzProxy sends any request to a non-member, and answers its attempts with any reply. The node
// prints only valid lines, and answers the client exactly once.
func FuzzProxy(f *testing.F) {
	for _, reply := range []string{
		`{"type":"write_ok","in_reply_to":2}`, `{"type":"error","code":11,"in_reply_to":2}`,
		`{"type":"error","code":1e3,"in_reply_to":2}`, `[]`, `{}`, `null`, `5`,
		`{"type":"write_ok","in_reply_to":2,"msg_id":"x","more":[1]}`,
		`{"in_reply_to":2,"type":"write_ok","type":"init"}`,
	} {
		for _, run := range []uint64{0, 1} {
			f.Add([]byte(`{"type":"write","key":1,"value":2}`), run, []byte(reply))
		}
	}
	f.Fuzz(func(t *testing.T, request []byte, run uint64, reply []byte) {
		body, err := jsonl.ParseObject(request)
		if err != nil || !json.Valid(reply) || (jsonl.Message{Body: body}).IsReply() {
			return
		}
		synctest.Test(t, func(t *testing.T) {
			o := startProxy(t)
			o.memberRun = run >> 1
			box := o.Node("n3").Expect("c0", 2)
			text := jsonl.OneLine(body.With("msg_id", []byte("2")))
			o.send("c0", "n3", string(text))
			for range 3 {
				if attempt, ok := o.next(); ok {
					o.reply(attempt, string(jsonl.OneLine(reply)))
				}
			}
			if o.await(box, 10*time.Second) == "nothing" { // the network rejects a second reply
				t.Error("the client got no reply")
			}
		})
	})
}
