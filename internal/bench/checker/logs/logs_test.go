package logs_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

// script builds a sequential history. Process p uses node n(p mod 2).
type script []logs.Step

func (s *script) add(
	process int, outcome history.Outcome, phase history.Phase, did ...any,
) *script {
	at := 0
	if len(*s) > 0 {
		at = (*s)[len(*s)-1].Invoked.Index + 2
	}
	op := &history.Op{
		Process: process, Node: fmt.Sprint("n", process%2), Outcome: outcome, Phase: phase,
		Invoked: history.Moment{Index: at}, Returned: history.Moment{Index: at + 1},
	}
	for _, one := range did {
		*s = append(*s, logs.Step{Op: op, Did: one})
	}
	return s
}

// ok adds a successful operation without a phase, as in Maelstrom's histories.
func (s *script) ok(process int, did ...any) *script {
	return s.add(process, history.OK, "", did...)
}

// end adds a successful final operation.
func (s *script) end(process int, did ...any) *script {
	return s.add(process, history.OK, history.Final, did...)
}

// stopped marks the last operation as interrupted by the end of the test.
func (s *script) stopped() *script {
	(*s)[len(*s)-1].Code = history.Stopped
	return s
}

// slow makes the last operation return after all others.
func (s *script) slow() *script {
	(*s)[len(*s)-1].Returned.Index = math.MaxInt
	return s
}

// late makes the last operation return a second after all others.
func (s *script) late() *script {
	s.slow()
	(*s)[len(*s)-1].Returned.Time = time.Second
	return s
}

// untimed leaves only the order of the events.
func (s *script) untimed() *script {
	for _, step := range *s {
		step.Untimed = true
	}
	return s
}

// hiddenPoll adds a failed poll as Maelstrom records it, which may have failed only in its commit.
func (s *script) hiddenPoll(process int) *script {
	return s.add(process, history.Fail, "", logs.Poll{})
}

// unacknowledged begins a script with the message a at offset 0, and a send of b that times out.
func unacknowledged() *script { return sent(0).add(0, history.Info, history.Load, send(0, "b")) }

// sent begins a script with messages a, b, c and so on at the offsets, all sent by process 0.
func sent(offsets ...int64) *script {
	s := &script{}
	for i, offset := range offsets {
		s.ok(0, send(offset, string(rune('a'+i))))
	}
	return s
}

func send(offset int64, value string) logs.Send {
	return logs.Send{Key: "k", Offset: offset, Value: value}
}

// poll returns messages, each written as offset and value: "0a 1b".
func poll(messages string) logs.Poll {
	part := logs.Part{Key: "k"}
	for word := range strings.FieldsSeq(messages) {
		var m logs.Message
		_, _ = fmt.Sscanf(word, "%d%s", &m.Offset, &m.Value)
		part.Messages = append(part.Messages, m)
	}
	return logs.Poll{Parts: []logs.Part{part}}
}

var (
	assign = logs.Assign{Keys: []string{"k"}}
	rewind = logs.Assign{Keys: []string{"k"}, Rewind: true}
)

func commit(offset int64) logs.Commit { return logs.Commit{Offsets: map[string]int64{"k": offset}} }

func list(offsets map[string]int64) logs.List {
	return logs.List{Keys: []string{"k"}, Offsets: offsets}
}

// example is a history with its expected official and strict results.
type example struct {
	name             string
	steps            *script
	official, strict string
}

func judge(t *testing.T, examples []example) {
	for _, e := range examples {
		t.Run(e.name, func(t *testing.T) {
			r := logs.Check(*e.steps)
			if got := describe(r.Official); got != e.official {
				t.Errorf("officially %s", got)
			}
			if got := describe(r.Strict); got != e.strict {
				t.Errorf("strictly %s", got)
			}
		})
	}
}

