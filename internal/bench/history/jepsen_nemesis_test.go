package history

import (
	"encoding/json"
	"testing"
)

// Other Jepsen tests have a nemesis with the same functions, whose start may begin a fault.
func TestOnlyMaelstromsProcessFaultsAreTranslated(t *testing.T) {
	for value, want := range map[string]string{
		`{"n1":"killed","n2":"not-running"}`: "start-kill",
		`{"n1":""}`:                          "kill",
		`{"n1":null}`:                        "kill",
		`"all"`:                              "kill",
	} {
		h := &History{Notes: []Note{{F: "kill", Value: json.RawMessage(value)}}}
		h.translateProcessFaults()
		if got := h.Notes[0].F; got != want || len(h.Kills("n2")) > 0 {
			t.Errorf("%s becomes %s %s", value, got, h.Notes[0].Value)
		}
	}
}
