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
)

// WriteTable writes for a person what nodes have said of themselves, each in a line, with the
// columns of "etcdctl endpoint status". It reports whether all is well.
func WriteTable(out io.Writer, remotes []*Remote) (well bool, err error) {
	well = true
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ENDPOINT\tID\tVERSION\tDB SIZE\tIS LEADER\tIS LEARNER\t"+
		"RAFT TERM\tRAFT INDEX\tRAFT APPLIED INDEX\tERRORS")
	for _, r := range remotes {
		troubles := r.troubles()
		well = well && len(troubles) == 0
		fmt.Fprintln(table, plain.Sprintf("%s\t%s\t%s",
			r.Address, r.Status.columns(), strings.Join(troubles, "; ")))
	}
	return well, table.Flush()
}

// ownStatus is what our own node says of itself, as far as the table shows it.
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

// columns returns the table's columns between a node's address and its troubles.
func (s Status) columns() string {
	var own ownStatus
	switch {
	case s.Node == "":
		return strings.Repeat("-\t", 7) + "-"
	case json.Unmarshal(s.Own, &own) != nil:
		return s.Node + "\t" + shortVersion(s.Version) + strings.Repeat("\t-", 6)
	}
	return fmt.Sprintf("%s\t%s\t%s\t%t\t%t\t%d\t%d\t%d", s.Node, shortVersion(s.Version), size(own.DataBytes),
		own.Role == "leader", slices.Contains(own.Configuration.Learners, s.Node), own.Term, own.Last, own.Applied)
}

// troubles says what is wrong with a node, as far as it can be seen from here.
func (r *Remote) troubles() (all []string) {
	if r.Err != nil {
		return []string{innermost(r.Err)}
	}
	var own ownStatus
	switch err := json.Unmarshal(r.Status.Own, &own); {
	case !r.Status.Up:
		all = append(all, "does not run yet")
	case r.Status.Program != "": // it says nothing of itself
	case err != nil:
		all = append(all, "does not answer")
	case own.Failed:
		all = append(all, "takes no part until it is started again")
	case own.Full:
		all = append(all, "no room on its disk")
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

// innermost returns what an error comes down to, without the address, which stands beside it.
func innermost(err error) string {
	if isLate(err) {
		return "no answer"
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err.Error()
}

// pseudoVersion is what the toolchain calls a version that has no name.
var pseudoVersion = regexp.MustCompile(`^v.*[-.]\d{14}-([0-9a-f]{7})`)

// shortVersion returns a version, or the beginning of its revision.
func shortVersion(version string) string {
	if m := pseudoVersion.FindStringSubmatch(version); m != nil {
		return m[1]
	}
	return version
}

// size returns a number of bytes for people, as in 1.5 MB.
func size(n int64) string {
	x, unit := float64(n), "B"
	for _, next := range []string{"kB", "MB", "GB", "TB"} {
		if x < 1000 {
			break
		}
		x, unit = x/1000, next
	}
	return fmt.Sprintf("%.3g %s", x, unit)
}
