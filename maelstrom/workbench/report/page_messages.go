package report

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom/workbench/network"
)

const (
	// maxEmbedded is how many messages the page holds, over all windows.
	maxEmbedded = 3000
	// maxFaultWindows is how many faults get a window.
	maxFaultWindows = 10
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
// at, src, dest, type, fate, body.
type messageData [7]any

// dataOf converts a journal line for the page.
func dataOf(l network.JournalLine) messageData {
	end, f := l.Sent, network.FateLost
	switch {
	case l.Received != nil:
		end, f = *l.Received, network.FateReceived
	case l.Dropped != nil:
		end, f = *l.Dropped, network.FateDropped
	}
	return messageData{
		millis(time.Duration(l.Sent)), millis(time.Duration(end)), clip(l.Src, 40), clip(l.Dest, 40), clip(l.Type, 40), int(f), clip(string(l.Body), maxBody),
	}
}

// window collects the messages closest to a point in time, its focus.
type window struct {
	label  string
	focus  time.Duration
	before int64 // weight of time before focus
	first  bool  // the first message sets the focus
	quota  int
	lines  []network.JournalLine
}

// distance returns the weighted distance of a message from the focus.
func (w *window) distance(l network.JournalLine) int64 {
	d := l.Sent - int64(w.focus)
	if d < 0 {
		return -d * w.before
	}
	return d
}

// add offers a message to the window, which holds at most twice its quota.
func (w *window) add(l network.JournalLine) {
	if w.first {
		w.focus, w.first = time.Duration(l.Sent), false
	}
	if w.distance(l) > int64(maxWindow) {
		return
	}
	w.lines = append(w.lines, l)
	if len(w.lines) >= 2*w.quota {
		w.trim()
	}
}

func (w *window) trim() {
	slices.SortStableFunc(w.lines, func(a, b network.JournalLine) int { return cmp.Compare(w.distance(a), w.distance(b)) })
	w.lines = slices.Delete(w.lines, min(len(w.lines), w.quota), len(w.lines))
}

// data returns the window in order of time.
func (w *window) data() windowData {
	w.trim()
	slices.SortStableFunc(w.lines, func(a, b network.JournalLine) int { return cmp.Compare(a.Sent, b.Sent) })
	d := windowData{Label: w.label, Focus: millis(w.focus), From: millis(w.focus), To: millis(w.focus)}
	for _, l := range w.lines {
		m := dataOf(l)
		d.From, d.To = min(d.From, m[0].(float64)), max(d.To, m[0].(float64))
		d.Messages = append(d.Messages, m)
	}
	return d
}

// windows reads the messages around the start, the first anomaly and the faults.
func windows(s Story) ([]windowData, string, error) {
	if s.messages == nil {
		return nil, "No messages were kept (--messages-limit 0).", nil
	}
	plan := plannedWindows(s)
	summary, err := readMessages(s.messages, func(l network.JournalLine) {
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
	return out, describeWindows(out, len(faultTimes(s))) + fmt.Sprintf(" %s holds %s.", network.MessagesFile, clip(summary, maxShownText)), nil
}

// describeWindows describes which messages the page embeds.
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
	return fmt.Sprintf("This page embeds %d messages in %s: %s. The bench's status requests are omitted.",
		total, stretches, strings.Join(where, ", "))
}

// plannedWindows chooses the windows and divides maxEmbedded among them.
func plannedWindows(s Story) []*window {
	plan := []*window{{label: labelStart, first: true, before: beforeAnomaly}}
	if at, label, ok := anomaly(s); ok {
		plan = append(plan, &window{label: label, focus: at, before: beforeAnomaly})
	}
	faults := faultTimes(s)
	n := min(len(faults), maxFaultWindows)
	for i := range n {
		k := i * len(faults) / n
		plan = append(plan, &window{label: fmt.Sprintf("fault %d", k+1), focus: faults[k], before: beforeFault})
	}
	for _, w := range plan {
		w.quota = maxEmbedded / len(plan)
	}
	return plan
}

func faultTimes(s Story) []time.Duration {
	var times []time.Duration
	for _, p := range s.Phases {
		if p.Kind != "" {
			times = append(times, p.At)
		}
	}
	return times
}

// anomaly returns the time to focus on in a failed test: the last operation of a visualized
// anomaly, or else the first violation, or else the first operation of another anomaly.
func anomaly(s Story) (time.Duration, string, bool) {
	r := s.Result
	if a := r.picture(); a != nil && len(a.Ops) > 0 {
		return a.Ops[len(a.Ops)-1].Invoked.Time, labelAnomaly, true
	}
	if len(r.Violations) > 0 {
		return r.Violations[0].At, labelViolation, true
	}
	for _, a := range Counted(r.Checked, r.Quirks).Anomalies {
		if len(a.Ops) > 0 {
			return a.Ops[0].Invoked.Time, labelAnomaly, true
		}
	}
	return 0, "", false
}

// readMessages calls handle for every message except status polls, and returns the note at the end
// of the file.
func readMessages(r io.Reader, handle func(network.JournalLine)) (string, error) {
	br := bufio.NewReaderSize(r, network.JournalBuffer)
	summary := "an unknown share of the messages (its summary line is missing)"
	for {
		text, err := br.ReadBytes('\n')
		if len(text) > 0 {
			var l network.JournalLine
			if err := json.Unmarshal(text, &l); err != nil {
				return "", fmt.Errorf("%s: %w", network.MessagesFile, err)
			}
			switch {
			case l.Note != "":
				summary = l.Note
			case l.Type != "status" && l.Type != "status_ok":
				handle(l)
			}
		}
		if errors.Is(err, io.EOF) {
			return summary, nil
		}
		if err != nil {
			return "", err
		}
	}
}
