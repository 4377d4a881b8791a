package page

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"html"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/testkit/short"
)

// hostile ends a script and starts another wherever it is not escaped.
const hostile = `"'</script><script>alert(1)</script><img src=x onerror=alert(2)>`

// sections are the ids that every page has.
var sections = []string{"player", "run", "figures", "latency", "throughput", "nodes", "phases", "lamport", "types", "curves", "quantiles", "faults", "data"}

// operation returns a completed operation.
type operation struct{ f, value string }

func (o operation) Entry() history.Entry {
	return history.Entry{F: o.f, Value: o.value, ReadOnly: o.f == "read"}
}

func (operation) Refuses(code history.Code) bool { return code == history.Precondition }

// fakeStory returns a test of n operations at twenty per second, with two faults. Some of its texts
// attempt HTML injection.
func fakeStory(n int) result.Story {
	nodes := protocol.Names(5)
	end := time.Duration(n) * 50 * time.Millisecond
	cut := network.Split(nodes[:2], nodes[2:])
	f := &figures.Facts{
		Nodes: nodes, End: end, Patience: time.Second, Late: &clock.Lateness{},
		Phases: []faults.Phase{
			{},
			cutPhase(end/4, "partition", cut, nodes),
			{At: end / 2},
			cutPhase(3*end/4, hostile, cut, nodes),
		},
	}
	f.Phases[1].Leader = "n0"
	for i := range n {
		o := &history.Op{
			Operation: operation{[]string{"read", "write", "cas"}[i%3], strconv.Itoa(i)}, Node: nodes[i%5], Process: i % 10, Outcome: history.OK,
		}
		o.Invoked.Time = time.Duration(i) * 50 * time.Millisecond
		o.Returned.Time = o.Invoked.Time + time.Duration(1+i%40)*time.Millisecond
		o.Invoked.Index, o.Returned.Index = 2*i, 2*i+1
		switch {
		case i%3 == 2:
			o.Outcome, o.Code = history.Fail, history.Precondition
		case i%50 == 0:
			o.Outcome, o.Code = history.Info, history.Timeout
		case i%3 == 0:
			o.Operation = operation{"read", hostile + strings.Repeat("long ", 200)}
		}
		f.Ops = append(f.Ops, o)
	}
	for at := time.Duration(0); at < end; at += members.WatchPeriod {
		f.Samples = append(f.Samples, members.Sample{At: at, Node: "n1", Role: "leader", Term: int64(1 + at/end/2)}, members.Sample{At: at, Node: "n2", Role: hostile})
	}
	f.Net.ServersByType = map[string]int{hostile: 7, "append": 30}
	f.Conclude()
	s := result.Story{
		Facts: f, Conditions: []string{"network  as usual"}, Command: "maelraft test",
		Result: result.Result{
			Verdict: checker.Invalid, Official: checker.Valid, Strict: checker.Invalid,
			Figures: f.Measure(),
		},
	}
	s.Result.Reasons = []string{hostile}
	s.Result.Stderr = map[string][]string{"n1": {"Traceback", hostile}}
	s.Result.ViolationCount = 1
	s.Result.Violations = []*protocol.Violation{{Node: "n0", Line: hostile, Why: hostile, Asks: protocol.AskLine, At: end / 3}}
	s.Result.Checked.Strict.Add(checker.Anomaly{
		Name: "odd", Story: evidence.Remarks("key 0:", hostile, "no order explains it"), Page: "<html><script>" + hostile + "</script></html>",
	})
	s.Messages = fakeJournal(end, 50)
	return s
}

// fakeJournal has n messages after the start, each fault and the violation of a fakeStory.
func fakeJournal(end time.Duration, n int) io.Reader {
	var lines strings.Builder
	body, _ := json.Marshal(map[string]string{"type": hostile, "text": strings.Repeat("body ", 100)}) // strings always marshal
	for k, around := range []time.Duration{0, end / 4, end / 3, 3 * end / 4} {
		for i := range n {
			sent := around + time.Duration(i)*3*time.Millisecond
			fmt.Fprintf(&lines, `{"id":%d,"src":"n%d","dest":"n%d","type":"append","sent_ns":%d,"received_ns":%d,"body":%s}`+"\n",
				n*k+i, i%5, (i+1)%5, sent, sent+10, body)
		}
	}
	lines.WriteString(`{"note":"all of them"}` + "\n")
	return strings.NewReader(lines.String())
}

