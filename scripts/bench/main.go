// Command bench measures maelraft's speed and memory beside its peers, and prints a table with the
// targets. Run it with make bench. If it has measured all rows, it also rewrites the figures and
// the plot of results/bench.md, which describes the method.
//
// A missed target is a result. The command fails only if a measurement fails.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"time"
)

const pagePath = "results/bench.md"

var (
	bin      = flag.String("bin", "bin/maelraft", "the maelraft `program`")
	peerNode = flag.String("peer-node", "", "the `program` of another Maelstrom node for lin-kv")
	only     = flag.String("rows", "", "print only the rows whose names begin with these `prefixes`")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run() error {
	selected, err := selectRows(*only)
	if err != nil {
		return err
	}
	if *peerNode != "" {
		if _, err := exec.LookPath(*peerNode); err != nil {
			return fmt.Errorf("PEER_NODE: %w", err)
		}
	}
	results, err := measure(selected)
	fmt.Print(table(results))
	if err != nil {
		return fmt.Errorf("%s is unchanged, because a measurement failed:\n%w", pagePath, err)
	}
	if len(selected) < len(rows) {
		return nil
	}
	return publish(results)
}

// measure runs each measurement that the rows need once. It continues after a failure.
func measure(selected []row) (results []result, failures error) {
	type outcome struct {
		figures figures
		err     error
	}
	done := map[*measurement]outcome{}
	for _, r := range selected {
		o, ok := done[r.source]
		if !ok {
			start := time.Now()
			fmt.Fprintf(os.Stderr, "measuring %s\n", r.source.name)
			o.figures, o.err = r.source.run()
			fmt.Fprintf(os.Stderr, "  %.0f s\n", time.Since(start).Seconds())
			done[r.source] = o
		}
		result := newResult(r, o.figures[r.name], o.err)
		if result.err != nil && !errors.Is(result.err, errNoPeerNode) {
			failures = errors.Join(failures, fmt.Errorf("%s: %w", r.name, result.err))
		}
		results = append(results, result)
	}
	return results, failures
}

// publish rewrites the page and its plot.
func publish(results []result) error {
	old, err := os.ReadFile(pagePath)
	if err != nil {
		return err
	}
	page, err := withFigures(string(old), results)
	if err != nil {
		return err
	}
	if err := os.WriteFile(pagePath, []byte(page), 0o644); err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "wrote", pagePath)
	if _, err := output("gnuplot", "scripts/plots.gnuplot"); err != nil {
		return fmt.Errorf("the plot is out of date until make plots succeeds: %w", err)
	}
	return nil
}
