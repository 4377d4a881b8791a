package main

// exception is a situation in which the manual allows the loss of acknowledged writes.
type exception struct {
	name     string
	page     string
	sentence string // of the page; a test checks that it is there
}

var (
	// majorityGone covers the writes after the backup from which the cluster is rebuilt.
	majorityGone = &exception{
		"a majority's disks are gone", "docs/cluster/backup.md",
		"If their data is gone, build a new cluster",
	}
	// rolledBack covers lost writes and a failed repair, until the next repair succeeds.
	rolledBack = &exception{
		"a rolled-back disk", "docs/cluster/production.md",
		"nor a copy that reaches only peers that have been down since it was made",
	}
	// loneFounder covers only the writes that the founder itself acknowledges.
	loneFounder = &exception{
		"a new sole founder that no member reaches", "docs/cluster/production.md",
		"An empty node that is alone in its `--peers` starts a new cluster",
	}

	exceptions = []*exception{majorityGone, rolledBack, loneFounder}
)
