package explain

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	minMistakes = 25
	pythonRaft  = "../../maelstrom/workbench/testdata/raft/raft.py"
)

var workloads = []string{
	"broadcast", "echo", "g-counter", "g-set", "kafka", "lin-kv", "pn-counter",
	"txn-list-append", "txn-rw-register", "unique-ids",
}

func (r row) isCorrect() bool { return len(r.cause) == 0 }

// program returns the row's file and its arguments. The built-in node has no file.
func (r row) program() (file string, args []string) {
	if r.node == ownNode {
		return "", nil
	}
	if bug, ok := strings.CutPrefix(r.node, raftPrefix); ok {
		return pythonRaft, []string{"--bug", bug}
	}
	return filepath.Join("testdata", r.node+".py"), nil
}

func compile(pattern string) *regexp.Regexp { return regexp.MustCompile("(?i)" + pattern) }

func TestTableCoversWorkloads(t *testing.T) {
	mistakes := slices.DeleteFunc(slices.Clone(table), row.isCorrect)
	if len(mistakes) < minMistakes {
		t.Errorf("the table has %d mistakes, want at least %d", len(mistakes), minMistakes)
	}
	for _, workload := range workloads {
		runsIt := func(r row) bool { return strings.HasPrefix(r.options, "-w "+workload+" ") }
		if !slices.ContainsFunc(mistakes, runsIt) {
			t.Errorf("no row has a mistake in %s", workload)
		}
	}
}

func TestTableMatchesFiles(t *testing.T) {
	unused, _ := filepath.Glob("testdata/*_*.py") // the pattern is well formed
	for _, r := range table {
		file, _ := r.program()
		if _, err := os.Stat(file); file != "" && err != nil {
			t.Error(err)
		}
		unused = slices.DeleteFunc(unused, func(other string) bool { return other == file })
	}
	if len(unused) > 0 {
		t.Errorf("no row runs %v", unused)
	}
}

// rulesFile lists the rules whose advice the rows must follow.
const rulesFile = "../../maelstrom/workbench/internal/diagnosis/rules.go"

// evidenceRules only add evidence, so they have no advice to follow.
var evidenceRules = []string{"duringFlood", "lastGossip"}

// workloadRules returns the names of the functions in that list of rulesFile.
func workloadRules(t *testing.T) (names []string) {
	file, err := parser.ParseFile(token.NewFileSet(), rulesFile, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if spec, ok := node.(*ast.ValueSpec); ok && spec.Names[0].Name == "workloadRules" {
			for _, rule := range spec.Values[0].(*ast.CompositeLit).Elts {
				names = append(names, innermost(rule))
			}
		}
	}
	return names
}

// innermost returns the function that wrappers such as onAnomaly have as their first argument.
func innermost(rule ast.Expr) string {
	if call, ok := rule.(*ast.CallExpr); ok {
		return innermost(call.Args[0])
	}
	return types.ExprString(rule)
}

func TestTableFollowsEveryRule(t *testing.T) {
	rules := workloadRules(t)
	for _, rule := range rules {
		isFollowed := slices.ContainsFunc(table, func(r row) bool { return r.rule == rule })
		if !isFollowed && !slices.Contains(evidenceRules, rule) {
			t.Errorf("no row follows the advice of %s", rule)
		}
	}
	for _, r := range table {
		if r.rule != "" && !slices.Contains(rules, r.rule) {
			t.Errorf("%s: workloadRules has no %s", r.node, r.rule)
		}
	}
}

// An expression that matches the empty text would accept, or reject, every output.
func TestTableExpressions(t *testing.T) {
	for _, r := range table {
		patterns := slices.Concat(r.cause, r.followed)
		if r.rule != "" || r.advice != "" {
			patterns = append(patterns, r.advice)
		}
		if r.remains != "" {
			patterns = append(patterns, r.remains)
		}
		for _, pattern := range patterns {
			if compile(pattern).MatchString("") {
				t.Errorf("%s: %q matches any text", r.node, pattern)
			}
		}
	}
}
