package workbench

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/network"
)

// This file holds what Check needs for histories that come from other tools or through a pipe.

// stdinPath is the file name that stands for the standard input.
const stdinPath = "-"

// The values of --conventions.
const (
	maelstromConventions = "maelstrom"
	jepsenConventions    = "jepsen"
)

// workloadByModel maps the model names of Knossos and elle-cli to workloads.
var workloadByModel = map[string]string{
	"register": linKV, "cas-register": linKV,
	"list-append": "txn-list-append", "rw-register": "txn-rw-register",
}

// workload returns the workload that the options name, or "".
func (o CheckOptions) workload() string { return cmp.Or(workloadByModel[o.Workload], o.Workload) }

func (o CheckOptions) validate() error {
	if !slices.Contains([]string{"", maelstromConventions, jepsenConventions}, o.Conventions) {
		return fmt.Errorf("--conventions must be %s or %s, got %q",
			maelstromConventions, jepsenConventions, o.Conventions)
	}
	if i := slices.Index(o.Files, stdinPath); i >= 0 && slices.Contains(o.Files[i+1:], stdinPath) {
		return errors.New("the standard input (-) can be read only once")
	}
	return nil
}

// openHistory opens a file or the standard input. The caller must close only a file.
func openHistory(file string) (*history.Reader, error) {
	if file != stdinPath {
		r, err := history.Open(file)
		return r, explainReadError(err, file, false)
	}
	r, err := history.NewReader(os.Stdin)
	return r, explainReadError(err, file, false)
}

// otherRunFiles are the files of a stored run that are easily taken for its history.
var otherRunFiles = map[string]string{
	resultsFile: "results", "results.edn": "results", network.MessagesFile: "messages",
}

// explainReadError adds the file's name to an error. It says if the file is not a history, or if
// the workload was only a guess.
func explainReadError(err error, file string, guessed bool) error {
	if e := (*FileError)(nil); errors.As(err, &e) {
		e.File = cmp.Or(e.File, file)
		if content, isKnown := otherRunFiles[filepath.Base(file)]; isKnown {
			e.Err = fmt.Errorf("%w (this file has a run's %s, not its history: check the directory %s)",
				e.Err, content, filepath.Dir(file))
		} else if guessed {
			e.Err = fmt.Errorf("%w (the operations do not identify a workload; if they belong to "+
				"one, set --workload)", e.Err)
		}
	}
	return err
}

// conventions describes how a history of another tool is judged.
type conventions struct {
	tool     string // whose verdict the official one is
	official bool   // the official verdict counts
	remark   string
}

// conventionsOf returns the zero value for a history of Maelstrom or the bench.
func conventionsOf(h *history.History) conventions {
	switch {
	case !h.Foreign:
		return conventions{}
	case h.Workload == linKV:
		// The strict verdict counts, because Knossos accepts a read of nil at any time.
		return conventions{tool: "Knossos", remark: "by Jepsen's conventions, a read of nil " +
			"found the register empty, and no operation has to succeed"}
	}
	return conventions{tool: "Elle", official: true, remark: "the official verdict counts, " +
		"which is Elle's, and no transaction has to succeed"}
}
