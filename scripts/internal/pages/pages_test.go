package pages

import (
	"runtime"
	"testing"
)

func TestProcessor(t *testing.T) {
	for cpuInfo, want := range map[string]string{
		"model\t: 85\nmodel name\t: Intel(R) Xeon(R) CPU @ 2.00GHz\n": "Intel Xeon at 2.00GHz",
		"": runtime.GOARCH,
	} {
		if got := processor([]byte(cpuInfo)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestReplaceChangesOneSection(t *testing.T) {
	const page = "# Page\n\n## A\n\none\n\n### B\n\ntwo\n"
	for heading, want := range map[string]string{
		"## A":  "# Page\n\n## A\n\nnew\n\n### B\n\ntwo\n",
		"### B": "# Page\n\n## A\n\none\n\n### B\n\nnew\n",
	} {
		if got, err := Replace(page, heading, "new\n"); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", heading, got, err, want)
		}
	}
	if _, err := Replace(page, "## B", "new\n"); err == nil {
		t.Error("a missing heading was accepted")
	}
}
