package health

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
	"maelraft/maelstrom/transport"
)

// CompareStates has the leader of a cluster compare the states of the members, and reports whether
// all of them have the same one. It finds the leader from some of its nodes, and then
// updates their Status, so that [Write] shows the result.
func CompareStates(ctx context.Context, remotes []*transport.Remote) (same bool, err error) {
	report := surveyRemotes(ctx, remotes)
	i := slices.IndexFunc(report.Nodes, func(n Node) bool {
		return n.Name == report.Leader && n.Raft != nil && n.Raft.Role == "leader"
	})
	runsProgram := func(r *transport.Remote) bool { return r.Status.Program != "" }
	switch {
	case slices.ContainsFunc(remotes, runsProgram):
		return false, errors.New("the server cannot read the state of a program of --bin")
	case !slices.ContainsFunc(report.Nodes, func(n Node) bool { return n.Reachable }):
		return false, errors.New("no node answers")
	case report.Leader == "":
		return false, errors.New("there is no leader")
	case i < 0:
		return false, fmt.Errorf("the leader, %s, does not answer", report.Leader)
	}
	comparison, err := requestComparison(ctx, remotes[0].Sibling(report.Nodes[i].Address))
	var updates sync.WaitGroup
	for _, r := range remotes {
		updates.Go(func() {
			r.Status = transport.Status{}
			r.Err = r.FetchStatus(ctx)
		})
	}
	updates.Wait()
	if err != nil {
		return false, fmt.Errorf("%s: %w", report.Leader, err)
	}
	return comparison.Verdict == backend.Same, nil
}

// requestComparison has no timeout, because the time depends on the size of the state.
func requestComparison(
	ctx context.Context, r *transport.Remote,
) (c backend.Comparison, err error) {
	response, err := r.Open(ctx, http.MethodPost, "/compare", nil)
	if err != nil {
		return c, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return c, transport.RefusalIn(response)
	}
	err = json.NewDecoder(io.LimitReader(response.Body, backend.MaxLine)).Decode(&c)
	return c, err
}
