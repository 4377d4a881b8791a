package jepsenstore

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/cluster/network"
)

const (
	// maxMessages is how many messages the diagram shows: Maelstrom's 10,000 events.
	maxMessages = 5000
	// The widths of the columns of clients and of nodes, in pixels.
	clientWidth, nodeWidth = 50, 280
	// The height of an event and the mean width of a letter, in pixels.
	stepHeight, letterWidth = 20, 7
)

const diagramHead = `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d">
<style>
svg { background: #fff; font: 12px sans-serif; }
text { text-anchor: middle; stroke: #fff; stroke-width: 3px; paint-order: stroke; fill: currentColor; }
line { stroke: currentColor; }
g line { marker-end: url(#head); }
.lane { color: #ccc; } .name { font-weight: bold; }
.client { color: #2a7fd0; } .error { color: #ff1e90; } .server { color: #000; }
</style>
<marker id="head" viewBox="0 0 8 6" refX="8" refY="3" markerWidth="8" markerHeight="6" orient="auto">
<path d="M0 0L8 3L0 6z" fill="context-stroke"/></marker>
`

// arrow is a delivered message. from and to are the rows of its sending and its receipt.
type arrow struct {
	network.JournalRecord
	label    string
	from, to int
}

// withoutControls replaces what XML does not allow: control characters and invalid UTF-8.
func withoutControls(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == 0xfffe || r == 0xffff {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// readerFunc is a function that serves as an io.Reader.
type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

// readArrows returns the first delivered messages of a journal, and does not read the rest.
func readArrows(path string) (arrows []arrow, err error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) { // --messages-limit 0
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	untilFull := readerFunc(func(b []byte) (int, error) {
		if len(arrows) == maxMessages {
			return 0, io.EOF
		}
		return file.Read(b)
	})
	_, err = network.ReadJournal(untilFull, func(m network.JournalRecord) {
		if m.Fate == network.FateReceived && len(arrows) < maxMessages {
			a := arrow{JournalRecord: m, label: label(m)}
			// The copies release the line, which may be long.
			a.Src, a.Dest, a.Type = strings.Clone(m.Src), strings.Clone(m.Dest), strings.Clone(m.Type)
			a.Body = strings.Clone(m.Body[:min(len(m.Body), maxTitle+1)])
			arrows = append(arrows, a)
		}
	})
	return arrows, err
}

// label returns the type of a message and its fields, apart from the ids.
func label(m network.JournalRecord) string {
	var fields []byte
	gjson.Parse(m.Body).ForEach(func(key, v gjson.Result) bool {
		if key.Str != "type" && key.Str != "msg_id" && key.Str != "in_reply_to" {
			fields = fmt.Appendf(fields, ", :%s ", key.Str)
			fields = appendJSON(fields, gjson.Parse(v.Raw[:min(len(v.Raw), 2*maxLabel)]))
		}
		return len(fields) < maxLabel
	})
	if fields == nil {
		return strings.Clone(m.Type)
	}
	return fmt.Sprintf("%s {%s}", m.Type, fields[len(", "):])
}

// assignRows gives each sending and each receipt a row, in order of time.
func assignRows(arrows []arrow) {
	type step struct {
		at  time.Duration
		row *int
	}
	steps := make([]step, 0, 2*len(arrows))
	slices.SortFunc(arrows, func(a, b arrow) int { return a.ID - b.ID })
	for i := range arrows {
		a := &arrows[i]
		steps = append(steps, step{a.Sent, &a.from}, step{a.End, &a.to})
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	for row, s := range steps {
		*s.row = row
	}
}

func isClient(id string) bool { return strings.HasPrefix(id, "c") }

// lanes returns the clients, then the nodes, then the services, each in numerical order.
func lanes(arrows []arrow) []string {
	rank := map[string]int{}
	for _, a := range arrows {
		for _, id := range []string{a.Src, a.Dest} {
			rank[id] = 1
			if isClient(id) {
				rank[id] = 0
			}
		}
	}
	return slices.SortedFunc(maps.Keys(rank), func(a, b string) int {
		return cmp.Or(rank[a]-rank[b], len(a)-len(b), cmp.Compare(a, b))
	})
}

// columns returns the position of each lane, and the width of the diagram.
func columns(ids []string) (x map[string]int, width int) {
	x = map[string]int{}
	for _, id := range ids {
		room := nodeWidth
		if isClient(id) {
			room = clientWidth
		}
		x[id] = width + room/2
		width += room
	}
	return x, max(width, 2*nodeWidth)
}

// writeMessages draws a Lamport diagram: a column for each client, node and service, and an arrow
// for each message that was delivered.
func writeMessages(w *bufio.Writer, r Run) error {
	arrows, err := readArrows(r.MessagesFile)
	if err != nil {
		return err
	}
	assignRows(arrows)
	ids, rows := lanes(arrows), 2*len(arrows)
	x, width := columns(ids)
	fmt.Fprintf(w, diagramHead, width, rowY(rows+2))
	for _, id := range ids {
		fmt.Fprintf(w, `<line class="lane" x1="%d" x2="%[1]d" y1="%d" y2="%d"/>`+"\n",
			x[id], rowY(-1), rowY(rows))
		for row := -1; row < rows; row += 50 { // the names stay in view while scrolling
			fmt.Fprintf(w, `<text class="name" x="%d" y="%d">%s</text>`+"\n",
				x[id], rowY(row)-stepHeight/4, shorten(id, maxLabel))
		}
	}
	for _, a := range arrows {
		a.write(w, x[a.Src], x[a.Dest])
	}
	if len(arrows) < r.Net.All.Received {
		fmt.Fprintf(w, `<text x="%d" y="%d">The diagram shows the first %d of %d messages.</text>`+"\n",
			width/2, rowY(rows+1), len(arrows), r.Net.All.Received)
	}
	_, err = w.WriteString("</svg>\n")
	return err
}

func rowY(row int) int { return (row + 3) * stepHeight }

// write draws the arrow between two columns, with its label along it.
func (a arrow) write(w io.Writer, x1, x2 int) {
	class := "server"
	if a.Type == "error" {
		class = "error"
	} else if isClient(a.Src) || isClient(a.Dest) {
		class = "client"
	}
	y1, y2 := rowY(a.from), rowY(a.to)
	degrees, letters := 0.0, min(max(x2-x1, x1-x2, nodeWidth)/letterWidth-len("..."), maxLabel)
	if x1 != x2 {
		degrees = math.Atan(float64(y2-y1)/float64(x2-x1)) * 180 / math.Pi
	}
	fmt.Fprintf(w, `<g class="%s"><title>%s to %s: %s</title><line x1="%d" y1="%d" x2="%d" y2="%d"/>`+
		`<text y="-4" transform="translate(%d %d) rotate(%.1f)">%s</text></g>`+"\n",
		class, shorten(a.Src, maxLabel), shorten(a.Dest, maxLabel), shorten(a.Body, maxTitle),
		x1, y1, x2, y2, (x1+x2)/2, (y1+y2)/2, degrees, shorten(a.label, letters))
}
