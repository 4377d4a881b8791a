package transport

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/internal/sockets"
)

// WriteTable writes the status of each node as a row, with the columns of "etcdctl endpoint
// status". It reports whether all nodes are healthy.
func WriteTable(out io.Writer, remotes []*Remote) (well bool, err error) {
	well = true
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ENDPOINT\tID\tVERSION\tDB SIZE\tIS LEADER\tIS LEARNER\t"+
		"RAFT TERM\tRAFT INDEX\tRAFT APPLIED INDEX\tERRORS")
	for _, r := range remotes {
		problems := r.problems()
		well = well && len(problems) == 0
		fmt.Fprintln(table, plain.Sprintf("%s\t%s\t%s",
			r.Address, r.Status.columns(), strings.Join(problems, "; ")))
	}
	return well, table.Flush()
}

// ownStatus has the fields of status_ok that the table shows.
type ownStatus struct {
	Role          string
	HasLeader     bool `json:"has_leader"`
	Term          uint64
	Last          uint64
	Applied       uint64
	DataBytes     int64 `json:"data_bytes"`
	Failed        bool
	Full          bool
	Configuration struct{ Learners []string }
}

// columns returns the table's columns between a node's address and its problems.
func (s Status) columns() string {
	var own ownStatus
	switch {
	case s.Node == "":
		return strings.Repeat("-\t", 7) + "-"
	case json.Unmarshal(s.Own, &own) != nil:
		return s.Node + "\t" + shortVersion(s.Version) + strings.Repeat("\t-", 6)
	}
	isLearner := slices.Contains(own.Configuration.Learners, s.Node)
	return fmt.Sprintf("%s\t%s\t%s\t%t\t%t\t%d\t%d\t%d", s.Node, shortVersion(s.Version),
		formatBytes(own.DataBytes), own.Role == "leader", isLearner, own.Term, own.Last, own.Applied)
}

// problems lists what is wrong with a node, as far as its status shows.
func (r *Remote) problems() (all []string) {
	if r.Err != nil {
		return []string{rootCause(r.Err)}
	}
	var own ownStatus
	switch err := json.Unmarshal(r.Status.Own, &own); {
	case !r.Status.Up:
		all = append(all, "is not running yet")
	case r.Status.Program != "": // it has no status of its own
	case err != nil:
		all = append(all, "does not answer")
	case own.Failed:
		all = append(all, "has failed and needs a restart")
	case own.Full:
		all = append(all, "its disk is full")
	case !own.HasLeader:
		all = append(all, "no leader")
	}
	for _, peer := range slices.Sorted(maps.Keys(r.Status.Links)) {
		if !r.Status.Links[peer].Receives {
			all = append(all, "does not hear "+peer)
		}
	}
	return all
}

// rootCause returns the innermost error, without the address, which has its own column.
func rootCause(err error) string {
	if sockets.IsTimeout(err) {
		return "no answer"
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err.Error()
}

// pseudoVersion matches the version that the Go toolchain gives to an untagged revision.
var pseudoVersion = regexp.MustCompile(`^v.*[-.]\d{14}-([0-9a-f]{7})`)

// shortVersion shortens a pseudo-version to the beginning of its revision.
func shortVersion(version string) string {
	if m := pseudoVersion.FindStringSubmatch(version); m != nil {
		return m[1]
	}
	return version
}

// formatBytes formats a size like 1.5 MB.
func formatBytes(n int64) string {
	x, unit := float64(n), "B"
	for _, next := range []string{"kB", "MB", "GB", "TB"} {
		if x < 1000 {
			break
		}
		x, unit = x/1000, next
	}
	return fmt.Sprintf("%.3g %s", x, unit)
}
