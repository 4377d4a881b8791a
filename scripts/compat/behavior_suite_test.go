package compat_test

import (
	"errors"
	"fmt"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// suite is the black-box tests of one package of a release: the files of its package NAME_test.
type suite struct {
	source string // the directory of the release's package
	work   string // an empty directory, so that no test passes by reading the release's source

	exceptedFiles, exceptedTests []string
}

// except adds an exception, by the name of its file or test.
func (s *suite) except(name string) {
	if strings.HasSuffix(name, "_test.go") {
		s.exceptedFiles = append(s.exceptedFiles, name)
	} else {
		s.exceptedTests = append(s.exceptedTests, name)
	}
}

// check runs the suite against today's code, and returns how many top-level tests passed. Every
// exception must fail, and nothing else may.
func (s *suite) check() (passed int, err error) {
	pkg, err := build.ImportDir(s.source, 0)
	if err != nil {
		return 0, err
	}
	files := slices.DeleteFunc(slices.Clone(pkg.XTestGoFiles), func(file string) bool {
		return slices.Contains(s.exceptedFiles, file)
	})
	needless := s.needlessFiles(pkg.XTestGoFiles, files)
	if len(files) == 0 {
		return 0, needlessError(append(needless, s.exceptedTests...))
	}
	if err := s.compile(files); err != nil {
		return 0, err
	}
	passed, err = s.run("-test.skip", exactPattern(s.exceptedTests...))
	return passed, errors.Join(err, needlessError(append(needless, s.needlessTests()...)))
}

// needlessFiles returns the excepted files that are absent, or compile with the kept ones.
func (s *suite) needlessFiles(all, kept []string) (needless []string) {
	if len(s.exceptedFiles) > 1 && len(all) > 0 && s.compile(all) == nil {
		return slices.Clone(s.exceptedFiles) // alone, each may lack the helpers of another
	}
	for _, file := range s.exceptedFiles {
		if !slices.Contains(all, file) || s.compile(append([]string{file}, kept...)) == nil {
			needless = append(needless, file)
		}
	}
	return needless
}

// needlessTests returns the excepted tests that are absent or pass. Each has its own process,
// because it may panic, and several attempts, because its failure may depend on the scheduler.
func (s *suite) needlessTests() (needless []string) {
	for _, test := range s.exceptedTests {
		_, err := s.run("-test.run", exactPattern(test), "-test.count=20", "-test.failfast")
		if err == nil {
			needless = append(needless, test)
		}
	}
	return needless
}

func needlessError(names []string) error {
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("no longer needed in %s: %s", exceptionsFile, strings.Join(names, ", "))
}

func (s *suite) program() string { return filepath.Join(s.work, "suite.test") }

// compile builds some of the files. The go command resolves the imports of named files in the
// module of its working directory, which is today's. Compiling takes longer than running, so the
// tests are not optimized.
func (s *suite) compile(files []string) error {
	cmd := exec.Command("go", "test", "-c", "-o", s.program(), "-vet=off", "-tags=short",
		"-gcflags="+unoptimized, "-ldflags=-s -w")
	for _, file := range files {
		cmd.Args = append(cmd.Args, filepath.Join(s.source, file))
	}
	cmd.Env = append(os.Environ(), compilerGC)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("the tests do not compile: %w\n%s", err, out)
	}
	return nil
}

var progressLine = regexp.MustCompile(`(?m)^ *(=== |--- PASS: ).*\n`)

// run runs the compiled tests in their short forms, on one core.
func (s *suite) run(flags ...string) (passed int, err error) {
	cmd := exec.Command(s.program(), append(flags, "-test.v", "-test.short", "-test.timeout=3m")...)
	cmd.Dir, cmd.Env = s.work, append(os.Environ(), "GOMAXPROCS=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("the tests fail: %w\n%s", err, progressLine.ReplaceAll(out, nil))
	}
	return strings.Count(string(out), "\n--- PASS: "), err
}

// exactPattern returns the value of -test.run or -test.skip that matches only the given tests.
func exactPattern(tests ...string) string {
	var patterns []string
	for _, test := range tests {
		patterns = append(patterns, "^"+strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^")+"$")
	}
	return strings.Join(patterns, "|")
}
