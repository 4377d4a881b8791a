package workbench

import (
	"context"
	"fmt"

	"maelraft/maelstrom/workbench/internal/search"
)

// playFinding plays the schedule of a finding, to get its story, its logs and its needs. A
// cancellation loses only the needs.
func playFinding(
	ctx context.Context, config search.Config, f *search.Finding,
) (*virtualRun, error) {
	r, err := playSchedule(context.WithoutCancel(ctx), config.Program, f.Schedule.Sealed())
	if err != nil {
		return nil, err
	}
	if r.finding() == nil || r.finding().Rule != f.Schedule.Rule {
		return nil, fmt.Errorf("the program is not deterministic: cluster %d broke the rule %s, "+
			"and the same inputs do not break it again", f.Cluster, f.Schedule.Rule)
	}
	r.findNeeds(ctx, config.Program)
	return r, nil
}

func findingOrigin(config search.Config, f *search.Finding) string {
	return fmt.Sprintf("cluster %d of a search with seed %d, shrunk from %d actions",
		f.Cluster, config.Seed, f.Unshrunk)
}
