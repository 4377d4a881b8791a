package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

const (
	// maxEmbedded is how many messages the Lamport diagram holds, over all windows.
	maxEmbedded = 3000
	// maxFaultWindows is how many faults get a window.
	maxFaultWindows = 30
	// minQuota is how many messages the start and the first anomaly get among many faults.
	minQuota = 250
	// maxWindow is the maximum distance of a message from the focus of its window.
	maxWindow = 3 * time.Second
	// beforeFault and beforeAnomaly weight the time before a window's focus. The interesting
	// messages follow a fault, but precede an anomaly.
	beforeFault, beforeAnomaly = 8, 1
	// maxBody is how many bytes of a message's body are shown.
	maxBody = 400
)

// Labels of windows that do not belong to a fault. The page's scripts depend on these values.
const (
	labelStart     = "start"
	labelAnomaly   = "anomaly"
	labelViolation = "violation"
)

// windowData is a time interval with all its messages.
type windowData struct {
	Label    string        `json:"label"`
	Focus    float64       `json:"focus"`
	From     float64       `json:"from"`
	To       float64       `json:"to"`
	Messages []messageData `json:"messages"`
}

// messageData is a message in the Lamport diagram: sent, received or dropped
// at, src, dest, type, fate, body, id, and why it was lost.
type messageData [9]any

// idColumn is the index of a message's id in its messageData.
const idColumn = 7

// dataOf converts a line of a window for the page.
func dataOf(l network.JournalRecord) messageData {
	return messageData{
		millis(l.Sent), millis(l.End), l.Src, l.Dest, l.Type, l.Fate, unescapeHTML(l.Body), l.ID,
		lossTexts[l.LostTo],
	}
}

// lossTexts says why a message was not delivered. No text may be longer than maxName.
var lossTexts = map[string]string{
	network.LostToLoss:  "the network lost it",
	network.LostToKill:  "its receiver was down",
	network.LostToPause: "its paused receiver's queue was full",
	network.LostToStdin: "its receiver's stdin was closed",
	network.LostToEnd:   "the test ended first",
}

