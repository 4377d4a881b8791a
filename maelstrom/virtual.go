package maelstrom

import (
	"io"
	"math/rand/v2"
	"slices"
	"strings"

	"maelraft/internal/base/datadir"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/turns"
	"maelraft/raft"
)

// runVirtual runs the node in virtual time, for maelraft search. args is its command line.
func (a app) runVirtual(in io.Reader, out, stderr io.Writer, args []string) error {
	v := &virtualApp{app: a, readsGiven: slices.ContainsFunc(args, func(arg string) bool {
		return arg == "--reads" || strings.HasPrefix(arg, "--reads=")
	})}
	defer v.crash()
	return turns.Run(in, out, turns.Config{Start: v.start, Stderr: stderr, LogLevel: a.LogLevel})
}

// virtualApp starts a new node at each init, in the same process. The search restarts nodes
// thousands of times, and a new process for each restart would be too slow.
type virtualApp struct {
	app
	readsGiven bool        // Reads is not merely the flag's default
	disk       *turns.Disk // of the running node, if it has one
}

func (v *virtualApp) crash() {
	if v.disk != nil {
		v.disk.Crash()
	}
}

func (v *virtualApp) start(init turns.Init) (*node.Stepped, error) {
	v.crash()
	a, c := v.app, init.Cluster
	settings, err := a.settingsFor(c, slices.Index(c.Nodes, c.ID))
	if err != nil {
		return nil, err
	}
	settings.Seed = init.Seed
	v.vary(&settings)
	if a.DataDir != "" {
		path, err := datadir.Expand(a.DataDir, c.ID)
		if err != nil {
			return nil, err
		}
		if v.disk, err = turns.NewDisk(path); err != nil {
			return nil, err
		}
		a.fs = v.disk
	}
	storage, err := a.openStorage(settings, init.Log)
	if err != nil {
		return nil, err
	}
	init.Log.Info("node initialized", "leases", settings.Leases,
		"snapshot_entries", settings.SnapshotEntries, "chunk_bytes", settings.ChunkBytes)
	return node.NewStepped(node.Config{
		Cluster: c, Service: a.service, Settings: settings, Storage: storage, Log: init.Log,
	}, milliseconds(a.ClientTimeout), init.Now)
}

// vary draws the settings that no flag has given, so that one search covers them all. Each start of
// each node draws anew: a rolling restart may change any of them, so nodes need not agree.
func (v *virtualApp) vary(s *raft.Settings) {
	random := rand.New(rand.NewPCG(s.Seed, 0))
	oneOf := func(values ...int) int { return values[random.IntN(len(values))] }
	if !v.readsGiven {
		s.Leases = random.IntN(2) == 0
	}
	// A cluster has only some dozen entries. With the usual sizes, no follower would need a
	// snapshot, and none would take more than one chunk.
	if s.SnapshotEntries == 0 {
		s.SnapshotEntries = oneOf(2, 3, 5, 10)
	}
	s.TrailingBytes = 1
	s.ChunkBytes = oneOf(0, 0, 256)
}
