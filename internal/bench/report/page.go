package report

import (
	"cmp"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/diagnosis/transcript"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/store/safefile"
)

// Limits that together keep report.html below 8 MB for any test.
const (
	// maxShownText is how many bytes of a text that came from a node are shown.
	maxShownText = 2000
	// maxWords bounds lists of texts.
	maxWords = 20
	// maxPicture is the size in bytes up to which porcupine's page is embedded.
	maxPicture = 3 << 20
	// Porcupine's page needs pictureFrame pixels and pictureRow for each client.
	pictureFrame, pictureRow, maxPictureHeight = 100, 45, 640
)

// Story is the input for report.html. Unit tests can build one without running nodes.
type Story struct {
	*figures.Facts
	Result     Result
	Conditions []string
	Command    string // repeats the test
	Challenge  string // the challenge or stage that the test belongs to, or ""
	// Lesson is the title of a lesson. If it is set, the player leads the page, starts at the first
	// caption and pauses at each one.
	Lesson   string
	Captions []Caption
	// Virtual marks a run in virtual time, whose captions are its actions. The page lists them, the
	// player pauses at each one, and there are no measurements of performance.
	Virtual bool
	// Needs says which events such a run needs for its finding, or is "".
	Needs    string
	messages io.Reader // messages.jsonl, or nil if there is none
	// lastDrops has the time at which each scenario last dropped a message, by name.
	lastDrops map[string]time.Duration
}

// Caption is a text that the player shows from a point in time until the next caption.
type Caption struct {
	At   time.Duration // since the first operation
	Text string        // what to watch
	Code string        // the function that has the rule, or ""
}

// isNarrated reports whether the player starts at the first caption, and pauses at each one.
func (s Story) isNarrated() bool { return s.Lesson != "" || s.Virtual }

// picture returns the first anomaly with a visualization by its checker, or nil.
func (r Result) picture() *checker.Anomaly {
	for _, a := range slices.Concat(r.Checked.Strict.Anomalies, r.Checked.Official.Anomalies) {
		if a.Page != "" {
			return &a
		}
	}
	return nil
}

// page is the input of the template. The scripts draw Data.
type page struct {
	Style         template.CSS
	Script        template.JS
	PlayerScript  template.JS
	PlayerNote    string
	Lesson        string
	Virtual       bool
	Captions      []mark
	Challenge     string
	Steps         []mark
	Result        Result
	Headline      headline
	When          string
	Command       string
	Conditions    []string
	Tiles         []tile
	Latency       []latencyRow
	Faults        []faultRow
	FaultsNote    string
	Findings      []shownFinding
	Leading       *shownFinding // the finding beside the verdict, or nil
	Stalls        []string
	Stderr        []string
	Picture       string
	PictureLarge  bool
	PictureHeight int // in pixels
	MessagesNote  string
	PointsNote    string
	PhasesNote    string
	Watched       bool
	Changes       []changeRow
	ChangesNote   string
	Data          chartData
}

// chartData is what the charts draw. Times are milliseconds since the first
// operation.
type chartData struct {
	End       float64              `json:"end"`
	Functions []string             `json:"functions"`
	Nodes     []string             `json:"nodes"`
	Faults    []faultData          `json:"faults"`
	Points    pointData            `json:"points"`
	Rate      rateData             `json:"rate"`
	Phases    []phaseData          `json:"phases"`
	Types     []typeData           `json:"types"`
	Curves    map[string][]float64 `json:"curves"`
	Strips    []stripData          `json:"strips"`
	Members   *memberData          `json:"members"`
	Windows   []windowData         `json:"windows"`
	Cases     []caseData           `json:"cases"`
	Course    *courseData          `json:"course"`
	Player    playerData           `json:"player"`
}

// JSON returns the data for a script element. The encoder escapes <, > and &, so the text cannot
// end the element, and the template need not scan and copy megabytes again.
func (d chartData) JSON() (template.JS, error) {
	var text strings.Builder
	err := json.NewEncoder(&text).Encode(d)
	return template.JS(text.String()), err
}

// tile is one headline statistic.
type tile struct{ Name, Value, Unit, Note string }

// latencyRow is a line of the latency table, here and on the terminal.
type latencyRow struct {
	Name, Where string
	figures.Quantiles
}

// typeData is one type of message between nodes.
type typeData struct {
	Name      string  `json:"name"`
	Sent      int     `json:"sent"`
	PerServed float64 `json:"per_served"`
}

//go:embed *.html *.css *.js player
var reportFiles embed.FS

// pageTemplate is parsed once; its files are part of the program.
var pageTemplate = template.Must(template.ParseFS(reportFiles, "page*.html", "player/player.html"))

// reportScripts are joined in this order.
var reportScripts = []string{"base.js", "charts.js", "nodes.js", "members.js", "cases.js", "course.js", "lamport.js", "tables.js", "main.js"}

// Names of files beside the page.
const (
	PageFile    = "report.html"
	anomalyFile = "anomaly.html"
)

