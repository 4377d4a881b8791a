package bench

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// saveJepsenRun writes files into the directory of a run, and returns a link to it.
func saveJepsenRun(t *testing.T, name string, files map[string]string) string {
	t.Helper()
	store := t.TempDir()
	dir := filepath.Join(store, name, "20200102T030405.678Z")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for file, text := range files {
		if text != "" {
			writeFile(t, dir, file, text)
		}
	}
	link := filepath.Join(store, "latest")
	if err := os.Symlink(dir, link); err != nil {
		t.Skip(err)
	}
	return link
}

func TestCheckUsesWhatJepsenRunRecords(t *testing.T) {
	t.Parallel()
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	log := func(args string) string {
		return "jepsen.core: Command line:\nlein run test --bin node " + args + "\n"
	}
	var (
		weak  = log("-w txn-rw-register --consistency-models read-committed")
		write = "txn; [[:w 1 1]]; ok; [[:w 1 1]]"
		stale = serialEDN(true, write, "txn; [[:r 1 nil]]; ok; [[:r 1 nil]]")
		lossy = serialEDN(true, write, "txn; [[:w 1 2]]; info; [[:w 1 2]] :error :net-timeout")
		adds  = serialEDN(true, "add; 1; info; 1 :error :net-timeout")
	)
	for _, c := range []struct {
		name, dir, file       string
		history, log, results string
		opts                  CheckOptions
		want                  checker.Verdict
		says                  string
	}{
		{name: "no model", history: stale, want: invalid, says: "names no model"},
		{
			name: "model", history: stale, log: weak, want: valid,
			says: "--consistency-models read-committed is taken from jepsen.log",
		},
		{name: "model beside a file", file: "history.edn", history: stale, log: weak, want: valid},
		{
			name: "model in the checked log", file: "jepsen.log", want: valid,
			log: weak + "jepsen.util: 0 :invoke :txn [[:w 1 1]]\n" +
				"jepsen.util: 0 :ok :txn [[:w 1 1]]\n",
			says: "read-committed is taken from the log",
		},
		{
			name: "flag wins", history: stale, log: weak, want: invalid,
			opts: CheckOptions{ConsistencyModels: "strict-serializable"},
			says: "overrides read-committed from jepsen.log",
		},
		{
			name: "workload in the log", dir: "echo", history: adds, log: log("-w g-counter"),
			want: invalid, says: "--workload g-counter is taken from jepsen.log",
		},
		{
			name: "workload in the path", dir: "g-counter", history: adds, want: invalid,
			says: "--workload g-counter is taken from the directory's path",
		},
		{
			name: "availability", history: lossy, want: invalid, says: "0.5000 of the operations",
			log: log("-w txn-rw-register --availability total"),
		},
		{
			name: "no availability for a file", file: "history.edn", history: lossy, want: valid,
			log: log("-w txn-rw-register --availability total"),
		},
		{
			name: "crash", history: stale, log: weak + "Node n0 crashed with exit status 1.\n",
			want: unknown, says: "n0 crashed",
		},
		{
			name: "no gnuplot", history: stale, log: weak, want: valid, says: ":perf says unknown",
			results: "{:perf {:valid? :unknown} :valid? :unknown}\n",
		},
		{
			name: "missing lines", history: stale, log: weak, want: unknown, says: "counts 3",
			results: "{:stats {:count 3} :valid? true}\n",
		},
		{
			name: "a success is in the missing lines", history: adds, log: log("-w g-counter"),
			want: unknown, says: "counts 3", results: "{:stats {:count 3} :valid? true}\n",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir := saveJepsenRun(t, c.dir, map[string]string{
				"history.edn": c.history, "jepsen.log": c.log, "results.edn": c.results,
			})
			r, out := mustCheck(t, c.opts, filepath.Join(dir, c.file))
			text := strings.Join(strings.Fields(out), " ")
			if r.Verdict != c.want || !strings.Contains(text, c.says) {
				t.Errorf("got %s; want %s and %q in\n%s", r.Verdict, c.want, c.says, out)
			}
		})
	}
}

func TestCheckReadsFormsOfStoredRuns(t *testing.T) {
	t.Parallel()
	const write = "write; 1; ok; 1 "
	for _, steps := range [][]string{
		{write + ":op' {:value' 1}"},
		{write + ":share -1/2"},
		{write + `:at #object[a.B 0x1f "c"]`},
		{write + ":body {:0 1}"},
		{write + ":data #:some.space{:a 1}"},
		{"txn; [[:append :a 1] [:r :a]]; ok; [[:append :a 1] [:r :a [1]]]"},
		{
			`send; [[:send "0" 1]]; ok; [[:send "0" [0 1]]]`, "assign; [0]; ok; [0]",
			`poll; [[:poll]]; ok; [[:poll {"0" [[0 1]]}]]`,
		},
	} {
		text := strings.ReplaceAll(serialEDN(true, steps...), ":process 2", ":process 1")
		checkForms(t, []formCase{{name: steps[0], text: text, want: checker.Valid}})
	}
}

func TestCheckTakesMissingPollsFromText(t *testing.T) {
	t.Parallel()
	dir := saveJepsenRun(t, "kafka", map[string]string{
		"history.edn": serialEDN(true,
			`send; [[:send "0" 1]]; ok; [[:send "0" [0 1]]]`, "poll; [[:poll]]; ok; [[:poll]]"),
		"history.txt": `0 :invoke :send [[:send "0" 1]]
			0 :ok :send [[:send "0" [0 1]]]
			0 :invoke :assign ["0"]
			0 :ok :assign ["0"]
			0 :invoke :poll [[:poll]]
			0 :ok :poll [[:poll {"0" [[0 1]]}]]`,
	})
	r, err := Check(t.Context(), CheckOptions{Files: []string{dir}}, io.Discard)
	if err != nil || r.Verdict != checker.Valid ||
		filepath.Base(r.Histories[0].File) != "history.txt" {
		t.Errorf("the directory: %+v, %v", r, err)
	}
	file := filepath.Join(dir, "history.edn")
	_, err = Check(t.Context(), CheckOptions{Files: []string{file}}, io.Discard)
	if !errors.Is(err, history.ErrPollWithoutResult) {
		t.Errorf("the file: %v", err)
	}
}

func TestCheckErrorsSpeakOfTheFile(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, want string }{
		{
			serialEDN(true, "add; 1; ok; 1"),
			`do not identify a workload (their functions are "add")`,
		},
		{serialEDN(true, "broadcast; {:a nil}"), "expected a whole number, got a map, in {a nil}"},
		{serialEDN(true, "assign; [[0 1]]"), "got a vector, in [[0 1]]"},
		{
			`{"process":0,"type":"invoke","f":"broadcast","value":{"a":null}}`,
			`an object, in {"a":null}`,
		},
	} {
		checkForms(t, []formCase{{name: c.text, text: c.text, says: c.want}})
	}
}

func TestCheckRejectsImpossibleReadOfNamedKey(t *testing.T) {
	t.Parallel()
	text := serialEDN(true,
		"txn; [[:w :a 10]]; ok; [[:w :a 10]]", "txn; [[:r :a nil]]; ok; [[:r :a 99]]")
	checkForms(t, []formCase{
		{name: "strict", text: text, want: checker.Invalid},
		{name: "quirks", text: text, opts: CheckOptions{MaelstromQuirks: true}, want: checker.Valid},
	})
}
