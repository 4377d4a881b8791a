// Package page writes report.html, with its charts and the player, whose scripts are in player/.
package page

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store/safefile"
	"maelraft/internal/bench/summary"
)

// Limits that together keep report.html below 8 MB for any test.
const (
	// maxWords bounds lists of texts.
	maxWords = 20
	// maxPicture is the size in bytes up to which porcupine's page is embedded.
	maxPicture = 3 << 20
	// Porcupine's page needs pictureFrame pixels and pictureRow for each client.
	pictureFrame, pictureRow, maxPictureHeight = 100, 45, 640
)

// picture returns the first anomaly with a visualization by its checker, or nil.
func picture(r result.Result) *checker.Anomaly {
	for _, a := range slices.Concat(r.Checked.Strict.Anomalies, r.Checked.Official.Anomalies) {
		if a.Page != "" {
			return &a
		}
	}
	return nil
}

// view is the input of the template. The scripts draw Data.
type view struct {
	Style         template.CSS
	Script        template.JS
	PlayerScript  template.JS
	PlayerNote    string
	Lesson        string
	Virtual       bool
	Captions      []event
	Challenge     string
	Steps         []event
	Result        result.Result
	Verdict       string // in the words of the terminal
	Headline      summary.Headline
	When          string
	Command       string
	Conditions    []string
	Tiles         []tile
	Latency       []summary.LatencyRow
	HasLines      bool // a fault has a line in a plan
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
	HasRoles      bool
	Data          chartData
}

