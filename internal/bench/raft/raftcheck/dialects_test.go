package raftcheck

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// translate checks a script after a change to each message between nodes.
func translate(t *testing.T, s *script, change func(body)) Result {
	t.Helper()
	var journal bytes.Buffer
	for text := range bytes.Lines(s.journal()) {
		head, rest, _ := bytes.Cut(text, []byte(`"body":`))
		var b body
		if json.NewDecoder(bytes.NewReader(rest)).Decode(&b) != nil || b["term"] == nil {
			journal.Write(text)
			continue
		}
		change(b)
		changed, _ := json.Marshal(b)
		fmt.Fprintf(&journal, "%s\"body\":%s}\n", head, changed)
	}
	r, err := Check(&journal, Cluster{Nodes: s.nodes})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// shift returns a change that adds to some fields.
func shift(by float64, fields ...string) func(body) {
	return func(b body) {
		for _, name := range fields {
			if n, ok := b[name].(float64); ok {
				b[name] = n + by
			}
		}
	}
}

// twoTerms is a correct run in which both leaders commit, and a follower votes in between.
func twoTerms() *script {
	s := started()
	s.accept(s.offer("n1", "n3", 1, empty, 1, 1))
	s.elect("n2", 2, position{1, 1}, "n3")
	s.accept(s.offer("n2", "n3", 2, position{1, 1}, 0, 2))
	s.accept(s.offer("n2", "n3", 2, position{2, 2}, 2))
	s.elect("n3", 3, position{2, 2}, "n2")
	s.reject(s.offer("n3", "n1", 3, position{2, 2}, 2))
	s.elect("n2", 4, position{2, 2}, "n3")
	return s
}

func TestCorrectRunInOtherDialects(t *testing.T) {
	for name, change := range map[string]func(body){
		"last_log_index is a length": shift(1, "last_log_index"),
		"leader_commit is a length":  shift(1, "leader_commit"),
		"indexes start at 0": shift(-1,
			"last_log_index", "prev_log_index", "leader_commit"),
		"only prev_log_index does": shift(-1, "prev_log_index"),
		"all have one type":        func(b body) { b["type"] = "raft" },
		"replies name no request": func(b body) {
			delete(b, "in_reply_to")
			delete(b, "msg_id")
		},
	} {
		if r := translate(t, twoTerms(), change); len(r.Findings) > 0 || len(r.Inconclusive) > 0 {
			t.Errorf("%s: %+v, %q", name, r.Findings, r.Inconclusive)
		}
	}
}

func TestStoriesInOtherDialects(t *testing.T) {
	for name, change := range map[string]func(body){
		"types have other names": func(b body) {
			rename := strings.NewReplacer("request_vote", "a", "append_entries", "b")
			b["type"] = rename.Replace(b["type"].(string))
		},
		"zeros are omitted": func(b body) {
			maps.DeleteFunc(b, func(name string, v any) bool {
				return v == 0.0 && name != "msg_id" && name != "in_reply_to" || v == false
			})
		},
	} {
		for _, story := range stories {
			s := started()
			story.play(s)
			s.askVote("n2", "n3", 99, position{99, 99}) // shows that the fields exist
			want := broken(s.check(t))
			if r := translate(t, s, change); !slices.Equal(broken(r), want) {
				t.Errorf("%s, %s: want %q, got %+v, %q",
					name, story.name, want, r.Findings, r.Inconclusive)
			}
		}
	}
}

func TestMatchIndexThatIsALength(t *testing.T) {
	s := started()
	acknowledge := func(request *packet, length int) {
		ack := body{"type": "ack", "term": 1, "success": true, "ack": length}
		s.deliver(s.send(request.dest, "n1", ack))
	}
	acknowledge(s.deliver(s.offer("n1", "n3", 1, empty, 1, 1)), 2)
	first := s.deliver(s.offer("n1", "n3", 1, position{1, 1}, 1, 1))
	s.deliver(s.offer("n1", "n3", 1, position{1, 1}, 1, 1, 1))
	acknowledge(first, 3)
	s.offer("n1", "n3", 1, position{3, 1}, 3)
	r := translate(t, s, func(b body) {
		if b["type"] == "ack" {
			b["type"] = "append_entries_res"
		}
	})
	if !slices.Equal(broken(r), []string{"commit-by-majority"}) {
		t.Errorf("%+v", r)
	}
}

func TestUnconfirmedReadingIsInconclusive(t *testing.T) {
	for want, play := range map[string]func(*script){
		"whether leaderCommit counts like prevLogIndex": func(s *script) {
			s.accept(s.offer("n1", "n2", 1, position{1, 1}, 1, 1))
			s.offer("n1", "n2", 1, position{2, 1}, 3, 1)
			for _, p := range s.packets { // the run never shows a leaderCommit of 0
				if p.body["leader_commit"] == int64(0) {
					p.body["leader_commit"] = 1
				}
			}
			text := bytes.ReplaceAll(s.text.Bytes(), []byte(`commit":0`), []byte(`commit":1`))
			s.text = *bytes.NewBuffer(text)
		},
		`looks like RequestVote reply, and lacks vote_granted: {`: func(s *script) {
			s.reply(s.askVote("n2", "n3", 2, position{1, 1}), "_res", body{"yes": true})
			s.offer("n2", "n3", 2, position{1, 1}, 0)
		},
		"one may be a pre-vote": func(s *script) {
			s.request("n2", "n3", body{"type": "poll", "term": 1, "candidate": "n2"})
		},
	} {
		s := started()
		play(s)
		r := s.check(t)
		if len(r.Findings) > 0 || len(r.Inconclusive) != 1 ||
			!strings.Contains(r.Inconclusive[0], want) {
			t.Errorf("%s: %+v, %q", want, r.Findings, r.Inconclusive)
		}
	}
}

func TestUncheckedRuleShowsTheUnreadableMessage(t *testing.T) {
	r := translate(t, started(), func(b body) {
		if b["vote_granted"] != nil {
			delete(b, "term")
		}
	})
	why := r.Rules[slices.Index(rules, oneVotePerTerm)].Why
	if !strings.Contains(r.Unreadable, `lacks term: {"in_reply_to":0`) ||
		!strings.Contains(why, r.Unreadable) {
		t.Errorf("%+v", r)
	}
}

// writeWith acknowledges writes of 7, 8 and 9. The command of each entry is made from its value.
func writeWith(s *script, command func(value int64) any) {
	for index := range int64(minWrites) {
		value := 7 + index
		request := s.deliver(s.request("c1", "n1", body{"type": "write", "key": 0, "value": value}))
		offer := s.offer("n1", "n2", 1, position{1 + index, 1}, 1)
		offer.body["entries"] = []body{{"term": 1, "op": command(value)}}
		s.accept(offer)
		s.reply(request, "_ok", nil)
	}
}

func TestCommandsInOtherEncodings(t *testing.T) {
	for name, c := range map[string]struct {
		command   func(value int64) any
		isChecked bool
		findings  int
	}{
		"text":       {func(v int64) any { return fmt.Sprint("put 0 ", v) }, true, 0},
		"binary":     {func(int64) any { return "AAECAw==" }, false, 0},
		"packed":     {func(v int64) any { return 1<<16 | v }, false, 0},
		"a constant": {func(int64) any { return 1 << 16 }, true, 1},
	} {
		s := started()
		writeWith(s, c.command)
		r := s.check(t)
		rule := r.Rules[slices.Index(rules, entriesCarryCommands)]
		if rule.Checked != c.isChecked || len(r.Findings) != c.findings || len(r.Inconclusive) > 0 {
			t.Errorf("%s: %+v and the findings %v", name, rule, broken(r))
		}
	}
}

func TestAcknowledgementOfAnEarlierTermDoesNotCount(t *testing.T) {
	s := newScript(5)
	s.elect("n1", 1, empty, "n2", "n3")
	old := s.deliver(s.offer("n1", "n2", 1, empty, 0, 1, 1))
	late := s.send("n2", "n1", body{
		"type": "append_entries_res", "term": 1, "success": true, "in_reply_to": old.body["msg_id"],
	})
	s.elect("n3", 2, empty, "n4", "n5")
	s.accept(s.offer("n3", "n1", 2, empty, 0, 2))
	s.elect("n1", 3, position{1, 2}, "n4", "n5")
	s.accept(s.offer("n1", "n4", 3, empty, 0, 2, 3))
	s.deliver(late)
	s.offer("n1", "n4", 3, position{2, 3}, 2)
	r := s.check(t)
	hint := "A reply of term 1 had reached it, which must not count in term 3."
	if !slices.Equal(broken(r), []string{"commit-by-majority"}) ||
		!strings.HasSuffix(r.Findings[0].Text, hint) {
		t.Errorf("%+v", r.Findings)
	}
}

func TestReplyThatIsRecordedBeforeItsRequest(t *testing.T) {
	s := twoTerms()
	lines := slices.Collect(bytes.Lines(bytes.Clone(s.text.Bytes())))
	slices.Reverse(lines)
	s.text = *bytes.NewBuffer(bytes.Join(lines, nil))
	r := translate(t, s, func(b body) { b["type"] = "raft" })
	if len(r.Findings) > 0 || len(r.Inconclusive) > 0 {
		t.Errorf("%+v, %q", r.Findings, r.Inconclusive)
	}
}

// On etcd's library, a reply without reject and index tells a deposed leader the later term.
func TestReplyThatOnlyTellsTheTermAcceptsNothing(t *testing.T) {
	s := started()
	s.askVote("n2", "n3", 2, position{1, 1})
	s.reply(s.deliver(s.offer("n1", "n2", 1, position{1, 1}, 1)), "_res", body{"reject": false, "term": 2})
	if r := s.check(t); len(r.Findings) > 0 {
		t.Errorf("%+v", r.Findings)
	}
}

func TestUnreadableRunGetsADraft(t *testing.T) {
	r := translate(t, twoTerms(), func(b body) {
		b["epoch"] = b["term"]
		delete(b, "term")
	})
	if !strings.HasSuffix(r.Unreadable, "--raft-names 'epoch=?'") {
		t.Error(r.Unreadable)
	}
}
