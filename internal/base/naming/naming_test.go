package naming

import (
	"fmt"
	"strings"
	"testing"
)

func TestValid(t *testing.T) {
	for name, want := range map[string]bool{
		"n1": true, "_A.b-9": true, strings.Repeat("x", MaxLength): true,
		"": false, ".x": false, "-x": false, "a/b": false, "a b": false, "ü": false,
		strings.Repeat("x", MaxLength+1): false,
	} {
		if Valid(name) != want {
			t.Errorf("%q: want %v", name, want)
		}
	}
}

func TestLabelsAreBounded(t *testing.T) {
	created := 0
	labels := Labels[string]{New: func(label string) string {
		created++
		return label
	}}
	for _, typ := range []string{strings.Repeat("x", MaxLabel+1), "\xff", "", `a"b`} {
		if label := labels.Get(typ, true); label != "other" {
			t.Errorf("%q has the label %q", typ, label)
		}
	}
	if labels.Get("unknown", false) != "other" || labels.Get("read", true) != "read" ||
		labels.Get("read", false) != "read" {
		t.Error("want a label only for a type that has been known once")
	}
	for i := range 100 {
		labels.Get(fmt.Sprint("t", i), true)
	}
	if created != MaxLabels {
		t.Errorf("%d labels, want %d", created, MaxLabels)
	}
}