// chartData is what the charts draw. Times are milliseconds since the first
// operation.
type chartData struct {
	End       float64              `json:"end"`
	Functions []string             `json:"functions"`
	Nodes     []string             `json:"nodes"`
	Faults    []faultRow           `json:"faults"`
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
	Stderr    stderrData           `json:"stderr"`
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

// typeData is one type of message between nodes.
type typeData struct {
	Name      string  `json:"name"`
	Sent      int     `json:"sent"`
	PerServed float64 `json:"per_served"`
}

//go:embed *.html *.css *.js player
var reportFiles embed.FS

// pageTemplate is parsed once; its files are part of the program.
var pageTemplate = template.Must(template.ParseFS(reportFiles, "*.html", "player/player.html"))

// reportScripts are joined in this order.
var reportScripts = []string{"base.js", "charts.js", "nodes.js", "members.js", "cases.js", "course.js", "lamport.js", "tables.js", "main.js"}

// anomalyFile is the name of a checker's picture, beside the page.
const anomalyFile = "anomaly.html"

// Write writes report.html into dir, and anomaly.html if a checker has visualized an anomaly.
func Write(dir string, s result.Story) error {
	if a := picture(s.Result); a != nil {
		if err := safefile.Write(dir, anomalyFile, []byte(a.Page)); err != nil {
			return err
		}
	}
	if f, err := os.Open(filepath.Join(dir, network.MessagesFile)); err == nil {
		defer f.Close()
		s.Messages = f
	}
	out, err := safefile.Create(dir, result.PageFile)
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
func fillPage(w io.Writer, s result.Story) error {
	p, err := newView(s)
	if err != nil {
		return err
	}
	return pageTemplate.ExecuteTemplate(w, "page.html", p)
}

func newView(s result.Story) (view, error) {
	r := s.Result
	p := view{
		Result: r, When: filepath.Base(r.Store),
		Command:    summary.Clip(s.Command, summary.MaxShownText),
		Conditions: s.Conditions, Tiles: tiles(r), Latency: summary.LatencyRows(r.Figures),
		Challenge: s.Challenge, Headline: headlineOf(s),
	}
	p.Verdict = string(r.Verdict)
	if s.LacksVerdict {
		p.Verdict = "no verdict"
	}
	p.addFindings(r)
	p.Data.Course = newCourse(r.Checked.Chart)
	p.Stalls = r.Stalls
	for _, id := range slices.Sorted(maps.Keys(r.Stderr)) {
		p.Stderr = append(p.Stderr, id+": "+strings.Join(r.Stderr[id], "\n    "))
	}
	p.Stderr = summary.ClipAll(evidence.Remarks(p.Stderr...), maxWords).Strings()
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
	if err := p.addMessages(s); err != nil {
		return p, err
	}
	p.addEvents(s)
	if r.Figures.Membership != nil {
		d.Members = memberChart(s, d.Faults)
	}
	return p, nil
}

// addMessages adds the Lamport diagram and the player, and Porcupine's page if they leave room.
func (p *view) addMessages(s result.Story) (err error) {
	player := newPlayerBuilder(s)
	if p.Data.Windows, p.MessagesNote, err = windows(s, player.add); err != nil {
		return err
	}
	p.Lesson, p.Virtual = s.Lesson, s.Virtual
	p.Data.Player, p.PlayerNote = player.finish(s, p.Data.Windows)
	p.Data.Strips, p.HasRoles = strips(s, player.roles), len(player.roles) > 0
	p.Data.Stderr = newStderr(s, stderrFoci(p.Data.Player))
	if a := picture(s.Result); a != nil {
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
func (p *view) addCode() error {
	style, styleErr := joinFiles("style.css", "player/player.css", "player/stderr.css", "narrow.css")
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
func tiles(r result.Result) []tile {
	f := r.Figures
	list := []tile{
		{
			"Served", summary.Ratio(100*f.ServedShare, f.Operations.Total), "%",
			fmt.Sprintf("%d of %d requests", f.Operations.Served, f.Operations.Total),
		},
		{
			"Longest outage", fmt.Sprintf("%.0f", f.LongestOutage.MS()), "ms",
			fmt.Sprintf("from %.1f s on; a connected majority served no write",
				f.LongestOutage.From.Seconds()),
		},
		{"Operations", fmt.Sprint(f.Operations.Total), "", fmt.Sprintf(
			"in %.1f s, %.1f per second; %s",
			f.Seconds, summary.PerSecond(f), summary.DescribeEnds(f.Operations, "refused"))},
	}
	for _, name := range slices.Sorted(maps.Keys(f.Latency)) {
		q := f.Latency[name]
		list = append(list, tile{
			"Latency of " + name + ", median", fmt.Sprintf("%.1f", q.P50), "ms",
			fmt.Sprintf("p99: %.1f ms; of the served operations", q.P99),
		})
	}
	if f.ProcessorSum > 0 {
		list = append(list, tile{
			"CPU time", fmt.Sprintf("%.2f", f.ProcessorSum), "ms per operation",
			summary.ProcessorShares(f.Processor),
		})
	}
	if !f.Messages.Uncounted {
		list = append(list, tile{
			"Messages between nodes", summary.Ratio(f.ServersPerOK, f.Operations.OK), "per ok",
			fmt.Sprintf("%d in total; %.2f per operation invoked", f.Messages.Servers.Sent, f.ServersPerInvocation),
		})
	}
	return append(list, tile{"Protocol violations", fmt.Sprint(r.ViolationCount), "", "lines that Maelstrom's protocol does not allow"})
}

// maxTypes is how many types of message are shown by name.
const maxTypes = 14

// typeRows lists types by count; the rarest are summed up.
func typeRows(f figures.Figures) []typeData {
	sent := f.Messages.ServersByType
	kinds := summary.LargestFirst(sent)
	var rows []typeData
	rest := typeData{Name: fmt.Sprintf("%d other types", len(kinds)-maxTypes)}
	for i, kind := range kinds {
		if i < maxTypes {
			rows = append(rows, typeData{
				summary.Clip(kind, 40), sent[kind], rounded(f.PerServedByType[kind]),
			})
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

// millis is a time in milliseconds, to the microsecond.
func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// fromMillis is the inverse of millis.
func fromMillis(ms float64) time.Duration {
	return time.Duration(math.Round(ms*1000)) * time.Microsecond
}

// rounded keeps three decimals.
func rounded(x float64) float64 { return float64(int64(x*1000+0.5)) / 1000 }

// headlineOf leaves out Maelstrom's rules for a run in virtual time, which they do not judge.
func headlineOf(s result.Story) summary.Headline {
	h := summary.HeadlineOf(s.Result)
	if s.Virtual {
		h.Scope, h.Hint, h.Remarks = "", s.Needs, nil
	}
	return h
}