func TestMessages(t *testing.T) {
	judge(t, []example{
		{
			"valid, with gaps and empty lists",
			sent(0, 1, 5).ok(1, assign).ok(1, poll("0a 1b")).ok(1, poll("")).ok(1, poll("5c")),
			"valid", "valid",
		},
		{
			"two values at an offset", sent(0, 0).ok(1, assign).ok(1, poll("0b")),
			"inconsistent-offsets lost-write unseen",
			"inconsistent-offsets lost-write nonmonotonic-send",
		},
		{
			"a value at two offsets", sent(0, 2).ok(1, assign).ok(1, poll("0a 1a 2b")),
			"duplicate int-nonmonotonic-poll", "duplicate",
		},
		{
			"a duplicate after an unpolled message",
			sent(0, 1, 5).end(1, rewind, poll("0a 1b 9b")),
			"duplicate int-nonmonotonic-poll int-poll-skip nonmonotonic-send unseen",
			"duplicate int-poll-skip unseen",
		},
		{
			"the message of a failed send is polled",
			sent(0).add(0, history.Fail, history.Load, send(0, "x")).ok(1, assign).ok(1, poll("0a 1x")),
			"G1a", "G1a",
		},
		{
			"a message is polled before it is sent",
			sent().ok(1, assign).ok(1, poll("0a")).ok(0, send(0, "a")).end(1, rewind, poll("0a")),
			"G1c-realtime", "G1c-realtime",
		},
		{
			"the same, by a poll within a slower one",
			(&script{}).ok(1, assign).ok(3, assign).ok(1, poll("0a")).slow().ok(3, poll("0a")).
				ok(0, send(0, "a")),
			"valid", "G1c-realtime",
		},
		{
			"a refused send is repeated",
			sent().add(0, history.Fail, "", send(0, "a")).ok(0, send(0, "a")).end(1, rewind, poll("0a")),
			"valid", "valid",
		},
		{"a message that was never sent", sent(0).ok(1, assign).ok(1, poll("0a 1x")), "unknown", "phantom"},
		{"only empty lists", sent(0).ok(1, assign).ok(1, poll("")), "unknown", "unseen"},
	})
}

// Omitting a key from the polls mends the history only if the key has no acknowledged message.
func TestReasonForEmptyPolls(t *testing.T) {
	const omit, lost = "omit a key that has no messages", "n0 acknowledged a at offset 0 of key k"
	earlierKey := logs.Poll{Parts: []logs.Part{{Key: "j"}}}
	for _, c := range []struct {
		steps *script
		want  string
	}{
		{sent().ok(1, poll("")), omit},
		{sent().add(0, history.Info, history.Load, send(0, "a")).ok(1, poll("")), omit},
		{sent(0).ok(1, poll("0a")).ok(1, earlierKey), omit},
		{sent(0).ok(1, poll("")), lost},
		{sent(0).ok(1, poll("")).ok(1, earlierKey), lost},
	} {
		got := logs.Check(*c.steps).Official
		if got.Verdict != checker.Unknown || !strings.Contains(got.Doubts[0], c.want) {
			t.Errorf("got %s %q, want %q", got.Verdict, got.Doubts, c.want)
		}
	}
}

