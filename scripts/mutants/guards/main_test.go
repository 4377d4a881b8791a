package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/testkit/mutant"
	"maelraft/internal/testkit/short"
)

func TestListedSurvivorsExist(t *testing.T) {
	t.Chdir("../../..")
	all, err := findConditions(slices.Sorted(maps.Keys(judges)))
	if err != nil || len(all) > mutant.Max {
		t.Fatalf("%d conditions: %v", len(all), err)
	}
	listed, err := loadSurvivors(all)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := loadSurvivors(nil); err == nil && len(listed) > 0 {
		t.Error("survivors that do not exist are accepted")
	}
}

const sample = `package sample

type box[T any] struct{}

func (*box[T]) clamp(n int, err error) int {
	if err != nil || n < 0 {
		return 0
	}
	if n < 0 {
		return 0
	}
	if n < -9 {
		panic(n)
	}
	if n > 9 {
		n = 9
	}
	switch {
	case n == 5 && !(n == 6 || n == 7):
		return 4
	case n == 8:
		return 7
	}
	return n
}
`

const sampleTest = `package sample

import "testing"

func TestClamp(t *testing.T) {
	if b := new(box[int]); b.clamp(-1, nil) != 0 || b.clamp(3, nil) != 3 {
		t.Fail()
	}
}
`

const sampleList = `# A comment.
sample box.clamp: n < 0
sample box.clamp: n == 5
  implied: A reason,
  on two lines.

sample box.clamp: n == 8
  elsewhere: sample TestClamp
`

// enterSample changes to a module that has the sample.
func enterSample(t *testing.T) {
	selector, err := os.ReadFile("../../../internal/testkit/mutant/mutant.go")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for path, text := range map[string]string{
		"go.mod": "module maelraft\ngo 1.27\n", "internal/testkit/mutant/mutant.go": string(selector),
		"sample/sample.go": sample, "sample/sample_test.go": sampleTest,
		survivorsDir + "/sample.txt": sampleList,
	} {
		_ = os.MkdirAll(filepath.Dir(path), 0o755)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestVerdicts(t *testing.T) {
	short.Skip(t, "compiles a package")
	enterSample(t)
	o := options{
		judges: map[string][]string{"sample": {"sample"}}, skip: noTest,
		jobs: 1, repeat: 1,
	}
	verdicts, err := o.judgeAll(t.Context())
	var got []string
	for _, v := range verdicts {
		_, text, _ := strings.Cut(v.name, "sample box.clamp: ")
		got = append(got, fmt.Sprintf("%s is %t, survives %t: %.21s",
			text, v.forced, v.outcome == passed, v.problem))
	}
	want := []string{
		"n < 0 is false, survives true: ",
		"n < 0 #2 is false, survives true: add a test, or list i",
		"n < -9 is false, survives true: add a test, or list i",
		"n > 9 is true, survives false: ",
		"n == 5 is true, survives false: it no longer survives",
		"!(n == 6 || n == 7) is true, survives true: add a test, or list i",
		"n == 6 is false, survives true: add a test, or list i",
		"n == 7 is false, survives true: add a test, or list i",
		"n == 8 is false, survives true: sample TestClamp does",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%v\n%s", err, strings.Join(got, "\n"))
	}
	row := "| `sample` | 9 | 2 | 0 | 7 | 77.8 | 1 | 0 | 0 | 1 |\n"
	if got := table(verdicts); !strings.HasSuffix(got, row) {
		t.Errorf("the table is\n%s", got)
	}
	if o.execute(t.Context()) == nil {
		t.Error("the problems do not fail the command")
	}
	if o.only, o.run = "n == 7$", "^TestClamp$"; o.execute(t.Context()) != nil {
		t.Error("a survivor of some tests fails the command")
	}
}

func TestEndlessLoopIsNoFailure(t *testing.T) {
	short.Skip(t, "loops for a second")
	s := &suite{dir: t.TempDir()}
	loop := []byte("#!/bin/sh\nwhile :; do :; done\n")
	if err := os.WriteFile(s.path("..test"), loop, 0o755); err != nil {
		t.Fatal(err)
	}
	r, err := s.run(t.Context(), &test{pkg: "."}, mutant.Selected+"=1", time.Second, time.Hour)
	if err != nil || r.outcome != timedOut {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestChoose(t *testing.T) {
	enterSample(t)
	all, _ := findConditions([]string{"sample"})
	for only, want := range map[string]int{
		"": 9, "./sample/": 9, "sample/sample.go": 9, "n < 0": 2, "sample box.clamp: n < 0": 1,
		"typo": 0, "(": 0,
	} {
		chosen, err := options{only: only}.choose(all)
		if len(chosen) != want || (err == nil) != (want > 0) {
			t.Errorf("%q selects %d mutants, want %d; error: %v", only, len(chosen), want, err)
		}
	}
}

func TestMalformedLists(t *testing.T) {
	for text, want := range map[string]string{
		"a":                             "line 2: want an indented",
		"a\n\nb\n  cost: x":             "line 2: want an indented",
		"a\n  harmless: x":              "line 2: want an indented",
		"a\n  cost:":                    "line 2: want an indented",
		"a\n  elsewhere: some tests":    `line 2: want "elsewhere: PACKAGE`,
		"a\ncost: x":                    "line 2: a reason must be indented",
		"a\n  cost: x\n\n  b":           "line 4: a name must not be indented",
		"\ufeffa\r\n  cost: x\r\na\r\n": `line 3: "a" is listed twice`,
	} {
		err := parseSurvivors(text, map[string]reason{})
		if !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func FuzzSurvivors(f *testing.F) {
	f.Add(sampleList)
	f.Fuzz(func(t *testing.T, text string) {
		listed := map[string]reason{}
		_ = parseSurvivors(text, listed)
		for name, r := range listed {
			if !strings.Contains(text, name) || !slices.Contains(kinds, r.kind) {
				t.Errorf("%q has the reason %+v", name, r)
			}
		}
	})
}
