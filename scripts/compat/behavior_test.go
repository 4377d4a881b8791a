package compat_test

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/scripts/compat"
)

var behavior = flag.Bool("behavior", false, "run the releases' own tests against today's code")

var testedPackages = []string{"raft", "raft/driver", "raft/session", "kv"}

func TestBehaviorOfReleases(t *testing.T) {
	if !*behavior {
		t.Skip("make compat runs this test")
	}
	releases, err := compat.Releases()
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range releases {
		t.Run(release.String(), func(t *testing.T) { testBehavior(t, release) })
	}
}

func testBehavior(t *testing.T, release compat.Release) {
	exceptions, source := readExceptions(t, release), unpackRelease(t, release)
	total := 0
	var counts []string
	for _, pkg := range testedPackages {
		s := suite{source: filepath.Join(source, pkg), work: t.TempDir()}
		for _, e := range exceptions {
			if e.pkg == pkg {
				s.except(e.name)
			}
		}
		passed, err := s.check()
		if err != nil {
			t.Errorf("%s of %s: %v", pkg, release.Commit, err)
		}
		total += passed
		counts = append(counts, fmt.Sprint(pkg, " ", passed))
	}
	if total == 0 {
		t.Error("no test of this release passed")
	}
	t.Logf("%d tests passed (%s); exceptions: %d",
		total, strings.Join(counts, ", "), len(exceptions))
}

func TestBehaviorOfUsersPrograms(t *testing.T) {
	if !*behavior {
		t.Skip("make compat runs this test")
	}
	s := suite{source: filepath.Join("testdata", "programs"), work: t.TempDir()}
	passed, err := s.check()
	if err != nil || passed == 0 {
		t.Fatalf("%d tests passed: %v", passed, err)
	}
	t.Logf("%d tests passed", passed)
}

func readExceptions(t *testing.T, release compat.Release) []exception {
	path := filepath.Join(release.Dir(), exceptionsFile)
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	exceptions, err := parseExceptions(string(text))
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return exceptions
}

func TestBehaviorCheckReportsFailuresAndNeedlessExceptions(t *testing.T) {
	if !*behavior {
		t.Skip("make compat runs this test")
	}
	s := suite{source: filepath.Join("testdata", "suite"), work: t.TempDir()}
	for _, name := range []string{
		"broken_test.go", "TestPanics", "TestCases/a+b",
		"empty_test.go", "absent_test.go", "TestPasses", "TestAbsent",
	} {
		s.except(name)
	}
	passed, err := s.check()
	if passed != 1 {
		t.Errorf("%d tests passed, want only TestCases", passed)
	}
	for _, want := range []string{
		"--- FAIL: TestPassesNoLonger",
		"exceptions.txt: empty_test.go, absent_test.go, TestPasses, TestAbsent\n",
	} {
		if !strings.Contains(fmt.Sprintln(err), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
	s.exceptedFiles = nil
	if _, err := s.check(); !strings.Contains(fmt.Sprint(err), "undefined: removed") {
		t.Errorf("got %v, want the compiler's error", err)
	}
}
