package browse

import (
	"cmp"
	"io/fs"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

// maxDepth is how many directories deep runs are looked for. A store has them at depth 2, and a
// directory of several stores a little deeper.
const maxDepth = 5

var (
	// runFiles mark a directory as a run even if it has been renamed.
	runFiles = []string{resultsJSON, resultsEDN, "history.jsonl", "history.edn", "jepsen.log"}
	// reportFiles get a link in the list of runs.
	reportFiles = []string{"report.html", "timeline.html", "messages.svg", resultsEDN}
	// stamp matches the name of a run's directory. Jepsen adds the time zone.
	stamp = regexp.MustCompile(`^(\d{8}T\d{6}\.\d{3})(Z|[+-]\d{4})?`)
)

// run is a stored test.
type run struct {
	Path    string
	Started time.Time
	Reports []entry
	result
}

// Name returns the name of the workload, which is also that of the run's parent directory.
func (r run) Name() string {
	return cmp.Or(r.Workload, path.Base(path.Dir(r.Path)))
}

// asRun returns the run in a directory, without its result, and whether there is one.
func asRun(store fs.FS, dir string, children []fs.DirEntry) (run, bool) {
	has := func(name string) bool {
		return slices.ContainsFunc(children, func(c fs.DirEntry) bool { return c.Name() == name })
	}
	started, isStamped := parseStamp(path.Base(dir))
	if !isStamped {
		info, err := fs.Stat(store, dir)
		if err != nil || !slices.ContainsFunc(runFiles, has) {
			return run{}, false
		}
		started = info.ModTime()
	}
	r := run{Path: dir, Started: started.Local()}
	for _, name := range reportFiles {
		if has(name) {
			r.Reports = append(r.Reports, entry{Name: name, Path: path.Join(dir, name)})
		}
	}
	return r, true
}

func parseStamp(name string) (time.Time, bool) {
	match := stamp.FindStringSubmatch(name)
	if match == nil {
		return time.Time{}, false
	}
	layout := "20060102T150405.000"
	if match[2] != "" {
		layout += "Z0700"
	}
	at, err := time.ParseInLocation(layout, match[0], time.Local)
	return at, err == nil
}

// findRuns returns the runs in and below a directory. It does not follow symbolic links, which
// would list the latest run twice.
func findRuns(store fs.FS, dir string, depth int) (runs []run) {
	children, _ := fs.ReadDir(store, dir) // an unreadable run is still listed, and its result says why
	r, isRun := asRun(store, dir, children)
	if depth == maxDepth || (isRun && depth > 0) {
		children = nil
	}
	for _, child := range children {
		if child.IsDir() && !isHidden(child.Name()) {
			runs = append(runs, findRuns(store, path.Join(dir, child.Name()), depth+1)...)
		}
	}
	// The store itself counts only if it has no other runs: a stray file must not hide those.
	if isRun && len(runs) == 0 {
		return []run{r}
	}
	return runs
}

// count is the number of runs with one verdict.
type count struct {
	Verdict string
	Runs    int
}

// runsPage is the data of the template "runs".
type runsPage struct {
	Store     string
	IsMissing bool
	Total     int
	Counts    []count
	Verdict   string // of the runs that are shown, or "" for all
	Runs      []run
}

func (s *Server) serveRuns(w http.ResponseWriter, r *http.Request, store fs.FS) error {
	if _, err := fs.ReadDir(store, "."); err != nil {
		return err
	}
	runs := findRuns(store, ".", 0)
	s.results.fill(store, runs)
	slices.SortFunc(runs, func(a, b run) int {
		return cmp.Or(b.Started.Compare(a.Started), strings.Compare(b.Path, a.Path))
	})
	page := runsPage{Store: s.store, Total: len(runs), Verdict: r.URL.Query().Get("verdict")}
	counts := map[string]int{}
	for _, run := range runs {
		counts[run.Verdict]++
		if page.Verdict == "" || page.Verdict == run.Verdict {
			page.Runs = append(page.Runs, run)
		}
	}
	for _, verdict := range []string{valid, invalid, unknown, unfinished, damaged} {
		if counts[verdict] > 0 {
			page.Counts = append(page.Counts, count{verdict, counts[verdict]})
		}
	}
	render(w, "runs", page)
	return nil
}
