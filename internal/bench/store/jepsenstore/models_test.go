package jepsenstore

import (
	"fmt"
	"strings"
	"testing"
)

func TestRuledOutModels(t *testing.T) {
	t.Parallel()
	for anomalies, want := range map[string]string{
		"":                 "[] []",
		"G2-item-realtime": "[strong-serializable] []",
		"G2-item G-single-item-realtime": "[repeatable-read strong-snapshot-isolation] " +
			"[serializable strong-session-serializable strong-serializable]",
	} {
		if got := fmt.Sprint(RuledOutModels(strings.Fields(anomalies))); got != want {
			t.Errorf("%s rules out %s, want %s", anomalies, got, want)
		}
	}
}