// unescapeHTML restores the characters of a JSON text that Go's encoder escapes by default. The
// first pair skips an escaped backslash, which starts no other escape.
var unescapeHTML = strings.NewReplacer(
	`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&").Replace

// window collects the messages closest to a point in time, its focus.
type window struct {
	label  string
	focus  time.Duration
	before time.Duration // weight of time before focus
	reach  time.Duration // the largest distance of a message that can still be among the closest
	first  bool          // the first message sets the focus
	quota  int
	lines  []network.JournalRecord
}

// distance returns the weighted distance of a sending time from the focus.
func (w *window) distance(sent time.Duration) time.Duration {
	if sent < w.focus {
		return (w.focus - sent) * w.before
	}
	return sent - w.focus
}

// add offers a message to the window, which holds at most twice its quota.
func (w *window) add(l network.JournalRecord) {
	if w.first {
		w.focus, w.first = l.Sent, false
	}
	if w.distance(l.Sent) > w.reach {
		return
	}
	for _, name := range []*string{&l.Src, &l.Dest, &l.Type} {
		*name = summary.Clip(*name, maxName)
	}
	if len(l.Body) > maxBody { // copy the texts, so that they do not keep the long line in memory
		l.Src, l.Dest, l.Type = strings.Clone(l.Src), strings.Clone(l.Dest), strings.Clone(l.Type)
		l.Body = summary.Clip(l.Body, maxBody)
	}
	w.lines = append(w.lines, l)
	if len(w.lines) >= 2*w.quota {
		w.trim()
	}
}

// trim sorts the messages by their distance, and keeps the closest.
func (w *window) trim() {
	slices.SortFunc(w.lines, func(a, b network.JournalRecord) int {
		return cmp.Or(cmp.Compare(w.distance(a.Sent), w.distance(b.Sent)), a.ID-b.ID)
	})
	if len(w.lines) > w.quota {
		w.lines = slices.Delete(w.lines, w.quota, len(w.lines))
		w.reach = w.distance(w.lines[w.quota-1].Sent)
	}
}

// data returns the window in order of time.
func (w *window) data() windowData {
	w.trim()
	slices.SortStableFunc(w.lines, func(a, b network.JournalRecord) int {
		return cmp.Compare(a.Sent, b.Sent)
	})
	d := windowData{Label: w.label, Focus: millis(w.focus), From: millis(w.focus), To: millis(w.focus)}
	for _, l := range w.lines {
		d.From, d.To = min(d.From, millis(l.Sent)), max(d.To, millis(l.Sent))
		d.Messages = append(d.Messages, dataOf(l))
	}
	return d
}

// windows reads the messages around the start, the first anomaly and the faults. It also passes
// every message to observe, so that the journal is read only once.
func windows(s result.Story, observe func(network.JournalRecord)) ([]windowData, string, error) {
	if s.Messages == nil {
		return nil, "No messages were kept (--messages-limit 0).", nil
	}
	plan := plannedWindows(s)
	summary, err := network.ReadJournal(s.Messages, func(l network.JournalRecord) {
		observe(l)
		if isStatus(l) {
			return
		}
		for _, w := range plan {
			w.add(l)
		}
	})
	if err != nil {
		return nil, "", err
	}
	var out []windowData
	for _, w := range plan {
		if len(w.lines) > 0 {
			out = append(out, w.data())
		}
	}
	return out, describeWindows(out, len(faultSpans(s))) + describeJournal(summary), nil
}

// isStatus reports whether a message belongs to one of the bench's status polls.
func isStatus(l network.JournalRecord) bool { return l.Type == "status" || l.Type == "status_ok" }

// describeJournal describes which messages the journal has.
func describeJournal(s network.JournalSummary) string {
	holds := cmp.Or(s.Note, "an unknown share of the messages (its summary line is missing)")
	if s.Damaged > 0 {
		holds += fmt.Sprintf("; %d of its lines are damaged", s.Damaged)
	}
	return fmt.Sprintf(" %s holds %s.", network.MessagesFile,
		summary.Clip(holds, summary.MaxShownText))
}

// describeWindows describes which messages the Lamport diagram has.
func describeWindows(out []windowData, faults int) string {
	if len(out) == 0 {
		return "No messages are embedded."
	}
	total, shown := 0, 0
	var where []string
	for _, w := range out {
		total += len(w.Messages)
		switch w.Label {
		case labelStart:
			where = append(where, "the start")
		case labelAnomaly, labelViolation:
			where = append(where, "around the first "+w.Label)
		default:
			shown++
		}
	}
	if shown > 0 {
		where = append(where, fmt.Sprintf("around the start of %d of %d faults", shown, faults))
	}
	stretches := "one interval"
	if len(out) > 1 {
		stretches = fmt.Sprintf("%d intervals, which may overlap", len(out))
	}
	return fmt.Sprintf("The diagram has %d messages in %s: %s. The bench's status requests are omitted.",
		total, stretches, strings.Join(where, ", "))
}

// plannedWindows chooses the windows and divides maxEmbedded among them.
func plannedWindows(s result.Story) []*window {
	plan := []*window{{label: labelStart, first: true, before: beforeAnomaly}}
	if at, label, ok := anomaly(s); ok {
		plan = append(plan, &window{label: label, focus: at, before: beforeAnomaly})
	}
	faults := faultSpans(s)
	listed := faults[:min(len(faults), maxFaults)]
	n := min(len(listed), maxFaultWindows)
	left := maxEmbedded
	for _, w := range plan {
		w.quota, w.reach = max(maxEmbedded/(len(plan)+n), minQuota), maxWindow
		left -= w.quota
	}
	for i := range n {
		f := listed[i*len(listed)/n]
		plan = append(plan, &window{
			label: faultLabel(f.Number), focus: f.From, before: beforeFault,
			quota: left / n, reach: maxWindow,
		})
	}
	return plan
}

// faultLabel returns the label of a fault's window.
func faultLabel(number int) string { return fmt.Sprintf("fault %d", number) }

// anomaly returns the time to focus on in a failed test: that of the first finding that has one.
func anomaly(s result.Story) (time.Duration, string, bool) {
	for _, f := range shownFindings(s.Result) {
		switch {
		case f.Raft != nil:
			return f.Raft.At, labelAnomaly, true
		case f.Violation != nil:
			return f.Violation.At, labelViolation, true
		case len(f.blamed) > 0:
			return f.blamed[len(f.blamed)-1].Invoked.Time, labelAnomaly, true
		}
	}
	return 0, "", false
}
