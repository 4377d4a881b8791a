package check

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/internal/base/suggest"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/workload"
)

// This file reads a history for Check, and chooses the workload and the rules that apply to it.

// Stdin is the file name that stands for the standard input.
const Stdin = "-"

// The values of --conventions.
const (
	Maelstrom = "maelstrom"
	Jepsen    = "jepsen"
)

// workloadByModel maps the model names of Knossos and elle-cli to workloads.
var workloadByModel = map[string]string{
	"register": options.LinKV, "cas-register": options.LinKV,
	"list-append": "txn-list-append", "rw-register": "txn-rw-register",
}

// workload returns the workload that the options name, or "".
func (o Options) workload() string { return cmp.Or(workloadByModel[o.Workload], o.Workload) }

// input is a history with what is needed to check it.
type input struct {
	history  *history.History
	workload workload.Workload
	test     recordedTest
	// mayStartWithValue is set if neither the bench nor Maelstrom is known to have written the
	// file, unless --initial-value is given.
	mayStartWithValue bool
}

// readInput reads a history. A flag wins over what the run records, and that wins over what the
// operations suggest.
func readInput(file string, opts Options) (in input, err error) {
	r, err := openHistory(file)
	if err != nil {
		return in, err
	}
	if file != Stdin {
		defer func() { _ = r.Close() }() // it was only read
	}
	hasHeader := r.Nodes != nil
	if !hasHeader {
		if in.test, err = findRecordedTest(file, r.Test); err != nil {
			return in, err
		}
		r.Test, r.Models = in.test.TestOptions, in.test.Models
		r.KeyField = opts.KeyField
		r.Foreign = opts.isForeign(r.Foreign && !in.test.Maelstrom)
	}
	r.Workload = cmp.Or(opts.workload(), in.test.Workload, r.Workload)
	if in.workload, err = opts.newWorkload(r.Header); err != nil {
		return in, explainReadError(err, file)
	}
	if r.Workload == "" {
		in.history, err = readWithoutWorkload(r)
	} else {
		in.history, err = r.Read(in.workload.Empty)
	}
	if err != nil {
		return in, explainReadError(err, file)
	}
	in.addRemarks(opts)
	isOwn := !hasHeader && !in.test.Maelstrom
	in.mayStartWithValue = isOwn && opts.InitialValue == ""
	return in, explainReadError(in.applyInitialValue(opts.InitialValue), file)
}

// Read returns the history in a file, and the workload that checks it.
func Read(file string) (*history.History, workload.Workload, error) {
	in, err := readInput(file, Options{})
	return in.history, in.workload, err
}

// addRemarks says where the options of the check come from.
func (in *input) addRemarks(opts Options) {
	h := in.history
	h.Remarks = append(in.test.remarks(opts, h.Workload), h.Remarks...)
	if options.IsTransactional(h.Workload) && len(h.Models) == 0 && opts.ConsistencyModels == "" {
		h.Remarks = append(h.Remarks, "transactions are checked against "+
			options.Default().ConsistencyModels+
			" because the file names no model; use --consistency-models to choose another")
	}
}

// isForeign reports whether Jepsen's conventions apply, given what the files suggest.
func (o Options) isForeign(recognized bool) bool {
	if o.Conventions == "" {
		return recognized
	}
	return o.Conventions == Jepsen
}

// newWorkload returns the workload that checks a history. Without a name it returns the default
// one, because an empty history fits any.
func (o Options) newWorkload(h history.Header) (workload.Workload, error) {
	test := options.Default()
	test.Nodes, test.Workload = h.Nodes, cmp.Or(h.Workload, test.Workload)
	if options.IsTransactional(test.Workload) && len(h.Models) > 0 {
		test.ConsistencyModels = strings.Join(h.Models, ",")
	}
	test.ConsistencyModels = cmp.Or(o.ConsistencyModels, test.ConsistencyModels)
	switch w, err := test.NewWorkload(); {
	case err != nil && o.ConsistencyModels == "":
		return nil, &history.FileError{
			Err: fmt.Errorf("the run records an unsupported value of %w", err),
		}
	case err != nil:
		return nil, &options.Error{Option: "check", Why: err.Error()}
	case w != nil:
		return w, nil
	}
	return nil, &history.FileError{Err: fmt.Errorf(
		"unknown workload %.50q%s: set --workload to one of %s",
		test.Workload, suggest.DidYouMean(test.Workload, options.Workloads),
		strings.Join(options.Workloads, ", "))}
}

