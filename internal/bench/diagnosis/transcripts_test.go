package diagnosis

import (
	"fmt"
	"slices"
	"testing"

	"maelraft/internal/bench/cluster/network"
)

func sentBy(src, dest, kind, body string) *message {
	return &message{
		Src: src, Dest: dest, Type: kind, Body: body, Fate: network.FateReceived,
	}
}

func TestMessageText(t *testing.T) {
	for want, m := range map[string]*message{
		`(no type): Type "a"`:          sentBy("n0", "n1", "?", `{"Type":"a"}`),
		`error: code 20 (no such key)`: sentBy("lin-kv", "n1", "error", `{"code":20,"text":"a"}`),
		`a: k ["100","101",...,"105"]`: sentBy("n0", "n1", "a",
			`{"k":["100","101","102","103","104","105"]}`),
	} {
		if got := m.text(26, ""); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestFoldedLineHasOneCount(t *testing.T) {
	var calls []*message
	for i := range 20 {
		calls = append(calls, sentBy("n0", "n1", "a", fmt.Sprintf(`{"v":%d}`, i/2)))
	}
	if got := last(fold(calls, nil, "").Strings()); got != "  ? n0 -> n1  a: v 9 (and 19 like it)" {
		t.Error(got)
	}
}

func TestCallsForOtherKeysAreLeftOut(t *testing.T) {
	calls := []*message{
		sentBy("n0", "lin-kv", "read", `{"key":"log-1-2"}`),
		sentBy("n0", "lin-kv", "read", `{"key":"root"}`),
		sentBy("n0", "n1", "get", `{"topic":"1"}`),
		sentBy("n0", "lin-kv", "read", `{"key":"log-2-1"}`),
		sentBy("n0", "n1", "get", `{"topic":"2"}`),
	}
	if got := callsForKey(calls, "1", []string{"1", "2"}); !slices.Equal(got, calls[:3]) {
		t.Error(got)
	}
}

func TestIdleCASIsNoVisibleUpdate(t *testing.T) {
	cas := sentBy("n0", "seq-kv", "cas", `{"from":1,"to":1}`)
	cas.reply = sentBy("seq-kv", "n0", "cas_ok", `{}`)
	a := &access{message: cas, value: "1", before: &access{value: "2"}}
	if a.changes() || (store{read: map[slot]bool{{}: true}}).isVisible(a) {
		t.Error("a cas on an old state has lowered the value")
	}
}
