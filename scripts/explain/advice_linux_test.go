package explain

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
)

// followAdvice is the argument with which a node applies the advice for its mistake, and changes
// nothing else.
const followAdvice = "--follow-advice"

// storedResult is the part of results.json that tells advice from evidence, and has the findings
// that the screen leaves out.
type storedResult struct {
	Verdict  string
	Findings []storedFinding
}

type storedFinding struct{ Name, Text, Advice string }

func (f storedFinding) String() string { return strings.TrimPrefix(f.Name+": "+f.Text, ": ") }

func (o *outcome) stored() (result storedResult) {
	data, err := os.ReadFile(filepath.Join(o.dir, "store", "latest", "results.json"))
	if err == nil {
		err = json.Unmarshal(data, &result)
	}
	if err != nil {
		o.failf("store: %v", err)
	}
	return result
}

func (o *outcome) firstFinding() storedFinding {
	if findings := o.stored().Findings; len(findings) > 0 {
		return findings[0]
	}
	return storedFinding{}
}

// checkAdvice checks that the first finding has the row's advice, and that the screen shows it.
func (o *outcome) checkAdvice(r row, shown string) {
	advice := flatten(o.firstFinding().Advice)
	if !compile(r.advice).MatchString(advice) {
		o.failf("advice: %q does not match %s", advice, r.advice)
	} else if !compile(r.advice).MatchString(shown) {
		o.failf("advice: the last screen does not show %q", advice)
	}
}

// checkMended checks the run in which the node follows the advice that it got in an earlier one.
func (o *outcome) checkMended(r row, earlier *outcome) {
	if mended := earlier.firstFinding(); r.mayRemain(mended) {
		o.failf("row: remains matches the finding that the advice is for: %s", mended)
	}
	if o.exitCode == 0 {
		return
	}
	result := o.stored()
	if result.Verdict != "invalid" || len(result.Findings) == 0 {
		o.failf("mended: the verdict is %q, and the exit code %d", result.Verdict, o.exitCode)
	}
	for _, f := range result.Findings {
		if !r.mayRemain(f) {
			o.failf("mended: the node has followed the advice, but the bench finds %s", f)
		}
	}
}

func (r row) mayRemain(f storedFinding) bool {
	return r.remains != "" && compile(r.remains).MatchString(f.String())
}
