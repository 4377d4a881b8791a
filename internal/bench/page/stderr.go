package page

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

const (
	// maxStderrBytes limits what the logs of all nodes add to the page.
	maxStderrBytes = 600_000
	// minLineCost is the least that a line counts towards it, because the browser lays out each.
	minLineCost = 60
	// maxStderrLine is how many bytes of a line are shown.
	maxStderrLine = 600
	// maxFoci is the number of moments around which a long log is shown.
	maxFoci = 8
)

// stderrData is the input of player/stderr.js.
type stderrData struct {
	// Begun is what a clock in Zone showed at the time 0, in milliseconds since 1970. A run in
	// virtual time has no Zone.
	Begun float64     `json:"begun"`
	Zone  string      `json:"zone"`
	Logs  []stderrLog `json:"logs"`
}

type stderrLog struct {
	Node  string       `json:"node"`
	Lines []stderrLine `json:"lines"`
}

// stderrLine is a line of a log, or a note in place of omitted lines.
type stderrLine struct {
	At      float64 `json:"at"`
	Text    string  `json:"text"`
	Omitted bool    `json:"omitted,omitzero"`
}

// stderrFoci returns the moments whose lines matter most: the player's opening, and the findings.
func stderrFoci(player playerData) []float64 {
	foci := []float64{player.From}
	for i, m := range player.Marks {
		if i == player.Opening {
			foci[0] = m.At
		} else if m.Kind == eventAnomaly && len(foci) < maxFoci {
			foci = append(foci, m.At)
		}
	}
	return slices.Sorted(slices.Values(foci))
}

// newStderr reads the logs of a run. Of a long one it keeps the lines around the sorted foci.
func newStderr(s result.Story, foci []float64) (d stderrData) {
	begun := s.Result.Begun
	if begun.IsZero() {
		return d
	}
	zone, offset := begun.Zone()
	d.Zone = zone
	d.Begun = float64(begun.UnixMicro())/1000 + float64(offset)*1000
	for _, node := range s.Nodes {
		log, err := openTimedLog(s.Result.Store, node, begun)
		if err != nil {
			continue // the test has warned if it could not write the files
		}
		if lines := log.excerpt(foci, maxStderrBytes/len(s.Nodes)); len(lines) > 0 {
			d.Logs = append(d.Logs, stderrLog{node, lines})
		}
		_ = log.file.Close() // it was only read
	}
	return d
}

// timedLog is a node's stored stderr, with the arrival times of its bytes.
type timedLog struct {
	file     *os.File
	size     int64
	arrivals []stderr.Arrival
	begun    time.Time
}

func openTimedLog(dir, node string, begun time.Time) (*timedLog, error) {
	times, err := os.Open(filepath.Join(dir, stderr.TimesDir, node+".txt"))
	if err != nil {
		return nil, err
	}
	defer times.Close()
	path := filepath.Join(dir, stderr.LogsDir, node+".log")
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	l := &timedLog{size: info.Size(), arrivals: stderr.ReadArrivals(times), begun: begun}
	l.file, err = os.Open(path)
	return l, err
}

// excerpt returns as many lines around the foci as fit into budget bytes. Its work does not grow
// with the size of the log.
func (l *timedLog) excerpt(foci []float64, budget int) []stderrLine {
	if len(l.arrivals) == 0 {
		return nil
	}
	for reach := 8 * int64(budget); reach > 0; reach = reach * 2 / 3 {
		if lines, fits := l.linesWithin(reach, foci, budget); fits {
			return lines
		}
	}
	return []stderrLine{l.omission(0, l.size)}
}

// linesWithin returns the lines that are at most reach bytes from a focus, if they fit.
func (l *timedLog) linesWithin(
	reach int64, foci []float64, budget int,
) (lines []stderrLine, fits bool) {
	add := func(line stderrLine) {
		encoded, _ := json.Marshal(line) // it has only plain values
		budget -= max(len(encoded)+len(","), minLineCost)
		lines = append(lines, line)
	}
	var done int64 // the lines before this offset are shown, or noted as omitted
	for _, focus := range foci {
		middle := l.offsetAt(focus)
		from := max(middle-reach, done)
		text := make([]byte, max(min(middle+reach, l.size)-from, 0))
		n, _ := l.file.ReadAt(text, from) // what cannot be read is noted as omitted
		text = text[:bytes.LastIndexByte(text[:n], '\n')+1]
		if from > done && len(text) > 0 { // it may start within a line
			partial := bytes.IndexByte(text, '\n') + 1
			text = text[partial:]
			add(l.omission(done, from+int64(partial)))
			done = from + int64(partial)
		}
		for line := range bytes.Lines(text) {
			shown := summary.Clip(strings.TrimRight(string(line), "\r\n"), maxStderrLine)
			add(stderrLine{At: l.timeAt(done), Text: printable.Line(shown)})
			done += int64(len(line))
			if budget < 0 {
				return nil, false
			}
		}
	}
	if done < l.size {
		add(l.omission(done, l.size))
	}
	return lines, budget >= 0
}

func (l *timedLog) omission(from, to int64) stderrLine {
	text := fmt.Sprintf("(the page omits the lines from here to %.3f s: bytes %d to %d of the log)",
		l.timeAt(to-1)/1000, from, to)
	return stderrLine{At: l.timeAt(from), Text: text, Omitted: true}
}

// timeAt returns when the byte at an offset arrived, in milliseconds since the load began.
func (l *timedLog) timeAt(offset int64) float64 {
	next := sort.Search(len(l.arrivals), func(i int) bool { return l.arrivals[i].Offset > offset })
	return l.timeOf(max(next-1, 0))
}

// offsetAt returns how many bytes had arrived at a time.
func (l *timedLog) offsetAt(at float64) int64 {
	next := sort.Search(len(l.arrivals), func(i int) bool { return l.timeOf(i) > at })
	if next == len(l.arrivals) {
		return l.size
	}
	return l.arrivals[next].Offset
}

func (l *timedLog) timeOf(arrival int) float64 {
	return millis(time.Unix(0, l.arrivals[arrival].UnixNano).Sub(l.begun))
}
