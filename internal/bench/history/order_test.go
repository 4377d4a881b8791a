package history

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
)

// timedEDN formats events of the form "process type time". The time may be nil.
func timedEDN(events ...string) (text string) {
	for _, e := range events {
		p := strings.Fields(e)
		text += fmt.Sprintf("{:process %s :type :%s :time %s :f :write :value 1}\n",
			p[0], p[1], p[2])
	}
	return text
}

// The logs of several clients are joined. One operation then precedes another exactly if their
// times say so.
func TestJoinedLogsFollowTheirTimes(t *testing.T) {
	t.Parallel()
	testseed.Check(t, func(t *rapid.T) {
		// These are later than all others, so the lines are unsorted.
		events := []string{"9 invoke 1000", "9 ok 1001"}
		for process := range 3 {
			times := rapid.SliceOfNDistinct(rapid.IntRange(0, 9), 4, 4, rapid.ID).Draw(t, "times")
			slices.Sort(times)
			for i, at := range times {
				kind := []string{"invoke", "ok"}[i%2]
				events = append(events, fmt.Sprint(process, " ", kind, " ", at))
			}
		}
		h, err := readText(timedEDN(events...))
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(fmt.Sprint(h.Remarks), "line 3 has an earlier time than line 2") {
			t.Errorf("remarks: %q", h.Remarks)
		}
		for _, a := range h.Ops {
			for _, b := range h.Ops {
				if a.Before(b) != (a.Returned.Time < b.Invoked.Time) {
					t.Fatalf("return at %v, invocation at %v: Before is %v",
						a.Returned, b.Invoked, a.Before(b))
				}
			}
		}
	})
}

// Process 0 completes an operation and invokes the next at the time of another's completion.
func TestTieIsReadInEitherOrderOfLogs(t *testing.T) {
	t.Parallel()
	chained := timedEDN("0 invoke 3", "0 ok 5", "0 invoke 5", "0 ok 6")
	single := timedEDN("1 invoke 1", "1 ok 5")
	for _, text := range []string{chained + single, single + chained} {
		h, err := readText(text)
		if err != nil {
			t.Fatal(err)
		}
		other, first, second := h.Ops[0], h.Ops[1], h.Ops[2]
		if !first.Before(second) || other.Before(second) {
			t.Errorf("only process 0's first operation must precede its second:\n%s", text)
		}
	}
}

func TestTimesThatGiveNoOrderAreRefused(t *testing.T) {
	t.Parallel()
	indexed := strings.NewReplacer(":time 5", ":index 0 :time 5", ":time 6", ":index 0 :time 6")
	for want, text := range map[string]string{
		"line 2: the time of process 0 is earlier than on line 1": timedEDN("0 invoke 5", "0 ok 4"),
		"line 3: the event has no time": timedEDN(
			"0 invoke 5", "1 invoke 4", "0 ok nil"),
		"line 6: the invocation has the same time as the completion on line 2": timedEDN(
			"0 invoke 3", "0 ok 5", "0 invoke 5", "1 invoke 1", "1 ok 5", "1 invoke 5"),
		"line 2: index 0 follows index 0": indexed.Replace(timedEDN("0 invoke 6", "1 invoke 5")),
		"line 3: the time is earlier than that of the previous event": `{"nodes":["n0"]}
			{"process":0,"type":"invoke","f":"write","time":5}
			{"process":1,"type":"invoke","f":"write","time":4}` + "\n",
	} {
		if _, err := readText(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
