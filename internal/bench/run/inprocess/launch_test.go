package inprocess_test

import (
	"context"
	"io"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/internal/testkit/testcluster"
	"maelraft/maelstrom"
)

// launchOwnNode starts maelraft's own nodes. The last argument, if any, is their data directory.
func launchOwnNode(o options.Flags) process.Launcher {
	return func(dir string, args []string) (*process.Running, error) {
		node := maelstrom.Options{
			Workload: o.Workload, Seed: o.Seed, Thrifty: true, Copies: true,
		}
		if len(args) > 0 {
			node.DataDir = args[len(args)-1]
		}
		serve := func(_ context.Context, in io.Reader, out, log io.Writer) error {
			return maelstrom.ServeUntil(context.Background(), in, out, log, node)
		}
		return testcluster.Pausable(serve)(dir, args)
	}
}
