package health

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"

	"maelraft/internal/base/printable"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/transport"
)

// Write finds all members of a cluster from some of its nodes, and writes their
// status to out, as a table or as JSON. After a table, it writes the verdict to summary, so that
// out has only the header and the rows. It reports whether the cluster is healthy.
func Write(
	ctx context.Context, out, summary io.Writer, remotes []*transport.Remote, asJSON bool,
) (healthy bool, err error) {
	report := surveyRemotes(ctx, remotes)
	if asJSON {
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		return report.Healthy, encoder.Encode(report)
	}
	if err = report.WriteTable(out); err == nil {
		lines := slices.Concat(report.StateSummary(), report.Remedies(), []string{report.Summary()})
		err = printable.Print(summary, "\n"+strings.Join(lines, "\n")+"\n")
	}
	return report.Healthy, err
}

// surveyRemotes judges the cluster of some nodes, and asks its other members for that.
func surveyRemotes(ctx context.Context, remotes []*transport.Remote) Report {
	given := make([]*Observation, len(remotes))
	var probes sync.WaitGroup
	for i, r := range remotes {
		probes.Go(func() { given[i] = probe(ctx, r) })
	}
	probes.Wait()
	return Survey(given, func(address string) *Observation {
		r := remotes[0].Sibling(address)
		r.Err = r.FetchStatus(ctx)
		return probe(ctx, r)
	})
}

// probe returns the node's observation, with the result of /readyz if its status shows no reason
// for a failure. Only a read shows that a node is far behind.
func probe(ctx context.Context, r *transport.Remote) *Observation {
	o := Observe(r)
	if o.Status == nil || !o.Status.HasLeader {
		return o
	}
	switch text, status, err := r.Request(ctx, http.MethodGet, "/readyz", nil); {
	case err != nil:
		o.NotReady = rootCause(err)
	case strings.HasPrefix(status, "503"):
		o.NotReady = string(text)
	}
	return o
}

// Observe returns what the node has reported, or why it has not.
func Observe(r *transport.Remote) *Observation {
	if r.Err != nil {
		return &Observation{
			Address: r.Address, Err: rootCause(r.Err), Refused: errors.Is(r.Err, syscall.ECONNREFUSED),
		}
	}
	s := r.Status
	o := &Observation{
		Address: r.Address, Cluster: s.Cluster, Name: s.Node, Version: s.Version, Up: s.Up,
		IsProgram: s.Program != "", Addresses: s.Addresses, Identities: s.Identities,
		Hears: map[string]bool{}, LinkErrors: map[string]string{}, Waiting: s.Waiting,
		ServicesError: s.ServicesError, ReloadError: s.ReloadError, RestartError: s.RestartError,
		Fork: s.Fork, Process: s.Process, PeerProcesses: map[string]string{}, DownError: s.DownError,
	}
	for peer, link := range s.Links {
		o.Hears[peer], o.LinkErrors[peer] = link.Receives, link.Error
		o.PeerProcesses[peer] = link.Process
	}
	if own := new(backend.Status); json.Unmarshal(s.Own, own) == nil {
		o.Status = own
	}
	return o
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
