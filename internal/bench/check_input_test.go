package bench

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
)

// serialEDN writes operations that run one after another. A step is "f; argument; type; result",
// and further fields of the completion may follow the result. With timed, events have a time.
func serialEDN(timed bool, steps ...string) (text string) {
	for i, step := range steps {
		p := strings.Split(step, "; ")
		fields := fmt.Sprintf(":process %d", i)
		if p[0] != "" {
			fields += " :f :" + p[0]
		}
		if timed {
			fields += fmt.Sprintf(" :time %d", i)
		}
		text += fmt.Sprintf("{%s :type :invoke :value %s}\n", fields, p[1])
		if len(p) > 2 {
			text += fmt.Sprintf("{%s :type :%s :value %s}\n", fields, p[2], p[3])
		}
	}
	return text
}

func saveHistory(t *testing.T, text string) string {
	t.Helper()
	return writeFile(t, t.TempDir(), "history", text)
}

func TestCheckAppliesConventionsOfOrigin(t *testing.T) {
	t.Parallel()
	const (
		valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown

		write, readNil           = "write; 3; ok; 3", "read; nil; ok; nil"
		keyedWrite, keyedReadNil = "write; [1 3]; ok; [1 3]", "read; [1 nil]; ok; [1 nil]"
		appendBoth               = "txn; [[:append :x 1] [:append 0 1]]; ok; [[:append :x 1] [:append 0 1]]"
		readBoth                 = "txn; [[:r :x nil] [:r 0 nil]]; ok; "
	)
	timed := func(steps ...string) string { return serialEDN(true, steps...) }
	checkForms(t, []formCase{
		{name: "empty register", text: timed(readNil, write), want: valid, says: "have no keys"},
		{name: "nil after a write", text: timed(write, readNil), want: invalid, says: "read null"},
		{
			name: "Knossos accepts any nil", text: timed(write, readNil), want: valid,
			opts: CheckOptions{MaelstromQuirks: true, Workload: "cas-register"},
		},
		{name: "cas from nil", text: timed("cas; [nil 1]; ok; [nil 1]"), want: valid},
		{name: "cas never succeeds", text: timed(write, "cas; [1 2]; fail; [1 2]"), want: valid},
		{name: "never completed", text: timed("write; 4", "read; nil; ok; 4"), want: valid},
		{name: "error as value", text: timed("write; 4; info; :lost", "read; nil; ok; 4"), want: valid},
		{name: "cut off", text: "[" + timed(write), want: unknown},
		{
			name: "no times", text: serialEDN(false, keyedReadNil, keyedWrite, keyedReadNil),
			want: invalid, says: "3.0000 s to    4.0000 s",
		},
		{
			name: "errors of another test", want: valid, says: "the fail on line 4",
			text: timed(keyedReadNil, "cas; [1 [1 2]]; fail; [1 [1 2]] :error :timeout"),
		},
		{
			name: "errors of Maelstrom", want: unknown, says: "no cas operation succeeded",
			text: timed(keyedWrite, "cas; [1 [1 2]]; fail; [1 [1 2]] :error [:abort nil]"),
		},
		{name: "no events", want: unknown, opts: CheckOptions{Conventions: "jepsen"}},
		{
			name: "only faults", text: "{:process :nemesis :type :info :f :start}", want: valid,
			says: "no client operation",
		},
		{
			name: "bare abort", want: valid, says: "the fail on line 4",
			text: timed(keyedReadNil, "cas; [1 [1 2]]; fail; [1 [1 2]] :error :abort"),
		},
		{
			name: "bare crash", want: valid, says: "the fail on line 4",
			text: timed(keyedReadNil, "cas; [1 [1 2]]; fail; [1 [1 2]] :error :crash"),
		},
		{
			name: "abort in the bench's first format", want: invalid, says: "no write operation",
			text: `{"time":1,"process":0,"type":"invoke","f":"write","key":0,"value":1}` + "\n" +
				`{"time":2,"process":0,"type":"fail","f":"write","key":0,"value":1,` +
				`"error":"abort","code":14}`,
		},
		{
			name: "nil and an error of Maelstrom", want: invalid, says: "line 2 reads nil",
			text: timed(keyedReadNil, "write; [1 3]; info; [1 3] :error :net-timeout"),
		},
		{
			name: "rules of Knossos", text: timed(write, readNil), want: invalid,
			says: "Checker: no anomalies found by Knossos's rules",
		},
		{name: "unclear origin", text: timed(keyedReadNil), want: invalid, says: "line 2 reads nil"},
		{
			name: "an error of Maelstrom and no times", want: valid, says: "have no time",
			text: serialEDN(false, keyedReadNil, "write; [1 3]; info; [1 3] :error :net-timeout"),
		},
		{
			name: "origin given", want: valid, opts: CheckOptions{Conventions: "jepsen"},
			text: timed(keyedReadNil, "write; [1 3]; info; [1 3] :error :net-timeout"),
		},
		{
			name: "a timeout of another test", want: valid, says: "the info on line 2",
			text: timed("write; [1 3]; info; [1 3] :error :timeout"),
		},
		{
			name: "an exception", want: invalid, says: "no write operation succeeded",
			text: timed(`write; [1 3]; info; [1 3] :error "indeterminate: broken pipe"`),
		},
		{
			name: "Maelstrom's conventions given", text: timed(readNil, write), want: invalid,
			opts: CheckOptions{Conventions: "maelstrom"},
		},
		{
			name: "named registers", want: valid, says: `"a" is key 0`,
			text: timed("write; [:a 3]; ok; [:a 3]", keyedReadNil),
		},
		{
			name: "named lists", text: timed(appendBoth, readBoth+"[[:r :x [1]] [:r 0 [1.0]]]"),
			want: valid, says: `"x" is key 1`,
		},
		{name: "torn read", text: timed(appendBoth, readBoth+"[[:r :x [1]] [:r 0 []]]"), want: invalid},
		{
			name: "Elle allows an earlier value", want: invalid, says: "valid as Elle judges",
			text: timed("; [[:w 1 2]]; ok; [[:w 1 2]]", "; [[:r 1 nil]]; ok; [[:r 1 9]]"),
		},
		{
			name: "index from 1, with gaps", want: valid,
			text: "{:index 1 :process 0 :type :invoke :f :write :value 1}" +
				"{:index 7 :process 0 :type :ok :f :write :value 1}",
		},
		{
			name: "completions are concurrent", want: valid,
			text: "{:process 0 :type :ok :value [[:append :x 1]]} {:process 1 :type :ok :value [[:r :x []]]}",
		},
		{
			name: "cycle of completions", want: invalid, says: "G1c",
			text: "{:process 0 :type :ok :value [[:append :x 1] [:r :y [1]]]}" +
				"{:process 1 :type :ok :value [[:append :y 1] [:r :x [1]]]}",
		},
		{
			name: "text lacks final reads", want: unknown, says: "check history.edn instead",
			text: "0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :read nil\n0 :ok :read 0\n",
			opts: CheckOptions{MaelstromQuirks: true},
		},
	})
}