// anyOperation is an operation of an unknown workload.
type anyOperation struct {
	f     string
	value json.RawMessage
}

func (o *anyOperation) Entry() history.Entry { return history.Entry{F: o.f, Value: &o.value} }

// maxListedFunctions limits the functions that an error lists.
const maxListedFunctions = 8

// readWithoutWorkload reads a history that has no operations. If it has any, the error asks for
// the workload, or says that none fits.
func readWithoutWorkload(r *history.Reader) (*history.History, error) {
	var functions []string
	r.Workload, r.KeyField = options.Default().Workload, "none"
	h, err := r.Read(func(f string) history.Operation {
		if len(functions) < maxListedFunctions && !slices.Contains(functions, f) {
			functions = append(functions, f)
		}
		return &anyOperation{f: f}
	})
	if len(functions) == 0 {
		return h, err
	}
	var quoted []string
	for _, f := range functions {
		quoted = append(quoted, fmt.Sprintf("%.40q", f))
	}
	fitting := workloadsWith(functions)
	switch {
	case len(fitting) == 0:
		err = fmt.Errorf("check has no model for this history: none has the functions %s",
			strings.Join(quoted, ", "))
	case err != nil:
		return nil, err
	default:
		err = fmt.Errorf("the operations do not identify a workload (their functions are %s); if "+
			"they belong to one of %s, set --workload; otherwise check has no model for them",
			strings.Join(quoted, ", "), strings.Join(fitting, ", "))
	}
	return nil, &history.FileError{Err: err}
}

// workloadsWith returns the names of the workloads that have all the functions.
func workloadsWith(functions []string) []string {
	return slices.DeleteFunc(slices.Clone(options.Workloads), func(name string) bool {
		w, err := Options{}.newWorkload(history.Header{Workload: name})
		return err != nil || slices.ContainsFunc(functions, func(f string) bool {
			return w.Empty(f) == nil
		})
	})
}

// openHistory opens a file or the standard input. The caller must close only a file.
func openHistory(file string) (*history.Reader, error) {
	if file != Stdin {
		r, err := history.Open(file)
		return r, explainReadError(err, file)
	}
	r, err := history.NewReader(os.Stdin)
	return r, explainReadError(err, file)
}

// otherRunFiles are the files of a stored run that are easily taken for its history.
var otherRunFiles = map[string]string{
	resultfile.Name: "results", jepsenResultsFile: "results", network.MessagesFile: "messages",
}

// explainReadError adds the file's name to an error. It says if the file is not a history.
func explainReadError(err error, file string) error {
	if e, ok := errors.AsType[*history.FileError](err); ok {
		e.File = cmp.Or(e.File, file)
		if content, isKnown := otherRunFiles[filepath.Base(file)]; isKnown {
			e.Err = fmt.Errorf("%w (this file has a run's %s, not its history: check the directory %s)",
				e.Err, content, filepath.Dir(file))
		}
	}
	return err
}

// conventions describes how a history of another tool is judged.
type conventions struct {
	tool   string // whose verdict the official one is
	remark string
}

// conventionsOf returns the zero value for a history of Maelstrom or the bench.
func conventionsOf(h *history.History) conventions {
	switch {
	case !h.Foreign:
		return conventions{}
	case h.Workload == options.LinKV:
		return conventions{tool: "Knossos", remark: "by Jepsen's conventions, a read of nil " +
			"found the register empty, and no operation has to succeed"}
	}
	return conventions{
		tool: "Elle", remark: "by Jepsen's conventions, no transaction has to succeed",
	}
}