func TestPolls(t *testing.T) {
	judge(t, []example{
		{
			"two polls each skip a message",
			sent(0, 1, 2, 3).ok(2, assign).ok(2, poll("0a 1b 2c 3d")).
				ok(1, assign).ok(1, poll("1b")).ok(1, poll("3d")),
			"poll-skip", "poll-skip poll-skip",
		},
		{
			"an empty list in front of a gap",
			sent(0, 1, 2).ok(2, assign).ok(2, poll("0a 1b 2c")).
				ok(1, assign).ok(1, poll("0a")).ok(1, poll("")).ok(1, poll("2c")),
			"valid", "poll-skip",
		},
		{
			"a gap within a poll",
			sent(0, 1, 2).ok(2, assign).ok(2, poll("0a 1b 2c")).ok(1, assign).ok(1, poll("0a 2c")),
			"int-poll-skip", "int-poll-skip",
		},
		{
			"back to the beginning", sent(0, 1).ok(1, assign).ok(1, poll("0a 1b")).ok(1, poll("0a")),
			"nonmonotonic-poll", "nonmonotonic-poll",
		},
		{
			"back to the beginning, after the key was assigned anew",
			sent(0).ok(1, assign).ok(1, poll("0a")).ok(1, logs.Assign{}).ok(1, assign).ok(1, poll("0a")),
			"valid", "valid",
		},
		{
			"out of order", sent(0, 1, 2).ok(1, assign).ok(1, poll("1b 0a")).ok(1, poll("2c")),
			"int-nonmonotonic-poll poll-skip", "int-nonmonotonic-poll poll-skip",
		},
		{
			"a later message of a client comes first", sent(1, 0).ok(1, assign).ok(1, poll("0b 1a")),
			"nonmonotonic-send", "nonmonotonic-send",
		},
		{
			"the same, but the client followed other keys in between",
			sent(1).ok(0, logs.Assign{}).ok(0, send(0, "b")).ok(1, assign).ok(1, poll("0b 1a")),
			"valid", "nonmonotonic-send",
		},
		{"a key that was not requested", sent(0).ok(1, poll("0a")), "valid", "unasked-key"},
		{
			"the commit after a poll is refused",
			sent(0, 1).ok(1, assign).add(1, history.Fail, "", poll("0a"), commit(0)).
				ok(1, poll("1b")),
			"lost-write unseen", "valid",
		},
		{
			"the commit after a poll has an unknown outcome",
			sent(0).ok(1, assign).add(1, history.Info, "", poll("0a"), commit(0)),
			"unseen", "valid",
		},
		{
			"a poll is refused, or the commit after it: Maelstrom's histories do not say",
			sent(0, 1).ok(2, assign).ok(2, poll("0a 1b")).
				ok(1, assign).hiddenPoll(1).ok(1, poll("1b")),
			"valid", "valid",
		},
		{
			"the same, and then the key is assigned anew",
			sent(0, 1).ok(2, assign).ok(2, poll("0a 1b")).
				ok(1, assign).hiddenPoll(1).ok(1, rewind).ok(1, poll("1b")),
			"valid", "poll-skip",
		},
		{
			"the same, and then the key is dropped and assigned",
			sent(0, 1).ok(2, assign).ok(2, poll("0a 1b")).
				ok(1, assign).hiddenPoll(1).ok(1, logs.Assign{}).ok(1, assign).ok(1, poll("1b")),
			"valid", "poll-skip",
		},
		{
			"a gap after polls that hide nothing",
			sent(0, 1).ok(2, assign).ok(2, poll("0a 1b")).ok(1, assign).
				add(1, history.Fail, "", poll("")).ok(1, logs.Poll{}).ok(1, poll("1b")),
			"valid", "poll-skip",
		},
		{
			"a refused commit is an operation of its own",
			sent(0).ok(1, assign).ok(1, poll("0a")).add(1, history.Fail, "", commit(0)),
			"valid", "valid",
		},
		{
			"a gap after a refused poll, in a history of the bench",
			sent(0, 1, 2).ok(2, assign).ok(2, poll("0a 1b 2c")).ok(1, assign).ok(1, poll("0a")).
				add(1, history.Fail, history.Load, logs.Poll{}).ok(1, poll("2c")),
			"poll-skip", "poll-skip",
		},
		{
			"back to the beginning after a refused poll",
			sent(0).ok(1, assign).ok(1, poll("0a")).
				hiddenPoll(1).ok(1, poll("0a")),
			"nonmonotonic-poll", "nonmonotonic-poll",
		},
	})
}

func TestFinalOperations(t *testing.T) {
	judge(t, []example{
		{
			"a node lacks one in the end",
			sent(0, 1).end(1, rewind, poll("0a 1b"), poll("")).end(2, rewind, poll("0a"), poll("")),
			"valid", "unseen",
		},
		{
			"all nodes lack the last one in the end",
			sent(0, 1).end(1, rewind, poll("0a")).end(2, rewind, poll("0a")),
			"unseen", "unseen",
		},
		{
			"an unacknowledged message is polled, and then vanishes",
			unacknowledged().ok(1, assign).ok(1, poll("0a 1b")).end(1, rewind, poll("0a")),
			"valid", "unseen",
		},
		{
			"a slow node and a quick one have an unacknowledged message that a third lacks",
			unacknowledged().end(1, rewind, poll("0a")).
				end(2, rewind, poll("0a 1b")).late().end(4, rewind, poll("0a 1b")),
			"valid", "unseen",
		},
		{
			"the same without times, where only the slow one overlaps the third",
			unacknowledged().end(2, rewind, poll("0a 1b")).slow().
				end(1, rewind, poll("0a")).end(4, rewind, poll("0a 1b")).untimed(),
			"valid", "unseen",
		},
		{
			"only one node has a refused message and a phantom in the end",
			sent(0).add(0, history.Fail, history.Load, send(0, "b")).
				end(1, rewind, poll("0a")).end(2, rewind, poll("0a 1b 2x")),
			"unknown", "G1a phantom",
		},
		{
			"a node never answers in the end",
			sent(0).end(2, rewind, poll("0a")).add(1, history.Fail, history.Final, rewind, logs.Poll{}),
			"valid", "silent-node",
		},
		{
			"the test was stopped in the end",
			sent(0).end(2, rewind, poll("0a")).add(1, history.Fail, history.Final, rewind).stopped().
				add(2, history.Fail, history.Final, list(nil)),
			"valid", "valid",
		},
		{
			"only the load was stopped, and a node fails twice in the end",
			sent(0).add(2, history.Fail, history.Load, list(nil)).stopped().
				add(1, history.Fail, history.Final, rewind).
				add(1, history.Fail, history.Final, rewind, poll("")),
			"unknown", "silent-node",
		},
		{
			"a node knows no commit", (&script{}).ok(0, commit(3)).end(1, list(nil)),
			"valid", "lost-commit",
		},
		{
			"a node knows an old commit",
			(&script{}).ok(0, commit(3)).ok(0, commit(4)).end(1, list(map[string]int64{"k": 3})),
			"valid", "lost-commit",
		},
		{
			"a commit that was refused, and one that was never made",
			(&script{}).add(0, history.Fail, history.Load, commit(2)).
				end(1, list(map[string]int64{"k": 2, "l": 0})),
			"valid", "phantom-commit unasked-key",
		},
	})
}