// Reads alone could belong to a register, a set or a counter.
func TestCheckDoesNotGuessFromReads(t *testing.T) {
	t.Parallel()
	reads := serialEDN(false, "read; nil; ok; 2")
	checkForms(t, []formCase{
		{name: "no workload", text: reads, says: "--workload"},
		{name: "flag", text: reads, opts: CheckOptions{Workload: "register"}, want: checker.Invalid},
	})
}

// The test is not parallel, because it replaces os.Stdin.
func TestCheckReadsStandardInput(t *testing.T) {
	defer func(original *os.File) { os.Stdin = original }(os.Stdin)
	check := func(text string, files ...string) (CheckResult, error) {
		file, err := os.Open(saveHistory(t, text))
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = file.Close() }()
		os.Stdin = file
		return Check(t.Context(), CheckOptions{Files: files}, io.Discard)
	}
	stale := serialEDN(false, "write; 1; ok; 1", "read; nil; ok; 2")
	if r, err := check(stale, "-"); err != nil || r.Verdict != checker.Invalid {
		t.Error(r.Verdict, err)
	}
	if _, err := check(stale, "-", "-"); err == nil {
		t.Error("the standard input was read twice")
	}
	_, err := check(serialEDN(false, "lock; nil"), "-")
	got := fmt.Sprint(err)
	if !strings.HasPrefix(got, "-: ") || !strings.Contains(got, "no model") {
		t.Error(err)
	}
}

func TestOtherFilesOfARunPointToItsDirectory(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"results.edn": "{:valid? true}", "results.json": "{\n\"valid\": true\n}",
		"messages.jsonl": `{"src":"n1","dest":"n2","body":{}}`,
	} {
		file := writeFile(t, dir, name, text+"\n")
		_, _, err := check.Read(file)
		if err == nil || !strings.Contains(err.Error(), "not its history: check the directory "+dir) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
