package main

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"

	"maelraft/scripts/internal/stats"
)

// The titles of the tables, in order.
const (
	perSecond     = "Requests per second"
	medianLatency = "Latency, median in ms"
	worstLatency  = "Latency, 99th percentile in ms"
	serversTime   = "CPU time of the three servers per request, in µs"
	outages       = "After kill -9 of the leader"
)

var tables = []string{perSecond, medianLatency, worstLatency, serversTime, outages}

// figures collects the measurements of all rounds.
type figures struct {
	rows map[string][]string // row names by table, in order
	all  map[cell][]float64
}

type cell struct{ table, row, api string }

func (f *figures) add(table, row string, d api, x float64) {
	if !slices.Contains(f.rows[table], row) {
		f.rows[table] = append(f.rows[table], row)
	}
	at := cell{table, row, d.name}
	f.all[at] = append(f.all[at], x)
}

// print prints the tables of medians and their ratios.
func (f *figures) print() {
	fmt.Printf("Medians of %d rounds, %v for each load; %s, %d processors.\n", *rounds, *duration, runtime.Version(), runtime.NumCPU())
	for _, table := range tables {
		fmt.Printf("\n| %s | %s | maelraft / grpc | HTTP / gateway |\n|---%s|\n",
			table, strings.Join(names(), " | "), strings.Repeat("|---", len(apis)+2))
		for _, row := range f.rows[table] {
			fmt.Printf("| %s |", row)
			var m []float64
			for _, d := range apis {
				m = append(m, median(f.all[cell{table, row, d.name}]))
				fmt.Printf(" %s |", number(m[len(m)-1]))
			}
			fmt.Printf(" %.2f | %.2f |\n", m[0]/m[1], m[2]/m[3])
		}
	}
}

// comparison is a row of scripts/measure/bench: one load, through an interface of each system.
type comparison struct {
	load       load
	ours, peer string // names of apis
}

var published = map[string]comparison{
	"served-writes":         {manyWriters, "maelraft", "grpc"},
	"served-writes-post":    {manyWriters, "HTTP", "grpc"},
	"served-writes-gateway": {manyWriters, "HTTP", "gateway"},
	"served-reads":          {manyReaders, "maelraft", "grpc"},
}

// isPublished reports whether a row needs the figures of a load through an interface.
func isPublished(l load, d api) bool {
	for _, c := range published {
		if c.load.name == l.name && (c.ours == d.name || c.peer == d.name) {
			return true
		}
	}
	return false
}

// printJSON prints the rounds of each published row.
func (f *figures) printJSON() error {
	type pair struct{ Ours, Peer, OurCPU, PeerCPU float64 }
	rows := map[string][]pair{}
	for name, c := range published {
		for round := range *rounds {
			of := func(table, api string) float64 {
				return f.all[cell{table, c.load.name, api}][round]
			}
			rows[name] = append(rows[name], pair{
				Ours: of(perSecond, c.ours), Peer: of(perSecond, c.peer),
				OurCPU: of(serversTime, c.ours), PeerCPU: of(serversTime, c.peer),
			})
		}
	}
	return json.NewEncoder(os.Stdout).Encode(rows)
}

func names() (all []string) {
	for _, d := range apis {
		all = append(all, d.name)
	}
	return all
}

func number(x float64) string {
	if x < 20 {
		return fmt.Sprintf("%.2f", x)
	}
	return fmt.Sprintf("%.0f", x)
}

func median(all []float64) float64 {
	if len(all) == 0 {
		return 0
	}
	return stats.Median(all)
}
