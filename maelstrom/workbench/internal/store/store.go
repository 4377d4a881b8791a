package workbench

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/resultfile"
	"maelraft/maelstrom/workbench/report"
)

// Names inside the store.
const (
	resultsFile = resultfile.Name
	historyFile = "history.jsonl"
	faultsFile  = "faults.txt"
	logsDir     = "node-logs"
	dataDir     = "node-data"
	latestLink  = "latest"
)

// storeTime is the format of the time that names the directory of a test.
const storeTime = "20060102T150405.000"

// openStore makes the directory of the test.
func (p *plan) openStore() (err error) {
	p.unstored = &storeErrors{}
	if p.opts.behavior.jepsenStore {
		return p.openJepsenStore()
	}
	p.dir, err = newStore(p.opts.Store, p.opts.Workload, storeTime, p.unstored)
	return err
}

// linking orders the tests of a campaign, so that store/latest ends at the newest one.
var linking sync.Mutex

// newStore makes the directory of one test, store/<workload>/<time>, and
// points store/latest to it. layout is the format of the time.
func newStore(root, workload, layout string, unstored *storeErrors) (string, error) {
	linking.Lock()
	defer linking.Unlock()
	parent := filepath.Join(root, workload)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return "", err
	}
	stamp := time.Now().Format(layout)
	name := stamp
	for i := 2; ; i++ {
		err := os.Mkdir(filepath.Join(parent, name), 0o755)
		if err == nil {
			break
		}
		if !errors.Is(err, fs.ErrExist) {
			return "", err
		}
		name = fmt.Sprintf("%s-%d", stamp, i) // two tests in one millisecond
	}
	link(root, latestLink, filepath.Join(workload, name), unstored)
	return filepath.Join(parent, name), nil
}

// linkFailure points store/latest to the test that the answer of a failed series is about. Later
// tests of the series may have passed.
func linkFailure(root string, a report.Answer) {
	if a.Verdict == checker.Valid || filepath.Base(a.Report) != report.PageFile {
		return
	}
	run, err := filepath.Rel(root, filepath.Dir(a.Report))
	if err != nil || !filepath.IsLocal(run) {
		return
	}
	var unstored storeErrors
	link(root, latestLink, run, &unstored)
	unstored.warn(report.NewPrinter(os.Stderr, false))
}

// link points the link root/name to a run. A file system without symbolic links must not fail a
// test, so an error is only recorded.
func link(root, name, run string, unstored *storeErrors) {
	path := filepath.Join(root, name)
	if err := replaceLink(path, run); err != nil {
		err = fmt.Errorf("%w. This run is %s", err, filepath.Join(root, run))
		unstored.add("the link "+path, err)
	}
}

// replaceLink replaces a symbolic link atomically.
func replaceLink(path, target string) error {
	if info, err := os.Lstat(path); err == nil && info.IsDir() {
		return errors.New("a directory has its name; move or delete that")
	}
	temp := filepath.Join(filepath.Dir(path), ".link-"+rand.Text())
	if err := os.Symlink(target, temp); err != nil {
		return errors.Unwrap(err) // without the temporary name
	}
	if err := os.Rename(temp, path); err != nil {
		return errors.Join(errors.Unwrap(err), os.Remove(temp))
	}
	return nil
}

// historyWriter writes a history while the test runs.
type historyWriter struct {
	*history.Writer
	buffer *bufio.Writer
	file   *os.File
}

func createHistory(dir string, h history.Header) (*historyWriter, error) {
	f, err := os.Create(filepath.Join(dir, historyFile))
	if err != nil {
		return nil, err
	}
	h.Sealed = true
	buffer := bufio.NewWriterSize(f, 64<<10)
	return &historyWriter{history.NewWriter(buffer, h), buffer, f}, nil
}

// close seals the history. No event may be written afterward.
func (w *historyWriter) close() error {
	w.Seal()
	return cmp.Or(w.Err(), w.buffer.Flush(), w.file.Close())
}

// storeResult writes the last two files of a run, and sets the StoreErrors of its result.
func storeResult(r *Result, story report.Story, unstored *storeErrors) {
	written := func(file string, err error) {
		if err != nil {
			// A part of the file is of no use, and would keep check from reading the history.
			_ = os.Remove(filepath.Join(r.Store, file)) // it may not have been created
		}
		unstored.add(file, err)
		r.StoreErrors = unstored.list()
	}
	r.Lesson = story.Lesson
	written(report.PageFile, report.WritePage(r.Store, story))
	written(resultsFile, writeResults(r.Store, *r))
}

// writeResults writes results.json.
func writeResults(dir string, r Result) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, resultsFile), append(text, '\n'), 0o644)
}

// writeMissed writes the targets of a challenge that were missed, one per line.
func writeMissed(dir string, missed []string) error {
	text := strings.Join(missed, "\n") + "\n"
	return os.WriteFile(filepath.Join(dir, resultfile.MissedFile), []byte(text), 0o644)
}
