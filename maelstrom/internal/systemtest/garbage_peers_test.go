package systemtest

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

func TestNonsenseFromPeers(t *testing.T) {
	withoutErrorLogs(t, func(c *cluster) {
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
	for _, field := range slices.Sorted(maps.Keys(sample)) {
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
	withoutErrorLogs(t, func(c *cluster) {
		c.serves("n1")
		c.inject("n1", lies, 1)
		if term := c.status("n1").Term; term < 1000 {
			t.Errorf("the last lie was not believed: term %d", term)
		}
	})
}

// withoutErrorLogs runs a test with three nodes in this process, in virtual time. They must not
// log an error.
func withoutErrorLogs(t *testing.T, test func(c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 0, three...)
		c.logs = failOnLog{t}
		c.launch(Options{Seed: 1, LogLevel: slog.LevelError})
		test(c)
	})
}

// failOnLog is a writer that fails the test.
type failOnLog struct{ t *testing.T }

func (c failOnLog) Write(line []byte) (int, error) {
	c.t.Errorf("a node logged: %s", line)
	return len(line), nil
}
