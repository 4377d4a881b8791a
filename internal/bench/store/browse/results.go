package browse

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"sync"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result/resultfile"
)

const (
	resultsJSON = resultfile.Name // of maelraft
	resultsEDN  = "results.edn"   // of Jepsen
	// maxResultBytes limits how much of a file of results is in memory at a time.
	maxResultBytes = resultfile.MaxMiB << 20
)

// The verdicts that the list shows.
const (
	valid      = string(checker.Valid)
	invalid    = string(checker.Invalid)
	unknown    = string(checker.Unknown)
	unfinished = "unfinished" // the run has no results
	damaged    = "damaged"    // its results cannot be read
)

var errNoVerdict = errors.New("it has no verdict")

// result is what the pages show of a run's results.
type result struct {
	Verdict  string
	Reasons  []string
	Workload string
	Lesson   string   // the title, if the run is a lesson
	Program  string   // what was tested, if the file says so
	Setup    []string // the options that tell runs apart
	// Of Total operations, OK are ok. Served also counts those that were rightly refused; it is 0
	// if the file does not say.
	OK, Served, Total int64
}

// formats lists the files of results, the more detailed one first.
var formats = []struct {
	file  string
	parse func(io.Reader) (result, error)
}{{resultsJSON, parseJSON}, {resultsEDN, parseEDN}}

// readResult returns the result in the first file of a run that can be read.
func readResult(store fs.FS, dir string) result {
	var failures []string
	for _, format := range formats {
		r, err := parseFile(store, path.Join(dir, format.file), format.parse)
		if err == nil {
			return r.withMissedTargets(store, dir)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			failures = append(failures, fmt.Sprintf("%s cannot be read: %v", format.file, err))
		}
	}
	if len(failures) > 0 {
		return result{Verdict: damaged, Reasons: failures}
	}
	why := "no results: the test is still running, or it ended without a verdict"
	return result{Verdict: unfinished, Reasons: []string{why}}
}

// withMissedTargets returns the result with the verdict of the run's challenge, if that has missed
// a target.
func (r result) withMissedTargets(store fs.FS, dir string) result {
	parse := func(file io.Reader) (result, error) {
		text, err := io.ReadAll(io.LimitReader(file, maxResultBytes))
		missed, verdict := resultfile.ParseMissed(text)
		return result{Verdict: string(verdict), Reasons: missed}, err
	}
	challenge, err := parseFile(store, path.Join(dir, resultfile.MissedFile), parse)
	if err == nil && r.Verdict == string(checker.Valid) {
		r.Verdict, r.Reasons = challenge.Verdict, challenge.Reasons
	}
	return r
}

func parseFile(store fs.FS, name string, parse func(io.Reader) (result, error)) (result, error) {
	file, err := openRegular(store, name)
	if err != nil {
		return result{}, err
	}
	defer func() { _ = file.Close() }() // it was only read
	r, err := parse(file)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("it is truncated")
	}
	return r, err
}

// parseJSON reads a results.json.
func parseJSON(file io.Reader) (result, error) {
	var text json.RawMessage
	if err := json.NewDecoder(io.LimitReader(file, maxResultBytes)).Decode(&text); err != nil {
		return result{}, err
	}
	stored, err := resultfile.Parse(text)
	if err != nil {
		return result{}, err
	}
	if !resultfile.IsVerdict(stored.Verdict) {
		return result{}, errNoVerdict
	}
	o, operations := stored.Options, stored.Figures.Operations
	r := result{
		Verdict: string(stored.Verdict), Reasons: stored.Reasons, Workload: o.Workload,
		Lesson: stored.Lesson, Program: describeProgram(o),
		OK: int64(operations.OK), Served: int64(operations.Served), Total: int64(operations.Total),
	}
	if stored.Challenge != "" {
		r.Setup = append(r.Setup, "challenge "+stored.Challenge)
	}
	if nodes := cmp.Or(len(o.Nodes), o.NodeCount); nodes > 0 {
		r.Setup = append(r.Setup, printable.Count(nodes, "node", "nodes"))
	}
	if o.Nemesis != "" && o.Nemesis != "none" {
		r.Setup = append(r.Setup, o.Nemesis)
	}
	if o.NemesisPlan != "" {
		r.Setup = append(r.Setup, "planned faults")
	}
	if o.Scenario != "" && stored.Lesson == "" {
		r.Setup = append(r.Setup, "scenario "+o.Scenario)
	}
	r.Setup = append(r.Setup, fmt.Sprint("seed ", stored.Seed))
	return r, nil
}

// describeProgram names the tested program with its arguments, or the tested cluster. Of a long
// path it keeps the last directory, which tells one main.py from another.
func describeProgram(o resultfile.Options) string {
	if len(o.Cluster) > 0 {
		return "cluster " + strings.Join(o.Cluster, " ")
	}
	words := append([]string{o.Bin}, o.NodeArgs...)
	for i, word := range words {
		if parts := strings.Split(word, "/"); path.IsAbs(word) && len(parts) > 3 {
			words[i] = "…/" + strings.Join(parts[len(parts)-2:], "/")
		}
	}
	return strings.Join(words, " ")
}

// resultCache keeps the results of the listed runs, because a campaign leaves thousands of runs and
// one results.edn can have many megabytes. It is safe for concurrent use.
type resultCache struct {
	mu        sync.Mutex
	byVersion map[string]result
}

// fill sets the result of each run, and forgets all other runs.
func (c *resultCache) fill(store fs.FS, runs []run) {
	c.mu.Lock()
	defer c.mu.Unlock()
	current := make(map[string]result, len(runs))
	for i, r := range runs {
		key := version(store, r.Path)
		known, ok := c.byVersion[key]
		if !ok || known.Verdict == damaged { // the cause may have been temporary
			known = readResult(store, r.Path)
		}
		current[key], runs[i].result = known, known
	}
	c.byVersion = current
}

// version returns a text that changes when a run's files of results change.
func version(store fs.FS, dir string) string {
	var key strings.Builder
	key.WriteString(dir)
	for _, file := range []string{resultsJSON, resultsEDN, resultfile.MissedFile} {
		if info, err := fs.Stat(store, path.Join(dir, file)); err == nil {
			fmt.Fprintf(&key, "/%s %d %d", file, info.Size(), info.ModTime().UnixNano())
		}
	}
	return key.String()
}
