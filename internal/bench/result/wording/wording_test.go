package wording

import (
	"strings"
	"testing"
)

func TestRuleOfMalformedReply(t *testing.T) {
	const rule = `"value" is an integer. It has at most 64 bits`
	for _, text := range []string{
		MalformedReply("its read_ok has 1.5 as its value", rule, []byte(`{"value":1.5}`)),
		"a release wrote this. The protocol requires: " + rule + `. The reply was: {"value":1.5}`,
		"its end is cut. The protocol requires: " + rule,
	} {
		if got := RuleOf(text); got != rule {
			t.Errorf("%s: got %q", text, got)
		}
	}
}

func TestParseQuantileName(t *testing.T) {
	for _, want := range []float64{0, 0.95, 1} {
		name, q, ok := ParseQuantileName(QuantileName("stable-latencies", want))
		if name != "stable-latencies" || q != want || !ok {
			t.Errorf("%v: got %q, %v, %v", want, name, q, ok)
		}
	}
	if _, _, ok := ParseQuantileName("lost-count"); ok {
		t.Error("a count is taken for a quantile")
	}
}

func FuzzParsers(f *testing.F) {
	f.Add(MalformedReply("why", "rule", []byte("{}")))
	f.Add(QuantileName("stable-latencies", 0.5))
	f.Fuzz(func(t *testing.T, text string) {
		name, _, _ := ParseQuantileName(text)
		if rule := RuleOf(text); !strings.Contains(text, rule) || !strings.HasPrefix(text, name) {
			t.Errorf("%q has the rule %q and the name %q", text, rule, name)
		}
	})
}