func pageText(t *testing.T, s result.Story) string {
	t.Helper()
	var b bytes.Buffer
	if err := fillPage(&b, s); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// Text from nodes never becomes markup, and the page loads no external resources.
func TestPageIsSafeAndSelfContained(t *testing.T) {
	t.Parallel()
	text := pageText(t, fakeStory(400))
	checkPage(t, text)
	for _, id := range append([]string{"wrong"}, sections...) {
		if !strings.Contains(text, `id="`+id+`"`) {
			t.Errorf("there is no section %s", id)
		}
	}
	for _, says := range []string{
		"<h1>Invalid</h1>", "srcdoc=", "maelraft test", "Longest outage", "n0 n1 | n2 n3 n4", protocol.AskLine, "no order explains it", "n1: Traceback",
		"at 6.667 s", "around the first violation, around the start of 2 of 2 faults", "messages.jsonl holds all of them",
	} {
		if !strings.Contains(text, says) {
			t.Errorf("the page does not say %q", says)
		}
	}
}

// checkPage tests what must hold for every page.
func checkPage(t *testing.T, text string) {
	t.Helper()
	if n := strings.Count(text, "<script"); n != 3 {
		t.Errorf("%d scripts were opened", n)
	}
	if n := strings.Count(text, "</script"); n != 3 {
		t.Errorf("%d scripts were closed", n)
	}
	if strings.Contains(text, "<img") || strings.Contains(text, "<link rel=\"stylesheet") || strings.Contains(text, "@import") {
		t.Error("the page has an image or a style sheet")
	}
	outside := strings.ReplaceAll(regexp.MustCompile(`srcdoc="[^"]*"`).ReplaceAllString(text, ""), "http://www.w3.org/2000/svg", "")
	for _, bad := range []string{"http://", "https://", "//cdn", "import("} {
		if strings.Contains(outside, bad) {
			t.Errorf("the page refers to %s", bad)
		}
	}
	outside = strings.ToLower(outside)
	for _, name := range []string{"src", "href", "action", "poster"} { // separate patterns with a literal prefix match faster
		for _, ref := range regexp.MustCompile(name+`\s*=\s*("[^"]*"|[^\s">]+)`).FindAllStringSubmatch(outside, -1) {
			if target := strings.Trim(ref[1], `"`); !strings.HasPrefix(target, "#") && target != "data:," && !strings.HasPrefix(target, "x") {
				t.Errorf("the page refers to %s", target)
			}
		}
	}
	for _, ref := range regexp.MustCompile(`url\([^)]*\)`).FindAllString(outside, -1) {
		if ref != "url(#plot)" {
			t.Errorf("the page refers to %s", ref)
		}
	}
	checkMarkup(t, text)
	if pageData(t, text).End <= 0 {
		t.Error("the data have no end")
	}
}

// checkMarkup verifies that every element outside scripts and styles is closed.
func checkMarkup(t *testing.T, text string) {
	t.Helper()
	for _, name := range []string{"script", "style"} {
		pieces := strings.Split(text, "</"+name+">")
		for i, piece := range pieces[:len(pieces)-1] {
			start := strings.Index(piece, "<"+name)
			pieces[i] = piece[:start+strings.Index(piece[start:], ">")+1]
		}
		text = strings.Join(pieces, "</"+name+">")
	}
	d := xml.NewDecoder(strings.NewReader(text))
	d.Entity = xml.HTMLEntity
	for {
		if _, err := d.Token(); err == io.EOF {
			return
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

// pageData reads back what the charts draw.
func pageData(t *testing.T, text string) chartData {
	t.Helper()
	_, rest, _ := strings.Cut(text, `<script type="application/json" id="data">`)
	raw, _, ok := strings.Cut(rest, "</script>")
	var d chartData
	if err := json.Unmarshal([]byte(raw), &d); err != nil || !ok {
		t.Fatal(err)
	}
	return d
}

// The page for 100,000 operations stays below 8 MB and still shows every extreme.
func TestPageIsBounded(t *testing.T) {
	t.Parallel()
	n := max(short.Runs(100_000), 2*maxPoints)
	s := fakeStory(n)
	s.Messages = fakeJournal(s.End, 1000)
	slow := s.Ops[n*7/9]
	slow.Returned.Time = slow.Invoked.Time + 9*time.Second
	s.Result.Checked.Strict.Anomalies[0].Page = strings.Repeat("x", maxPicture+1)
	text := pageText(t, s)
	t.Logf("%d bytes", len(text))
	if len(text) > 8<<20 {
		t.Errorf("the page has %d bytes", len(text))
	}
	if strings.Contains(text, "srcdoc=") || !strings.Contains(text, "anomaly.html beside this page") {
		t.Error("a picture that is too large is not replaced by a note")
	}
	d := pageData(t, text)
	if n := len(d.Points.At); n > maxPoints || n < maxPoints*9/10 {
		t.Errorf("%d points", n)
	}
	unknown, slowest := 0, 0.0
	for i, e := range d.Points.Ends {
		if e == endUnknown {
			unknown++
		}
		slowest = max(slowest, d.Points.Took[i])
	}
	if unknown != s.Result.Figures.Operations.Info || slowest != 9000 {
		t.Errorf("%d unknown operations of %d, the slowest took %v ms", unknown, s.Result.Figures.Operations.Info, slowest)
	}
	messages := 0
	for _, w := range d.Windows {
		messages += len(w.Messages)
	}
	if messages > maxEmbedded || messages < maxEmbedded*9/10 {
		t.Errorf("%d messages", messages)
	}
}

// A test without operations also has a page.
func TestPageWithoutOperations(t *testing.T) {
	t.Parallel()
	s := fakeStory(0)
	s.End, s.Messages, s.Samples = 1, nil, nil
	s.Result.Violations, s.Result.Checked = nil, checker.Result{}
	var b bytes.Buffer
	if err := fillPage(&b, s); err != nil {
		t.Fatal(err)
	}
	for _, says := range []string{"All 0 operations", "No messages were kept", "Nothing was served", "the leader is unknown"} {
		if !strings.Contains(b.String(), says) {
			t.Errorf("the page does not say %q", says)
		}
	}
}

// The page of a non-linearizable history explains the anomaly and embeds Porcupine's visualization.
func TestPageOfImpossibleHistory(t *testing.T) {
	t.Parallel()
	s := fakeStory(40)
	s.Result.Violations = nil
	s.Result.Checked.Strict = checker.Reading{}
	s.Result.Checked.Strict.Add(checker.Anomaly{
		Name: "not-linearizable", Story: evidence.Remarks("write 1: ok"), Ops: s.Ops[:3], Page: "<html>" + drawsAtOnce + "</html>",
	})
	text := pageText(t, s)
	checkPage(t, text)
	for _, says := range []string{"<h4>not-linearizable", "write 1: ok", "around the first anomaly", html.EscapeString(strings.TrimSpace(drawsLater))} {
		if !strings.Contains(text, says) {
			t.Errorf("the page does not say %q", says)
		}
	}
}

// A window keeps the messages closest to its focus, up to its quota.
func TestWindow(t *testing.T) {
	t.Parallel()
	w := &window{focus: time.Second, before: 4, reach: maxWindow, quota: 50}
	for i := range 2000 {
		w.add(network.JournalRecord{ID: i, Sent: time.Duration(i) * time.Millisecond})
	}
	d := w.data()
	if len(d.Messages) != 50 || d.From != 990 || d.To != 1039 {
		t.Errorf("%d messages from %v to %v", len(d.Messages), d.From, d.To)
	}
}

func TestBins(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		end, bin time.Duration
		n        int
	}{
		{0, 100 * time.Millisecond, 1},
		{1040 * time.Millisecond, 100 * time.Millisecond, 10},
		{6 * time.Second, 200 * time.Millisecond, 30},
		{20060 * time.Millisecond, time.Second, 20},
		{20600 * time.Millisecond, time.Second, 21},
		{119 * time.Second, time.Second, 119},
		{120 * time.Second, 2 * time.Second, 60},
		{7 * 24 * time.Hour, 10_000 * time.Second, 60},
	} {
		if bin := binFor(c.end); bin != c.bin || bins(c.end, bin) != c.n {
			t.Errorf("%v: %d bins of %v, want %d of %v", c.end, bins(c.end, bin), bin, c.n, c.bin)
		}
	}
}

func TestRoles(t *testing.T) {
	t.Parallel()
	at := func(ms int, role string, term int64) members.Sample {
		return members.Sample{At: time.Duration(ms) * time.Millisecond, Role: role, Term: term}
	}
	got := roles([]members.Sample{
		at(100, "follower", 1), at(600, "follower", 1), at(1100, "leader", 2), // then silence
		at(9000, "leader", 2), at(9500, "leader", 3),
	}, nil, sampleLasts, 10*time.Second)
	want := []roleData{{100, 1100, "follower", 1}, {1100, 2600, "leader", 2}, {9000, 9500, "leader", 2}, {9500, 10000, "leader", 3}}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v", got)
	}
}

// TestPhaseBars counts each operation in the phase in which it was invoked.
func TestPhaseBars(t *testing.T) {
	t.Parallel()
	s := fakeStory(400) // 20 s; two of five nodes are cut off from 5 s to 10 s, and from 15 s on
	bars, note := phaseBars(s)
	if len(bars) != 4 || note != "" {
		t.Fatalf("%d bars, %q", len(bars), note)
	}
	asked, servable, served := 0, 0, 0
	for i, b := range bars {
		asked, servable, served = asked+b.Asked, servable+b.Servable, served+b.Served
		if b.Asked != 100 || (len(b.Faults) > 0) != (i%2 == 1) {
			t.Errorf("bar %d: %+v", i, b)
		}
	}
	f := s.Result.Figures
	if asked != f.Operations.Total || servable != f.Servable || served != f.ServableServed || bars[3].Servable >= 100 {
		t.Errorf("%d, %d, %d; the figures say %d, %d, %d", asked, servable, served, f.Operations.Total, f.Servable, f.ServableServed)
	}
}

// The page shows the membership over time and the requested changes.
func TestMembersOnThePage(t *testing.T) {
	t.Parallel()
	s := fakeStory(400) // 20 s
	if strings.Contains(pageText(t, s), `id="members"`) {
		t.Error("members are shown without membership changes")
	}
	now := func(index int64, voters, outgoing, learners, witnesses string) *members.Configuration {
		return &members.Configuration{
			Index: index, Voters: strings.Fields(voters), Outgoing: strings.Fields(outgoing), Learners: strings.Fields(learners), Witnesses: strings.Fields(witnesses),
		}
	}
	call := func(at time.Duration, what members.Change, code history.Code, answer *members.Configuration) *members.Call {
		return &members.Call{Change: what, Move: "replace", Asked: "n1", From: at * time.Second, To: (at + 1) * time.Second, Code: code, Answer: answer}
	}
	replace := members.Change{Type: members.AdminReplace, Voters: strings.Fields("n1 n2")}
	s.Calls = []*members.Call{
		call(0, members.Change{Type: members.AdminConfiguration}, 0, now(1, "n0 n1 n2 n3 n4", "", "", "")),
		call(3, replace, members.AdminBusy, nil),
		call(4, replace, 0, now(2, "n1 n2 n4", "n0 n1", "n3", "n4")),
	}
	s.ChangesMembers = true
	s.Conclude()
	s.Result.Figures = s.Measure()
	s.Messages = nil // already consumed
	text := pageText(t, s)
	checkPage(t, text)
	for _, says := range []string{`id="members"`, "replace n1 n2", "change-under-way", "n1 n2; leaving n0 n1; learners n3; witnesses n4", "Of 2 requested changes, 1 were done, 1 were refused"} {
		if !strings.Contains(text, says) {
			t.Errorf("the page does not say %q", says)
		}
	}
	d := pageData(t, text).Members
	var got []string
	for _, e := range d.Eras {
		got = append(got, fmt.Sprintf("%v to %v: %v %v%v%v%v", e.From, e.To, e.Voters, e.Roles[0], e.Roles[1], e.Roles[3], e.Roles[4]))
	}
	want := "0 to 1000: [5] [voter][voter][voter][voter]\n1000 to 5000: [5 3] [voter leaving voter][voter][voter learner][voter witness]\n5000 to 20000: [3] [leaving voter][voter][learner][witness]"
	if text := strings.Join(got, "\n"); text != want {
		t.Errorf("%s\nwant\n%s", text, want)
	}
	if len(d.Asked) != 2 || d.Asked[0].End != members.ChangeRefused || d.Asked[1].End != members.ChangeDone || d.Asked[1].From != 4000 {
		t.Errorf("%+v", d.Asked)
	}
}

// An anomaly is shown as its table, or else as a diagram of its operations. Downsampled charts keep
// their peaks, and long texts and lists are truncated.
func TestPicturesOfAnomalies(t *testing.T) {
	t.Parallel()
	s := fakeStory(40)
	s.Messages = nil // the size below is that of the anomalies alone
	long := strings.Repeat(hostile, 1000)
	row := checker.Row{Name: long, Cells: []checker.Cell{{Text: long, Wrong: true}, {Text: "took it"}}}
	s.Result.Checked = checker.Result{Chart: &checker.Chart{Title: "The log", Lines: []checker.Line{{Name: "n1"}}}}
	for i := range 20_000 {
		s.Result.Checked.Chart.Lines[0].Add(time.Duration(i)*time.Millisecond, float64(i%10_007))
	}
	s.Result.Checked.Strict.Add(checker.Anomaly{
		Name: "a-table", Ops: s.Ops[:2], Table: &checker.Table{Head: []string{"message", long}, Rows: slices.Repeat([]checker.Row{row}, 1000)},
	})
	s.Result.Checked.Strict.Add(checker.Anomaly{
		Name: "some-cycle", Ops: s.Ops[:30], Captions: []string{"T1: " + long}, Arrows: []checker.Arrow{{To: 1, Label: "rw"}, {To: 20}},
	})
	text := pageText(t, s)
	checkPage(t, text)
	if len(text) > 1<<19 || !strings.Contains(text, "<td>took it</td>") || !strings.Contains(text, `data-case="0"`) {
		t.Errorf("%d bytes", len(text))
	}
	d := pageData(t, text)
	if len(d.Cases) != 1 || len(d.Cases[0].Ops) != maxCaseOps || len(d.Cases[0].Arrows) != 1 || !strings.HasPrefix(d.Cases[0].Ops[0].Text, "T1: ") {
		t.Errorf("%d pictures, %+v", len(d.Cases), d.Cases)
	}
	points := d.Course.Lines[0].Points
	if peak := slices.MaxFunc(points, func(a, b [3]float64) int { return cmp.Compare(a[2], b[2]) }); len(points) > maxLinePoints || peak[2] != 10_006 {
		t.Errorf("%d points up to %v", len(points), peak)
	}
}

// The page embeds the messages around an anomaly, even if it has no visualization.
func TestMessagesAroundAnomalies(t *testing.T) {
	t.Parallel()
	s := fakeStory(400)
	s.Result.Violations, s.Result.Checked = nil, checker.Result{}
	late := s.Ops[300]
	s.Result.Checked.Strict.Report("lost", []*history.Op{late}, "it is gone")
	if at, label, ok := anomaly(s); at != late.Invoked.Time || label != labelAnomaly || !ok {
		t.Errorf("%v %s %v, want %v", at, label, ok, late.Invoked.Time)
	}
}
