package transport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/operator/health"
	"maelraft/maelstrom/internal/server/mesh"
)

// CompareStates has the leader of a cluster compare the states of the members, and reports whether
// all of them have the same one. It finds the leader from some nodes of [FindRemotes], and then
// updates their Status, so that [WriteHealth] shows the result.
func CompareStates(ctx context.Context, remotes []*Remote) (same bool, err error) {
	report := survey(ctx, remotes)
	i := slices.IndexFunc(report.Nodes, func(n health.Node) bool {
		return n.Name == report.Leader && n.Raft != nil && n.Raft.Role == "leader"
	})
	switch {
	case slices.ContainsFunc(remotes, func(r *Remote) bool { return r.Status.Program != "" }):
		return false, errors.New("the server cannot read the state of a program of --bin")
	case !slices.ContainsFunc(report.Nodes, func(n health.Node) bool { return n.Reachable }):
		return false, errors.New("no node answers")
	case report.Leader == "":
		return false, errors.New("there is no leader")
	case i < 0:
		return false, fmt.Errorf("the leader, %s, does not answer", report.Leader)
	}
	comparison, err := remotes[0].sibling(report.Nodes[i].Address).compare(ctx)
	var updates sync.WaitGroup
	for _, r := range remotes {
		updates.Go(func() {
			r.Status = Status{}
			r.Err = r.fetchStatus(ctx)
		})
	}
	updates.Wait()
	if err != nil {
		return false, fmt.Errorf("%s: %w", report.Leader, err)
	}
	return comparison.Verdict == backend.Same, nil
}

// compare has no timeout, because the time depends on the size of the state.
func (r *Remote) compare(ctx context.Context) (c backend.Comparison, err error) {
	response, err := r.Open(ctx, http.MethodPost, "/compare", nil)
	if err != nil {
		return c, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return c, refusalIn(response)
	}
	err = json.NewDecoder(io.LimitReader(response.Body, mesh.MaxLine)).Decode(&c)
	return c, err
}
