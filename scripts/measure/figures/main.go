// Command figures prints one row of a Markdown table for each store directory of the official
// Maelstrom that it is given: the verdict, and the figures that the verdict ignores. With
// -header it prints the table header first.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/linkv"
	"maelraft/scripts/internal/stats"
)

// run holds the figures of one Maelstrom test.
type run struct {
	valid      string
	okFraction string
	serverMsgs float64

	invoked, ok   int
	unknown       int // timeouts and crashes: neither tells the client what has happened
	unavailable   int
	latencies     map[string][]time.Duration // of operations that succeeded, by :f
	longestWindow time.Duration              // without a successful write
}

var (
	okFraction = regexp.MustCompile(`:ok-fraction ([0-9.]+)`)
	serverSent = regexp.MustCompile(`:servers\s+\{:send-count (\d+)`)
	verdict    = regexp.MustCompile(`:valid\? ([\w:]+)\}\s*$`)
)

func main() {
	header := flag.Bool("header", false, "print the table header")
	name := flag.String("name", "", "the first column of every row; empty: the directory")
	flag.Parse()
	if *header {
		fmt.Println("| run | verdict | ok-fraction | unknown (timeouts and code 13) | code 11 | read p50 / p99 ms | write p50 / p99 ms | cas p50 / p99 ms |" +
			" longest window without an ok write, ms | server messages per invocation / per ok |")
		fmt.Println("|---|---|---|---|---|---|---|---|---|---|")
	}
	for _, dir := range flag.Args() {
		r, err := read(dir)
		if err != nil {
			fmt.Fprintln(os.Stderr, "figures:", err)
			os.Exit(1)
		}
		title := *name
		if title == "" {
			title = filepath.Base(dir)
		}
		r.print(os.Stdout, title)
	}
}

func read(dir string) (*run, error) {
	results, err := os.ReadFile(filepath.Join(dir, "results.edn"))
	if err != nil {
		return nil, err
	}
	r := &run{latencies: map[string][]time.Duration{}}
	r.valid, r.okFraction = first(verdict, results), first(okFraction, results)
	r.serverMsgs, _ = strconv.ParseFloat(first(serverSent, results), 64)
	in, err := history.Open(filepath.Join(dir, "history.edn"))
	if err != nil {
		return nil, err
	}
	defer in.Close()
	h, err := in.Read(linkv.New(1, 1, false).Empty)
	if err != nil {
		return nil, err
	}
	r.count(h.Ops)
	return r, nil
}

func first(re *regexp.Regexp, text []byte) string {
	if m := re.FindSubmatch(text); m != nil {
		return string(m[1])
	}
	return "?"
}

func (r *run) count(ops []*history.Op) {
	r.invoked = len(ops)
	var lastWrite, end time.Duration
	for _, op := range history.ByReturn(ops) {
		end = max(end, op.Invoked.Time, op.Returned.Time)
		switch {
		case op.Outcome == history.OK:
			f := op.Entry().F
			r.ok++
			r.latencies[f] = append(r.latencies[f], op.Returned.Time-op.Invoked.Time)
			if f == "write" {
				r.longestWindow = max(r.longestWindow, op.Returned.Time-lastWrite)
				lastWrite = op.Returned.Time
			}
		case op.Code == history.Timeout || op.Code == history.CodeOf("crash"):
			r.unknown++
		case op.Code == history.CodeOf("temporarily-unavailable"):
			r.unavailable++
		}
	}
	r.longestWindow = max(r.longestWindow, end-lastWrite)
}

func (r *run) print(to io.Writer, title string) {
	fmt.Fprintf(to, "| %s | %s | %s | %d | %d | %s | %s | %s | %d | %.1f / %.1f |\n",
		title, r.valid, r.okFraction, r.unknown, r.unavailable,
		r.quantiles("read"), r.quantiles("write"), r.quantiles("cas"), r.longestWindow.Milliseconds(),
		r.serverMsgs/float64(max(r.invoked, 1)), r.serverMsgs/float64(max(r.ok, 1)))
}

// quantiles returns the median and the 99th percentile in milliseconds, by nearest rank as the
// test bench does.
func (r *run) quantiles(f string) string {
	l := r.latencies[f]
	if len(l) == 0 {
		return "-"
	}
	ms := func(q float64) float64 { return float64(stats.Quantile(l, q).Microseconds()) / 1000 }
	return fmt.Sprintf("%.1f / %.1f", ms(0.5), ms(0.99))
}
