// Package jepsenstore writes the files that Jepsen stores for a Maelstrom test, under the same
// names and in the same formats: the results map, the history, the plots and the diagrams.
package jepsenstore

import (
	"bufio"
	"errors"
	"fmt"
	"sync"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/store/safefile"
)

// Run is a finished test.
type Run struct {
	History *history.History
	// HistoryFile is the path of the same history, as history.Writer wrote it.
	HistoryFile string
	// MessagesFile is the path of the network's journal. The file may be missing.
	MessagesFile string
	// Net counts all messages of the test, from the first init on.
	Net network.Stats
	// LeastOK is the fraction of ok operations that --availability requires.
	LeastOK float64
	// Checked is the result of the workload's checker, and Verdict is that of the whole test.
	Checked checker.Result
	Verdict checker.Verdict
	// Not names the weakest consistency models that the anomalies rule out, and AlsoNot the others.
	Not, AlsoNot []string
}

// files has the function that writes each file. It may ignore the errors of its writer.
var files = map[string]func(*bufio.Writer, Run) error{
	"results.edn": func(w *bufio.Writer, r Run) error {
		_, err := w.WriteString(Results(r))
		return err
	},
	"history.edn": func(w *bufio.Writer, r Run) error { return writeHistory(w, r, format.appendEDN) },
	"history.txt": func(w *bufio.Writer, r Run) error { return writeHistory(w, r, format.appendText) },

	"messages.svg":          writeMessages,
	"timeline.html":         writeTimeline,
	"latency-raw.png":       writeRawLatencies,
	"latency-quantiles.png": writeLatencyQuantiles,
	"rate.png":              writeRates,
}

// bufferSize is how many bytes are read or written at a time.
const bufferSize = 64 << 10

// Write writes all files into dir. A file that fails does not keep the others from being written.
func Write(dir string, r Run) error {
	var wg sync.WaitGroup
	failures := make(chan error, len(files))
	for name, write := range files {
		wg.Go(func() {
			if err := writeFile(dir, name, r, write); err != nil {
				failures <- fmt.Errorf("%s: %w", name, err)
			}
		})
	}
	wg.Wait()
	close(failures)
	var all error
	for err := range failures {
		all = errors.Join(all, err)
	}
	return all
}

func writeFile(dir, name string, r Run, write func(*bufio.Writer, Run) error) error {
	file, err := safefile.Create(dir, name)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(file, bufferSize)
	return errors.Join(write(w, r), w.Flush(), file.Close())
}
