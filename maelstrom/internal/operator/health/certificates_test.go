package health

import (
	"strings"
	"testing"
)

func TestCertificateFiles(t *testing.T) {
	const expired = "would not start again: expired"
	files := func(reloadError, restartError string) network {
		return cluster("n1", "n2", "n3").with("n2", func(o *Observation) {
			o.ReloadError, o.RestartError = reloadError, restartError
		})
	}
	row := func(text string) string { return "n1 voter, n2 voter " + text + ", n3 voter, 3/3+1" }
	check(t, []surveyCase{
		{"a start would fail", files("expired", expired), "n1", false, row(expired + "; (keeps its old certificates)")},
		{"not read yet", files("", expired), "n1", false, row(expired)},
		{"a start would work", files("no host", ""), "n1", true, row("(keeps its old certificates: no host)")},
	})
	const want = "Unhealthy. Correct the certificate files before a restart of n2. " +
		"Voters available: 3 of 3. The cluster can lose 1."
	if got := files("", expired).survey("n1").Summary(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	unknown := "is not known to return from a restart: a peer is silent"
	got := files("", unknown).survey("n1").Summary()
	if !strings.HasPrefix(got, "Unhealthy. Run status again before a restart of n2.") {
		t.Errorf("got %q", got)
	}
}
