package maelstrom

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"maelraft/raft"
)

// turnsOf returns inputs in virtual time for n0, one second apart. Each is a source and a body.
func turnsOf(inputs ...string) string {
	var text strings.Builder
	for i, input := range inputs {
		src, body, _ := strings.Cut(input, " ")
		fmt.Fprintf(&text, `{"now":%d,"src":%q,"dest":"n0","body":{"msg_id":%d,%s}}`+"\n",
			i*1e6, src, i+1, body)
	}
	return text.String()
}

const (
	virtualInit  = `c0 "type":"init","node_id":"n0","virtual_time":{"seed":7},"node_ids":`
	virtualAlone = virtualInit + `["n0"]`
	virtualPair  = virtualInit + `["n0","n1"]`
	virtualRead  = `c1 "type":"read","key":1`
	virtualWrite = `c1 "type":"write","key":1,"value":5`
)

func takeTurns(t *testing.T, o Options, input string) (string, error) {
	t.Helper()
	a, err := builtinApp(o)
	must(t, err)
	var out bytes.Buffer
	err = a.runVirtual(strings.NewReader(input), &out, io.Discard, nil)
	return out.String(), err
}

func TestVirtualNodeKeepsOnlyItsDisk(t *testing.T) {
	input := turnsOf(virtualAlone, virtualWrite, virtualWrite, virtualWrite,
		virtualAlone, virtualRead)
	for dir, want := range map[string]string{t.TempDir(): `"value":5`, "": `"code":20`} {
		out, err := takeTurns(t, Options{DataDir: dir, SnapshotEntries: 2}, input)
		if err != nil || !strings.Contains(out, want) || strings.Count(out, `{"wake":`) != 6 {
			t.Errorf("in %q: want six turns and %s, got %v:\n%s", dir, want, err, out)
		}
	}
}

func TestVirtualNodeTimesOutOnItsOwnClock(t *testing.T) {
	input := turnsOf(virtualPair, virtualRead)
	for now, want := range map[int]bool{1_849_999: false, 1_850_000: true} {
		out, err := takeTurns(t, Options{}, input+fmt.Sprintf(`{"now":%d}`, now))
		if err != nil || strings.Contains(out, `"code":11`) != want {
			t.Errorf("at %d: %v:\n%s", now, err, out)
		}
	}
}

func TestVirtualNodeEndsAtAMessageThatRaftRefuses(t *testing.T) {
	const impossible = `n1 "type":"append_entries","term":1,` +
		`"message":{"PrevIndex":1,"PrevTerm":9,"Entries":[],"Commit":0}`
	_, err := takeTurns(t, Options{}, turnsOf(virtualPair, impossible))
	if err == nil || !strings.Contains(err.Error(), "refused append_entries from n1") {
		t.Errorf("got the error %v", err)
	}
}

func TestVirtualNodeVariesWhatNoFlagHasGiven(t *testing.T) {
	type drawn struct {
		leases  bool
		entries int
	}
	for _, c := range []struct {
		readsGiven    bool
		entries, want int
	}{{false, 0, 8}, {true, 0, 4}, {false, 7, 2}, {true, 7, 1}} {
		seen := map[drawn]bool{}
		for seed := range uint64(100) {
			s := raft.Settings{Seed: seed, SnapshotEntries: c.entries}
			(&virtualApp{readsGiven: c.readsGiven}).vary(&s)
			seen[drawn{s.Leases, s.SnapshotEntries}] = true
		}
		if len(seen) != c.want {
			t.Errorf("%+v: got %v", c, seen)
		}
	}
}

func FuzzVirtualNode(f *testing.F) {
	f.Add(turnsOf(virtualAlone, virtualWrite, virtualRead, `c1 "type":"status"`))
	f.Add(turnsOf(virtualPair, `n1 "type":"pre_vote","term":1,"message":{}`) + `{"now":9000000}`)
	f.Add(turnsOf(virtualRead))
	f.Add(turnsOf(virtualInit + `[]`))
	f.Add(`{"now":-1}`)
	f.Fuzz(func(t *testing.T, input string) {
		first, _ := takeTurns(t, Options{}, input)
		if second, _ := takeTurns(t, Options{}, input); first != second {
			t.Errorf("two runs differ:\n%s\n%s", first, second)
		}
	})
}