// WritePage writes report.html into dir, and anomaly.html if a checker has visualized an anomaly.
func WritePage(dir string, s Story) error {
	if a := s.Result.picture(); a != nil {
		if err := safefile.Write(dir, anomalyFile, []byte(a.Page)); err != nil {
			return err
		}
	}
	if f, err := os.Open(filepath.Join(dir, network.MessagesFile)); err == nil {
		defer f.Close()
		s.messages = f
	}
	out, err := safefile.Create(dir, PageFile)
	if err != nil {
		return err
	}
	return errors.Join(fillPage(out, s), out.Close())
}

// Porcupine's page measures its labels while rendering, which yields zero sizes in an iframe that
// the browser has not laid out yet. Animation frame callbacks run after layout.
const (
	drawsAtOnce = "render(data)\n"
	drawsLater  = "requestAnimationFrame(() => requestAnimationFrame(() => render(data)))\n"
)

// deferRendering makes Porcupine's page render after layout.
func deferRendering(picture string) string {
	return strings.Replace(picture, drawsAtOnce, drawsLater, 1)
}

// fillPage writes the self-contained page.
func fillPage(w io.Writer, s Story) error {
	p, err := newPage(s)
	if err != nil {
		return err
	}
	return pageTemplate.ExecuteTemplate(w, "page.html", p)
}

func newPage(s Story) (page, error) {
	r := s.Result
	p := page{
		Result: r, When: filepath.Base(r.Store), Command: clip(s.Command, maxShownText), Watched: len(s.Samples) > 0,
		Conditions: s.Conditions, Tiles: tiles(r), Latency: latencyRows(r.Figures),
		Challenge: s.Challenge, Headline: s.headline(),
	}
	p.addFindings(r)
	p.Data.Course = newCourse(r.Checked.Chart)
	p.Stalls = r.Stalls
	for _, id := range slices.Sorted(maps.Keys(r.Stderr)) {
		p.Stderr = append(p.Stderr, id+": "+strings.Join(r.Stderr[id], "\n    "))
	}
	p.Stderr = clipAll(p.Stderr, maxWords)
	if err := p.addCode(); err != nil {
		return p, err
	}
	d := &p.Data
	d.End, d.Nodes, d.Types = millis(s.End), s.Nodes, typeRows(r.Figures)
	d.Functions = slices.Sorted(maps.Keys(r.Figures.ByFunction))
	d.Points, p.PointsNote = points(s.Ops, d.Functions, s.Nodes, s.End)
	d.Rate = throughput(s.Ops, s.End)
	d.Phases, p.PhasesNote = phaseBars(s)
	d.Curves = latencyCurves(s.Ops)
	d.Strips = strips(s)
	if r.Figures.Membership != nil {
		p.Changes, p.ChangesNote = changeRows(s)
		d.Members = memberChart(s, p.Changes)
	}
	if err := p.addMessages(s); err != nil {
		return p, err
	}
	p.addFaults(s)
	return p, nil
}

// addMessages adds the Lamport diagram and the player, and Porcupine's page if they leave room.
func (p *page) addMessages(s Story) (err error) {
	player := newPlayerBuilder(s)
	if p.Data.Windows, p.MessagesNote, err = windows(s, player.add); err != nil {
		return err
	}
	p.Lesson, p.Virtual = s.Lesson, s.Virtual
	p.Data.Player, p.PlayerNote = player.finish(s, p.Data.Windows)
	for _, m := range p.Data.Player.Marks {
		if m.rank > 0 {
			p.Findings[m.rank-1].Mark = m.Number
		} else if m.Kind == markStep {
			p.Steps = append(p.Steps, m)
		} else if m.Kind == markCaption {
			p.Captions = append(p.Captions, m)
		}
	}
	if a := s.Result.picture(); a != nil {
		p.PictureLarge = len(a.Page) > min(maxPicture, maxPlayerBytes-player.size)
		if !p.PictureLarge {
			p.Picture, p.PictureHeight = deferRendering(a.Page), pictureHeight(a)
		}
	}
	return nil
}

// pictureHeight is how many pixels Porcupine's page about an anomaly needs.
func pictureHeight(a *checker.Anomaly) int {
	clients := map[int]bool{}
	for _, o := range a.Ops {
		clients[o.Process] = true
	}
	return min(pictureFrame+pictureRow*len(clients), maxPictureHeight)
}

// addCode adds the style sheets and the scripts. They are embedded files, and therefore trusted.
func (p *page) addCode() error {
	style, styleErr := joinFiles("style.css", "player/player.css", "narrow.css")
	charts, chartsErr := joinFiles(reportScripts...)
	player, playerErr := playerScript()
	p.Style, p.Script, p.PlayerScript = template.CSS(style), template.JS(charts), template.JS(player)
	return errors.Join(styleErr, chartsErr, playerErr)
}

// joinFiles concatenates embedded files.
func joinFiles(names ...string) (string, error) {
	var all strings.Builder
	for _, name := range names {
		text, err := reportFiles.ReadFile(name)
		if err != nil {
			return "", err
		}
		all.Write(text)
	}
	return all.String(), nil
}

