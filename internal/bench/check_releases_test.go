package bench

import (
	"bytes"
	"compress/gzip"
	"flag"
	"io"
	"maps"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"maelraft/internal/bench/options"
	"maelraft/internal/bench/series/exit"
)

var releasedPrograms = flag.String("releases", "", "compare check with these binaries, as in a,b")

// exitCodesByRank lists the exit codes of check, from the best one for a legal history.
var exitCodesByRank = []int{exit.Valid, exit.Unknown, exit.Invalid, exit.BadArguments}

// Each workload gets 200 legal histories, in the forms of docs/bench/reference/histories.md.
func TestNoLegalHistoryFaresWorseThanInARelease(t *testing.T) {
	if *releasedPrograms == "" {
		t.Skip("it needs the flag -releases")
	}
	forEachWorkload(t, func(c textChecker, workload string, draws *rand.Rand) {
		better := map[string]int{}
		for range 200 {
			h := drawHistory(draws, workload, false)
			text := drawForm(h)
			opts := optionsFor(h)
			opts.Workload = workload
			opts.Files = []string{writeFile(c.T, c.dir, "history", drawEncoding(h, text))}
			today := exit.BadArguments
			if r, err := Check(c.Context(), opts, io.Discard); err == nil {
				today = exit.Code(r.Verdict)
			}
			for program := range strings.SplitSeq(*releasedPrograms, ",") {
				released := exitCodeOf(c.T, program, opts)
				if slices.Index(exitCodesByRank, today) > slices.Index(exitCodesByRank, released) {
					c.Errorf("exit code %d, but %d from %s, for\n%s", today, released, program, text)
				} else if today != released {
					better[program]++
				}
			}
		}
		c.Log("histories with a better exit code:", better)
	})
}

func exitCodeOf(t *testing.T, program string, opts CheckOptions) int {
	cmd := exec.Command(program, "check", opts.Files[0], "--workload", opts.Workload)
	if opts.Conventions != "" {
		cmd.Args = append(cmd.Args, "--conventions", opts.Conventions)
	}
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode()
}

// drawForm writes a history in any form that its workload and its origin allow.
func drawForm(h *drawnHistory) string {
	s := spelling{
		isEDN: h.IntN(2) == 0, lacksTimes: h.IntN(2) == 0, lacksIndexes: h.IntN(2) == 0,
	}
	if h.IntN(3) == 0 { // a rare spelling that is refused would hide all else
		s.draws = h.Rand
	}
	switch {
	case h.origin == fromBench:
		return strings.Join(s.lines(h), "")
	case h.IntN(5) == 0:
		return strings.Join(spelling{isEDN: true, isText: true}.lines(h), "")
	case h.workload == options.LinKV && h.origin == fromJepsen:
		renameFunctions(h)
	case options.IsTransactional(h.workload) && h.IntN(2) == 0:
		h.origin = fromJepsen
		s.lacksInvocations = true
	}
	if h.IntN(3) == 0 {
		return "[" + strings.Join(s.lines(h), ",") + "]\n"
	}
	return strings.Join(s.lines(h), "")
}

// renameFunctions gives the functions of registers other names that people use.
func renameFunctions(h *drawnHistory) {
	aliases := map[string][]string{
		"read": {"get", "r"}, "write": {"put", "set", "w"},
		"cas": {"compare-and-set", "compare-and-swap"},
	}
	for _, f := range slices.Sorted(maps.Keys(aliases)) {
		alias := aliases[f][h.IntN(len(aliases[f]))]
		for i := range h.events {
			if h.events[i].f == f {
				h.events[i].f = alias
			}
		}
	}
}

// drawEncoding returns a text as it is, compressed, or in UTF-16.
func drawEncoding(h *drawnHistory, text string) string {
	switch h.IntN(6) {
	case 0:
		var compressed bytes.Buffer
		w := gzip.NewWriter(&compressed)
		_, _ = io.WriteString(w, text)
		_ = w.Close()
		return compressed.String()
	case 1:
		text, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	}
	return text
}
