package storage

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/raft/wal"
)

// DefaultClusterName is the default of --cluster-name.
const DefaultClusterName = "maelraft"

// adoptFormat2 checks that a data directory of release 1 belongs to this cluster, and gives
// it the cluster's name. That release identified a cluster by the sorted list of its nodes.
//
// It did not store the initial voters, so the migration records those of this start. They must
// come from the old list: with a longer list, a node would count votes of nodes that never joined.
func adoptFormat2(old *wal.Format2, o Options) error {
	var names []string
	for _, id := range slices.Sorted(slices.Values(o.Voters)) {
		names = append(names, string(id))
	}
	matches := strings.Join(names, ",") == old.Cluster
	if len(o.Voters) == o.InitialVoters { // the voters are only the first of the nodes
		matches = !slices.ContainsFunc(names, func(name string) bool {
			return !strings.Contains(","+old.Cluster+",", ","+name+",")
		})
	}
	if !matches {
		return fmt.Errorf("it belongs to the cluster of nodes %s, not %s: start it once with the "+
			"nodes and --initial-voters that it had before the upgrade",
			old.Cluster, strings.Join(names, ","))
	}
	// --run-id now sets the cluster's name. As before, a node that names no run accepts any.
	if named := o.ClusterName != "" && o.ClusterName != DefaultClusterName; named {
		if old.Run != "" && old.Run != o.ClusterName {
			return fmt.Errorf("it belongs to run %q, not %q", old.Run, o.ClusterName)
		}
	}
	old.Cluster = o.ClusterName
	return nil
}
