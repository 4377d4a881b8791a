package docs

import (
	"regexp"
	"strings"
	"testing"
)

// An example shows the output of one run, and another run has other times, ports and names. So the
// comparison ignores:
//
//   - white space, and where a long line is broken;
//   - what the example leaves out with "...";
//   - the bench's lines about a new leader, because an election can fall between any two events;
//   - the parts of a line that the table variable lists, unless the line is exact.

// exact matches the lines whose numbers are results: replies, exit codes and verdicts of status.
var exact = regexp.MustCompile(`^([{\[]|\d+$|Healthy|Unhealthy)`)

// variable lists the parts of an example that may differ in a run, and what may stand in their
// place. The first row that matches counts.
var variable = []struct{ example, run string }{
	{`\b` + role + `  `, role},         // in a table: which node leads
	{`\b[0-9a-f]{8,}\b`, `[0-9a-f]+`},  // an ID, a checksum, a commit or a seed
	{`new leaders?\b`, `new leaders?`}, // after their number
	{quantity, quantity},
	{numbers, numbers},
}

const (
	role     = `(?:voter \(leader\)|voter|leader)`
	quantity = `\d+(?:\.\d+)?\s*(?:ms|s|bytes|KiB)\b`
	numbers  = `\d+(?:[.,]\s*\d+)*` // a time, a port, a count, the number in a name, or a list
)

// variablePart has a group for each row of variable.
var variablePart = func() *regexp.Regexp {
	var groups []string
	for _, v := range variable {
		groups = append(groups, "("+v.example+")")
	}
	return regexp.MustCompile(strings.Join(groups, "|"))
}()

var (
	lineBreak = regexp.MustCompile(`\\\r?\n`)
	newLeader = regexp.MustCompile(`(?m)^ +n\d+ is the new leader, in term \d+\r?\n`)
)

// comparedText removes the parts of a text that depend on its layout or on elections.
func comparedText(text string) string {
	return lineBreak.ReplaceAllString(newLeader.ReplaceAllString(text+"\n", ""), "\n")
}

// matches reports whether the output of a command is what an example shows.
func matches(example, output string) bool {
	var pattern strings.Builder
	for line := range strings.Lines(comparedText(example)) {
		line = strings.TrimSpace(line)
		for i, part := range strings.Split(line, "...") {
			if i > 0 {
				pattern.WriteString(`(?s:.*)`)
			}
			if exact.MatchString(line) {
				pattern.WriteString(literal(part))
			} else {
				pattern.WriteString(withVariables(part))
			}
		}
		pattern.WriteString(`\s*`)
	}
	whole := regexp.MustCompile(`\A\s*` + pattern.String() + `\z`)
	return whole.MatchString(comparedText(output))
}

// literal returns the pattern of a text in which only white space may differ.
func literal(text string) string {
	return regexp.MustCompile(`\s+`).ReplaceAllLiteralString(regexp.QuoteMeta(text), `\s*`)
}

func withVariables(text string) (pattern string) {
	done := 0
	for _, m := range variablePart.FindAllStringSubmatchIndex(text, -1) {
		kind := 0
		for m[2*kind+2] < 0 {
			kind++
		}
		pattern += literal(text[done:m[0]]) + `\s*(?:` + variable[kind].run + `)\s*`
		done = m[1]
	}
	return pattern + literal(text[done:])
}

func TestComparisonOfOutput(t *testing.T) {
	for _, c := range []struct {
		example, output string
		want            bool
	}{
		{"", "", true},
		{"", "an error\n", false},
		{"n1 on 127.0.0.1:4000 after 30 ms", "n2 on 127.9.8.1:4100\n  after 1.5 s\n", true},
		{"n1 is the leader.", "n1 is the follower.\n", false},
		{"n1  leader  2\nn2  voter   2", "n1  voter  3\nn2  leader  3\n", true},
		{"n1  voter  2", "n1  learner  2\n", false},
		{"n4@bf3746a100c9e6c9", "n4@1234567890123456\n", true},
		{"messages [1,2,4]", "messages [1,2,\n  5,6]\n", true},
		{"test --seed 1 \\\n  --rate 5", "test \\\n --seed 2 --rate 5\n", true},
		{"...\nResult: VALID\n...", "a\nb\nResult: VALID\n", true},
		{"...\nResult: VALID\n...", "a\nResult: INVALID\nb\n", false},
		{"Result: VALID", "Result: VALID\nmore\n", false},
		{`{"type":"read_ok","value":7}`, `{"type":"read_ok","value":8}`, false},
		{"0 s  loss\n3 s  cut", "0 s  loss\n  n0 is the new leader, in term 3\n3 s  cut", true},
		{"0 s  loss\n3 s  cut", "0 s  loss\n  n0 has crashed\n3 s  cut", false},
		{"Elected 1 new leader. Writes", "Elected 2 new leaders. Writes", true},
		{"254", "255\n", false},
		{"Healthy. Voters available: 3 of 3.", "Healthy. Voters available: 2 of 2.", false},
	} {
		if got := matches(c.example, c.output); got != c.want {
			t.Errorf("example %q, output %q: got %v", c.example, c.output, got)
		}
	}
}