// Without final polls, a message that no poll has returned may still be in the log.
func TestMissingFinalPolls(t *testing.T) {
	inLoad := func() *script { return sent().add(0, history.OK, history.Load, send(0, "a")) }
	otherKey := logs.Send{Key: "j", Value: "x"}
	judge(t, []example{
		{"the bench has polled all", inLoad().ok(1, assign).ok(1, poll("0a")), "valid", "unknown"},
		{
			"no send has taken effect", sent().add(0, history.Fail, history.Load, send(0, "a")),
			"valid", "valid",
		},
		{
			"the bench has read one of two keys",
			inLoad().ok(0, otherKey).ok(1, logs.Assign{Keys: []string{"j"}}).
				ok(1, logs.Poll{Parts: []logs.Part{{Key: "j", Messages: []logs.Message{{Value: "x"}}}}}).
				end(3, rewind, poll("0a")),
			"valid", "unknown",
		},
		{
			"the bench has polled as Maelstrom does",
			inLoad().end(1, assign).end(1, poll("0a")).ok(0, assign), "valid", "valid",
		},
		{
			"a failed poll may have returned the message",
			sent(0, 1).ok(1, assign).hiddenPoll(1).ok(1, poll("1b")), "lost-write unseen", "unknown",
		},
		{
			"no poll returns a negative offset",
			sent(-1).ok(1, assign).hiddenPoll(1).ok(1, logs.Poll{}), "lost-write unseen", "lost-write",
		},
		{
			"the final polls lack it too",
			sent(0, 1).ok(1, assign).hiddenPoll(1).ok(1, poll("1b")).end(3, rewind),
			"lost-write unseen", "lost-write unseen",
		},
		{
			"a final client needs no key without messages",
			sent(0).add(0, history.Fail, "", otherKey).ok(1, assign).ok(1, logs.Poll{}),
			"unseen", "unseen",
		},
		{
			"a final client", sent(0, 1).ok(1, assign).ok(1, poll("0a")).ok(1, poll("")),
			"unseen", "unseen",
		},
		{"it may get more", sent(0, 1).ok(1, assign).ok(1, poll("0a")), "unseen", "unknown"},
		{"it is not new", sent(0).ok(0, assign).ok(0, logs.Poll{}), "unseen", "unknown"},
		{
			"it lacks a key", sent(0).ok(0, otherKey).ok(1, assign).ok(1, logs.Poll{}),
			"unseen unseen", "unknown",
		},
		{
			"a send follows its assign",
			sent().ok(1, assign).ok(0, send(0, "a")).ok(1, logs.Poll{}), "unseen", "unknown",
		},
		{
			"it belongs to the load",
			inLoad().add(1, history.OK, history.Load, assign).ok(1, logs.Poll{}), "unseen", "unknown",
		},
	})
}

