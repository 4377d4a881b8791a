package systemtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// evidenceRules only add evidence, so they have no advice to follow.
var evidenceRules = []string{"duringFlood", "lastGossip"}

// workloadRules returns the names of the functions in that list of package diagnosis.
func workloadRules(t *testing.T) (names []string) {
	path := filepath.Join("..", "diagnosis", "rules.go")
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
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

var ruleField = regexp.MustCompile(`\brule: +"(\w+)"`)

// followedRules returns the rules that the mistakes name. It reads the source, because each table
// is local to its test.
func followedRules(t *testing.T) (names []string) {
	files, _ := filepath.Glob("advice_*_test.go") // the pattern is well formed
	for _, file := range files {
		for _, match := range ruleField.FindAllStringSubmatch(readFile(t, ".", file), -1) {
			names = append(names, match[1])
		}
	}
	return names
}

func TestMistakesFollowEveryRule(t *testing.T) {
	t.Parallel()
	rules, followed := workloadRules(t), followedRules(t)
	for _, rule := range rules {
		if !slices.Contains(followed, rule) && !slices.Contains(evidenceRules, rule) {
			t.Errorf("no mistake follows the advice of %s", rule)
		}
	}
	for _, rule := range followed {
		if !slices.Contains(rules, rule) {
			t.Errorf("a mistake names %s, which workloadRules lacks", rule)
		}
	}
}
