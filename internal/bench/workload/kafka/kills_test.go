package kafka

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/workload"
)

// pollOnce polls a node that has one message in each of the keys. It returns the poll as a history
// file has it, and the keys that the client has committed.
func pollOnce(t *testing.T, f *commitFilter, keys ...string) (stored Poll, committed []string) {
	client := workload.NewClient("n0", func(_ context.Context, body []byte) ([]byte, error) {
		request, msgs := gjson.ParseBytes(body), map[string][][]int{}
		named := slices.Sorted(maps.Keys(request.Get("offsets").Map()))
		if request.Get("type").Str == "commit_offsets" {
			committed = named
			return fmt.Appendf(nil, `{"type":"commit_offsets_ok","in_reply_to":%s}`,
				request.Get("msg_id").Raw), nil
		}
		for _, key := range named {
			msgs[key] = [][]int{{0, 1}}
		}
		return json.Marshal(map[string]any{
			"type": "poll_ok", "in_reply_to": request.Get("msg_id").Int(), "msgs": msgs,
		})
	})
	client.Session = beginning(keys)
	p := &Poll{filter: f}
	if err := p.Invoke(t.Context(), client); err != nil {
		t.Fatal(err)
	}
	text, _ := json.Marshal(p) // on error, the next step fails too
	if err := json.Unmarshal(text, &stored); err != nil {
		t.Fatal(err)
	}
	return stored, committed
}

func TestKillEndsTheCommitsOfAKey(t *testing.T) {
	w := New(2, 16).ForKills().(underKills)
	check := func(polled []string, want ...string) {
		t.Helper()
		stored, sent := pollOnce(t, w.commits, polled...)
		recorded := slices.Sorted(maps.Keys(stored.commits()))
		if !slices.Equal(sent, want) || !slices.Equal(recorded, want) {
			t.Errorf("the client commits %q and records %q, want %q", sent, recorded, want)
		}
	}
	check([]string{"0"}, "0")
	w.Retire()
	check([]string{"0"})
	check([]string{"0", "1"}, "1")
	check([]string{"0", "1"}, "1")
}
