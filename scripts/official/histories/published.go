package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
)

// published is a history with the verdict that its project expects.
type published struct {
	file        string // relative to the checkout
	model       string
	consistency string // Elle's consistency models, or "" for the default
	verdict     checker.Verdict
}

func verdict(valid bool) checker.Verdict {
	if valid {
		return checker.Valid
	}
	return checker.Invalid
}

// knossos lists data/MODEL/good and data/MODEL/bad.
func knossos(dir string) (all []published, err error) {
	files, err := fs.Glob(os.DirFS(dir), "data/*/*/*.edn")
	for _, file := range files {
		path := strings.Split(file, "/")
		all = append(all, published{file, path[1], "", verdict(path[2] == "good")})
	}
	return all, err
}

var (
	porcupineEtcd = regexp.MustCompile(`checkJepsen\(t, (\d+), (true|false)\)`)
	porcupineKV   = regexp.MustCompile(`checkKv\(t, "([^"]+)", (true|false), true\)`)
	elleCLITest   = regexp.MustCompile(
		`(?m)^run_test ([01]) "--model (\S+) .*?(histories/[^\s"]+)(?: --consistency-models ([^\s"]+))?`)
)

// porcupine lists the histories that Porcupine's tests check.
func porcupine(dir string) (all []published, err error) {
	text, err := os.ReadFile(filepath.Join(dir, "porcupine_test.go"))
	for _, m := range porcupineEtcd.FindAllStringSubmatch(string(text), -1) {
		file := fmt.Sprintf("test_data/jepsen/etcd_%03s.log", m[1])
		all = append(all, published{file, "cas-register", "", verdict(m[2] == "true")})
	}
	for _, m := range porcupineKV.FindAllStringSubmatch(string(text), -1) {
		file := "test_data/kv/" + m[1] + ".txt"
		all = append(all, published{file, "kv", "", verdict(m[2] == "true")})
	}
	return all, err
}

// elleCLI lists the histories that elle-cli's test script checks. The script repeats some with
// options for plots.
func elleCLI(dir string) (all []published, err error) {
	text, err := os.ReadFile(filepath.Join(dir, "test.sh"))
	for _, m := range elleCLITest.FindAllStringSubmatch(string(text), -1) {
		if h := (published{m[3], m[2], m[4], verdict(m[1] == "0")}); !slices.Contains(all, h) {
			all = append(all, h)
		}
	}
	return all, err
}
