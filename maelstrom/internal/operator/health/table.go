package health

import (
	"cmp"
	"fmt"
	"io"
	"iter"
	"regexp"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/base/size"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
)

// WriteTable writes a row for each node. The columns are those of "etcdctl endpoint status", with
// two more before the last. A terminal that is too narrow for them gets another layout.
func (r Report) WriteTable(out io.Writer) error {
	rows := [][]string{{
		"ENDPOINT", "ID", "VERSION", "DB SIZE", "IS LEADER", "IS LEARNER",
		"RAFT TERM", "RAFT INDEX", "RAFT APPLIED INDEX", "MEMBERSHIP", "STATE SIZE", "ERRORS",
	}}
	for _, n := range r.Nodes {
		rows = append(rows, n.cells())
	}
	table := printable.Table(rows)
	if screen := printable.ScreenOf(out); !screen.Holds(table) {
		table = r.narrowTable(screen)
	}
	_, err := io.WriteString(out, table)
	return err
}

func (n Node) cells() []string {
	cells := []string{
		cmp.Or(n.Address, "-"), cmp.Or(n.Name, "-"), cmp.Or(shortVersion(n.Version), "-"),
	}
	raft, stateSize := slices.Repeat([]string{"-"}, 6), "-"
	if s := n.Raft; s != nil {
		raft = []string{
			size.Format(s.DataBytes),
			fmt.Sprint(n.leads()),
			fmt.Sprint(n.Membership == backend.RoleLearner),
			fmt.Sprint(s.Term), fmt.Sprint(s.Last), fmt.Sprint(s.Applied),
		}
		if n.hasStateSize() {
			stateSize = size.Format(*s.StateBytes) + " of " + size.Format(*s.StateLimit)
		}
	}
	remarks := strings.Join(n.remarks(), "; ")
	return append(append(cells, raft...), string(n.Membership), stateSize, remarks)
}

func (n Node) leads() bool { return n.Raft != nil && n.Raft.Role == "leader" && !n.deposed }

func (n Node) hasStateSize() bool {
	if n.Raft == nil || n.Membership == backend.RoleWitness {
		return false
	}
	return n.Raft.StateBytes != nil && n.Raft.StateLimit != nil
}

// remarks returns the node's problems, and then its notes in parentheses.
func (n Node) remarks() (remarks []string) {
	for _, problem := range n.Problems {
		remarks = append(remarks, strings.TrimSuffix(problem, ". "+n.remedy())) // see Remedies
	}
	if len(n.Notes) > 0 {
		remarks = append(remarks, "("+strings.Join(n.Notes, "; ")+")")
	}
	return remarks
}

// remedy returns what a node that has failed advises, or "".
func (n Node) remedy() string {
	if n.Raft == nil {
		return ""
	}
	return n.source.Status.Remedy
}

// Remedies returns a line for each remedy that the table leaves out. It is often the same for all
// nodes, and too long for a row.
func (r Report) Remedies() (lines []string) {
	byRemedy := func(n Node) (key, name string) { return n.remedy(), n.Name }
	for remedy, names := range groups(r.Nodes, byRemedy) {
		lines = append(lines, printable.Line(names+": "+remedy+"."))
	}
	return lines
}

// groups yields each key that is not empty, with the list of the names that have it.
func groups[T any](items []T, describe func(T) (key, name string)) iter.Seq2[string, string] {
	var keys []string
	names := map[string][]string{}
	for _, item := range items {
		key, name := describe(item)
		if key != "" && names[key] == nil {
			keys = append(keys, key)
		}
		names[key] = append(names[key], name)
	}
	return func(yield func(string, string) bool) {
		for _, key := range keys {
			if !yield(key, printable.List(names[key])) {
				return
			}
		}
	}
}

// Summary returns the verdict in one line.
func (r Report) Summary() string {
	verdict := "Unhealthy"
	if r.Healthy {
		verdict = "Healthy"
	}
	if r.Healthy && len(r.Comparison.MayDiffer()) > 0 {
		verdict += ", but the states may differ"
	}
	if names := r.membersWith(Node.hasDiskProblem); len(names) > 0 {
		verdict += ". Disk problem at " + strings.Join(names, ", ")
	}
	if names := r.membersWith(Node.failsRestart); len(names) > 0 {
		remedy := "Correct the certificate files"
		if len(r.membersWith(Node.isRestartUnknown)) == len(names) {
			remedy = "Run status again"
		}
		verdict += ". " + remedy + " before a restart of " + strings.Join(names, ", ")
	}
	if names := r.membersWith(Node.hangs); len(names) > 0 {
		// They serve no request, but they vote, so a count of voters would point to the network.
		return verdict + ". The service hangs at " + strings.Join(names, ", ") + "."
	}
	q := r.Quorum
	if q == nil {
		return verdict + "."
	}
	var margin string
	switch possible := q.Available + q.Unknown; {
	case possible < q.Needed:
		margin = fmt.Sprintf("There is no quorum, which takes %d.", q.Needed)
	case possible == q.Needed:
		margin = "The cluster cannot lose a voter."
	case q.FailureTolerance == 0:
		margin = "It is unknown whether the cluster can lose a voter."
	default:
		margin = fmt.Sprintf("The cluster can lose %d.", q.FailureTolerance)
	}
	count := fmt.Sprintf("%d of %d", q.Available, q.Voters)
	if q.Unknown > 0 {
		count += fmt.Sprintf(", and %d unknown", q.Unknown)
	}
	return fmt.Sprintf("%s. Voters available: %s. %s", verdict, count, margin)
}

func (n Node) hasDiskProblem() bool { return n.Disk != nil }
func (n Node) failsRestart() bool   { return n.source != nil && n.source.failsRestart() }
func (n Node) hangs() bool          { return n.Raft != nil && n.source.Status.Hung != "" }

// membersWith returns the members that have a problem. Without a quorum, the rows of sound members
// have problems too, so the summary says where to act.
func (r Report) membersWith(problem func(Node) bool) (names []string) {
	for _, n := range r.Nodes {
		if problem(n) && n.Membership != roleNone {
			names = append(names, printable.Line(n.Name))
		}
	}
	return names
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

// isRestartUnknown reports whether a node's certificate files may yet turn out to be correct.
func (n Node) isRestartUnknown() bool {
	return n.failsRestart() &&
		strings.HasPrefix(n.source.RestartError, sockets.ErrRestartUnknown.Error())
}