// tiles returns the headline statistics, the most important first.
func tiles(r Result) []tile {
	f := r.Figures
	list := []tile{
		{
			"Served", ratio(100*f.ServedShare, f.Operations.Total), "%",
			fmt.Sprintf("%d of %d requests", f.Operations.Served, f.Operations.Total),
		},
		{
			"Longest outage", fmt.Sprintf("%.0f", f.LongestOutage.MS()), "ms",
			fmt.Sprintf("from %.1f s on; a connected majority served no write",
				f.LongestOutage.From.Seconds()),
		},
		{"Operations", fmt.Sprint(f.Operations.Total), "", fmt.Sprintf(
			"in %.1f s, %.1f per second; %s",
			f.Seconds, perSecond(f), describeEnds(f.Operations, "refused"))},
	}
	for _, name := range slices.Sorted(maps.Keys(f.Latency)) {
		q := f.Latency[name]
		list = append(list, tile{
			"Latency of " + name + ", median", fmt.Sprintf("%.1f", q.P50), "ms",
			fmt.Sprintf("p99: %.1f ms; of the served operations", q.P99),
		})
	}
	if f.ProcessorSum > 0 {
		list = append(list, tile{"CPU time", fmt.Sprintf("%.2f", f.ProcessorSum), "ms per operation", processorShares(f.Processor)})
	}
	if !f.Messages.Uncounted {
		list = append(list, tile{
			"Messages between nodes", ratio(f.ServersPerOK, f.Operations.OK), "per ok",
			fmt.Sprintf("%d in total; %.2f per operation invoked", f.Messages.Servers.Sent, f.ServersPerInvocation),
		})
	}
	return append(list, tile{"Protocol violations", fmt.Sprint(r.ViolationCount), "", "lines that Maelstrom's protocol does not allow"})
}

// describeEnds counts the operations by how they ended, under the names that the charts and the
// columns of WriteCounts use. refused is the text that follows the number of refusals.
func describeEnds(c figures.Counts, refused string) string {
	text := fmt.Sprintf("%d ok", c.OK)
	for _, end := range []struct {
		name string
		n    int
	}{{refused, c.Refused()}, {"unserved", c.Unserved()}, {"unknown", c.Info}} {
		if end.n > 0 {
			text += fmt.Sprintf(", %d %s", end.n, end.name)
		}
	}
	return text
}

func latencyRows(f figures.Figures) []latencyRow {
	var rows []latencyRow
	for _, name := range slices.Sorted(maps.Keys(f.Latency)) {
		rows = append(rows, latencyRow{name, "", f.Latency[name]})
		for _, part := range []struct {
			where string
			from  map[string]figures.Quantiles
		}{{"at the leader", f.LatencyAtLeader}, {"at a follower", f.LatencyAtFollowers}} {
			if q, ok := part.from[name]; ok {
				rows = append(rows, latencyRow{name, part.where, q})
			}
		}
	}
	return rows
}

// maxTypes is how many types of message are shown by name.
const maxTypes = 14

// typeRows lists types by count; the rarest are summed up.
func typeRows(f figures.Figures) []typeData {
	sent := f.Messages.ServersByType
	kinds := largestFirst(sent)
	var rows []typeData
	rest := typeData{Name: fmt.Sprintf("%d other types", len(kinds)-maxTypes)}
	for i, kind := range kinds {
		if i < maxTypes {
			rows = append(rows, typeData{clip(kind, 40), sent[kind], rounded(f.PerServedByType[kind])})
			continue
		}
		rest.Sent += sent[kind]
		rest.PerServed = rounded(rest.PerServed + f.PerServedByType[kind])
	}
	if len(kinds) > maxTypes {
		rows = append(rows, rest)
	}
	return rows
}

// largestFirst returns the names, such as types of message, with the largest amount first.
func largestFirst[N int | float64](amounts map[string]N) []string {
	return slices.SortedFunc(maps.Keys(amounts), func(a, b string) int {
		return cmp.Or(cmp.Compare(amounts[b], amounts[a]), strings.Compare(a, b))
	})
}

// clip truncates text to about n bytes, at a character boundary.
func clip(text string, n int) string {
	if len(text) <= n {
		return text
	}
	return fmt.Sprintf("%s... (%d bytes)", strings.ToValidUTF8(text[:n], ""), len(text))
}

// clipMark ends a list that clipAll has clipped.
const clipMark = "... and %d more"

// clipAll clips the texts of a list and the list itself. Transcripts are short, and stay whole.
func clipAll(texts []string, n int) (out []string) {
	texts, transcripts := transcript.Split(texts)
	if len(texts) > n {
		texts = append(texts[:n], fmt.Sprintf(clipMark, len(texts)-n))
	}
	for _, text := range append(texts, transcript.Join(transcripts)...) {
		out = append(out, clip(text, maxShownText))
	}
	return out
}

// millis is a time in milliseconds, to the microsecond.
func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// rounded keeps three decimals.
func rounded(x float64) float64 { return float64(int64(x*1000+0.5)) / 1000 }