func TestMessageIsAPairWithAnOffset(t *testing.T) {
	for _, text := range []string{"[]", "[0]", "[0,1,2]", "[null,1]"} {
		if json.Unmarshal([]byte(text), new(logs.Message)) == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

// describe returns the names of the anomalies, one per occurrence, or the verdict if it is not
// invalid.
func describe(r checker.Reading) string {
	if r.Verdict != checker.Invalid {
		return string(r.Verdict)
	}
	var words []string
	for _, name := range slices.Sorted(maps.Keys(r.Counts)) {
		words = append(words, slices.Repeat([]string{name}, r.Counts[name])...)
	}
	return strings.Join(words, " ")
}

// The table shows the log and the relevant polls, and stays short despite a thousand other polls.
func TestTableQuotesLogAndPolls(t *testing.T) {
	s := sent(0, 1, 2, 3, 4, 5, 6, 7, 8, 9).ok(1, assign)
	for range 1000 {
		s.ok(1, rewind).ok(1, poll("0a 1b 2c 3d 4e 5f 6g 7h 8i 9j"))
	}
	s.ok(3, assign).ok(3, poll("0a 1b 2c 3d 4e 6g"))
	found := logs.Check(*s).Strict.Anomalies[0]
	if story := found.Story.Strings()[0]; story != "n1 skipped offset 5 of key k and returned 6" {
		t.Error(story)
	}
	var lines []string
	for _, row := range found.Table.Rows {
		_, line, _ := strings.Cut(row.Name, ": ")
		for _, cell := range row.Cells {
			line += " " + cell.Text
		}
		lines = append(lines, line)
	}
	table := strings.Join(lines, "\n")
	for _, line := range []string{" c d e f g h i", "n0 appended    f   ", "n1 returned c d e - g  "} {
		if !strings.Contains(table, line) {
			t.Errorf("%q is not in\n%s", line, table)
		}
	}
	if len(lines) > 12 {
		t.Errorf("the table has %d lines", len(lines))
	}
}

// Check must not panic on any history.
func TestNoHistoryPanics(t *testing.T) {
	for seed := range max(short.Runs[uint64](500), 100) {
		draws := rand.New(rand.NewPCG(seed, 0))
		offset := func() int64 {
			return []int64{math.MinInt64, -1, 0, 1, 2, math.MaxInt64}[draws.IntN(6)]
		}
		value := func() string { return []string{"a", "b", "null", ""}[draws.IntN(4)] }
		action := func() any {
			switch draws.IntN(7) {
			case 0:
				return assign
			case 1:
				return rewind
			case 2:
				return logs.Assign{}
			case 3:
				return commit(offset())
			case 4:
				return list(map[string]int64{"k": offset(), "l": offset()})
			case 5:
				return send(offset(), value())
			}
			p := logs.Poll{}
			for range draws.IntN(4) {
				part := logs.Part{Key: "k"}
				for range draws.IntN(4) {
					part.Messages = append(part.Messages, logs.Message{Offset: offset(), Value: value()})
				}
				p.Parts = append(p.Parts, part)
			}
			return p
		}
		s := &script{}
		for range 12 {
			outcome := []history.Outcome{history.OK, history.Fail, history.Info}[draws.IntN(3)]
			phase := []history.Phase{history.Load, history.Final}[draws.IntN(2)]
			s.add(draws.IntN(3), outcome, phase, action(), action())
		}
		logs.Check(*s)
		logs.Check((*s)[1:])
	}
}

func TestMoreUnacknowledgedLossesThanExamples(t *testing.T) {
	s, polled := sent(0), "0a"
	for i := range checker.MaxExamples + 1 {
		value := string(rune('b' + i))
		s.add(0, history.Info, history.Load, send(0, value))
		polled += fmt.Sprint(" ", i+1, value)
	}
	r := logs.Check(*s.ok(0, assign, poll(polled)).end(0, rewind, poll("0a"))).Strict
	if r.Counts[logs.Unseen] != checker.MaxExamples+1 || len(r.Anomalies) != checker.MaxExamples {
		t.Errorf("%v, with %d examples", r.Counts, len(r.Anomalies))
	}
}

func TestLossLeadsWithItsSizeAndOffenders(t *testing.T) {
	t.Parallel()
	var steps []logs.Step
	step := func(did any) *history.Op {
		n := len(steps)
		op := &history.Op{Outcome: history.OK, Invoked: history.Moment{Index: 2 * n}}
		op.Returned = history.Moment{Index: 2*n + 1, Time: time.Duration(n) * time.Second}
		steps = append(steps, logs.Step{Op: op, Did: did})
		return op
	}
	kept := logs.Message{Offset: 0, Value: "2"}
	step(logs.Assign{Keys: []string{"a"}})
	first := step(logs.Send{Key: "a", Value: "1"})
	second := step(logs.Send{Key: "a", Message: kept})
	poll := step(logs.Poll{Parts: []logs.Part{{Key: "a", Messages: []logs.Message{kept}}}})
	all := logs.Check(steps).Strict.Anomalies
	const want = "1 of 2 acknowledged messages is lost, at 1.0 s: missing from a node's polls."
	if a := all[0]; a.Meaning != want || !slices.Equal(a.Offenders(), []*history.Op{poll}) {
		t.Errorf("the first anomaly is %+v", a)
	}
	for _, a := range all[1:] {
		if !slices.Equal(a.Offenders(), []*history.Op{first, second}) {
			t.Errorf("%s does not blame both sends", a.Name)
		}
	}
}
