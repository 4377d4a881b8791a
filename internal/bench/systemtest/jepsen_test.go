package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/bench/options/spec"
)

// Scripts find the files of a maelstrom test through any of Jepsen's three links.
func TestMaelstromStore(t *testing.T) {
	t.Parallel()
	o := maelstromOptions(t, "--node-count 1 --concurrency 2n --rate 50 --time-limit 1 --seed 7")
	r, text := mustRun(t, "none", o)
	read := func(link, name string) string { return readFile(t, r.Store, "../../"+link+"/"+name) }
	if log := read("current", "jepsen.log"); log != spec.MaelstromBanner+"\n"+text {
		t.Errorf("jepsen.log is not a copy of the output:\n%s", log)
	}
	results, ops := read("latest", "results.edn"), r.Figures.Operations.Total
	if !strings.Contains(text, results) || !strings.Contains(results, fmt.Sprintf(":count %d,", ops)) {
		t.Errorf("results.edn must be printed, and count %d operations:\n%s", ops, results)
	}
	for _, name := range []string{"history.edn", "history.txt"} {
		if n := strings.Count(read("lin-kv/latest", name), ":invoke"); n != ops {
			t.Errorf("%s has %d of %d operations", name, n, ops)
		}
	}
	if !strings.Contains(read("latest", "messages.svg"), "init_ok") {
		t.Error("messages.svg shows no init_ok")
	}
}
