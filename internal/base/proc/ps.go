package proc

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// psColumns are the columns that parsePS expects.
var psColumns = []string{"pid", "ppid", "pgid", "state", "rss", "time", "command"}

// readPS lists the processes of a system without /proc. It uses only those options of ps that
// macOS and Linux share, so that tests on Linux exercise it.
func readPS() ([]entry, error) {
	// The option e appends the environment to the command, and ww lifts the limit on its width.
	cmd := exec.Command("/bin/ps", "axeww")
	for _, column := range psColumns {
		cmd.Args = append(cmd.Args, "-o", column+"=")
	}
	cmd.Env = []string{"LC_ALL=C"}
	isolate(cmd, 0) // Ctrl-C must not end the listing that the shutdown needs
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("cannot list processes with ps: %w", err)
	}
	return parsePS(string(out)), nil
}

// parsePS parses lines of psColumns, and skips all others.
func parsePS(text string) (listing []entry) {
	for line := range strings.Lines(text) {
		var e entry
		var state, cpu string
		var kib int64
		if _, err := fmt.Sscan(line, &e.pid, &e.parent, &e.group, &state, &kib, &cpu); err != nil {
			continue
		}
		e.state, e.memory, e.cpu = parseState(state[0]), kib<<10, parseCPUTime(cpu)
		e.mark = findMark(strings.FieldsSeq(line))
		listing = append(listing, e)
	}
	return listing
}

// parseCPUTime parses [[days-]hours:]minutes:seconds. On macOS the seconds have a fraction.
func parseCPUTime(text string) (sum time.Duration) {
	units := []time.Duration{time.Second, time.Minute, time.Hour, 24 * time.Hour}
	parts := strings.Split(strings.Replace(text, "-", ":", 1), ":")
	for i := range min(len(parts), len(units)) {
		n, _ := strconv.ParseFloat(parts[len(parts)-1-i], 64)
		sum += time.Duration(n * float64(units[i]))
	}
	return sum
}
