package jepsenstore

import (
	"bufio"
	"cmp"
	"fmt"
	"html"
	"maps"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/history"
)

const (
	// maxTimelineOps is how many operations the timeline shows, as in Jepsen.
	maxTimelineOps = 10_000
	// maxTitle is how many bytes of a value or a message a tooltip shows, and maxLabel how many a
	// label shows.
	maxTitle, maxLabel = 1000, 60
	// The grid of the timeline, in pixels. Each event has its own row.
	columnWidth, rowHeight = 156, 16
)

const timelineHead = `<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>%[1]s timeline</title><style>
body { font-family: sans-serif; }
.ops { position: relative; }
.op { position: absolute; box-sizing: border-box; width: 150px; padding: 1px 4px; overflow: hidden;
  border-radius: 2px; box-shadow: 0 1px 3px #0005; font-size: 12px; color: #000; text-decoration: none; }
.op.ok { background: #6db6fe; }
.op.info { background: #ffaa26; }
.op.fail { background: #feb5da; }
.op:target { outline: 2px solid #000; }
</style></head><body><h1>%[1]s</h1>
<p>Each column is a process, and time runs down. Blue is ok, pink is fail, and orange is info (the
outcome is unknown). Point at an operation for its details.</p>
`

// shorten cuts a text to limit characters, and escapes it for HTML and XML.
func shorten(text string, limit int) string {
	return html.EscapeString(withoutControls(printable.Shorten(text, limit, "...")))
}

// writeTimeline draws each operation as a box from its invocation to its completion.
func writeTimeline(w *bufio.Writer, r Run) error {
	ops, f := clientOps(r.History), newFormat(r.History)
	fmt.Fprintf(w, timelineHead, html.EscapeString(r.History.Workload))
	if len(ops) > maxTimelineOps {
		fmt.Fprintf(w, "<p>Showing only %d of %d operations in this history.</p>\n",
			maxTimelineOps, len(ops))
		ops = ops[:maxTimelineOps]
	}
	processes, last := map[int]bool{}, 0
	for _, o := range ops {
		processes[o.Process], last = true, max(last, f.index(o.Invoked)+1)
	}
	columns := slices.Sorted(maps.Keys(processes))
	fmt.Fprintf(w, "<div class=\"ops\" style=\"height:%dpx\">\n", (last+2)*rowHeight)
	for _, o := range ops {
		column, _ := slices.BinarySearch(columns, o.Process)
		from, to := f.index(o.Invoked), min(f.index(o.Returned), last)
		e := completion(o)
		value := string(f.appendValue(nil, e))
		fmt.Fprintf(w, `<a class="op %s" id="i%d" href="#i%[2]d" `+
			`style="left:%dpx;top:%dpx;height:%dpx" title="%s">%d %s %s</a>`+"\n",
			o.Outcome, from, column*columnWidth, from*rowHeight, (to-from+1)*rowHeight-2,
			tooltip(o, value), o.Process, e.f, shorten(value, maxLabel))
	}
	_, err := w.WriteString("</div></body></html>\n")
	return err
}

func tooltip(o *history.Op, value string) string {
	return fmt.Sprintf("Node: %s&#10;Time: %.3f s&#10;Duration: %.3f ms&#10;Error: %s %s&#10;Value: %s",
		shorten(o.Node, maxLabel), o.Invoked.Time.Seconds(), latency(o),
		cmp.Or(o.Code.String(), "none"), shorten(o.Text, maxTitle), shorten(value, maxTitle))
}
