// Command slow measures what one slow node costs the other nodes of a cluster, for maelraft and
// for our comparison node on etcd/raft. It prints a table for results/node.md. Run it with
// make slow-node.
//
// It combines the test bench's network, clients and checker with a fault of its own, because
// --nemesis slow can choose neither the role of the slow node nor its delay.
//
// A missed target is a result. The command fails only if a test fails or is not valid.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"sync"

	"maelraft/maelstrom/workbench/process"
)

var (
	bin      = flag.String("bin", "bin/maelraft", "the maelraft `program`")
	peerNode = flag.String("peer-node", "bin/etcd-raft-node",
		"the `program` of another node for lin-kv, which must answer status")
	seeds    = flag.Int("seeds", 8, "rounds of each experiment, with the seeds from 1 on")
	parallel = flag.Int("parallel", 3, "rounds at a time; each runs both programs")
)

var experiments = []experiment{
	{nodes: 3}, {nodes: 5}, {nodes: 3, slowLeader: true}, {nodes: 5, slowLeader: true},
}

// The contestants of a round.
const (
	ours = iota
	peer
	contestants
)

// results holds the outcomes of an experiment, by contestant and then by seed.
type results [contestants][]outcome

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "slow:", err)
		os.Exit(1)
	}
}

func run() error {
	if *seeds < 1 {
		return fmt.Errorf("-seeds must be positive, got %d", *seeds)
	}
	if *parallel < 1 {
		return fmt.Errorf("-parallel must be positive, got %d", *parallel)
	}
	var programs [contestants]string
	for i, program := range []string{ours: *bin, peer: *peerNode} {
		var err error
		if programs[i], err = filepath.Abs(program); err != nil { // nodes run in another directory
			return err
		}
		if err := process.CheckBin(programs[i]); err != nil {
			return err
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	all, err := measure(ctx, programs)
	if err != nil {
		return err
	}
	fmt.Print(table(all), "\n", summary(all))
	return nil
}

// measure runs all rounds, until one fails. The two tests of a round run at the same time, so that
// a change in the machine's speed affects both.
func measure(ctx context.Context, programs [contestants]string) (map[experiment]results, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	all := map[experiment]results{}
	for _, e := range experiments {
		all[e] = results{make([]outcome, *seeds), make([]outcome, *seeds)}
	}
	round := func(e experiment, seed int) {
		var tests sync.WaitGroup
		for i, program := range programs {
			tests.Go(func() {
				var err error
				if all[e][i][seed-1], err = testUntilUsable(ctx, e, program, seed); err != nil {
					fail(fmt.Errorf("%s, %v, seed %d: %w", program, e, seed, err))
				}
			})
		}
		tests.Wait()
	}
	slots := make(chan struct{}, *parallel)
	var rounds sync.WaitGroup
	for seed := 1; seed <= *seeds && ctx.Err() == nil; seed++ {
		fmt.Fprintf(os.Stderr, "seed %d of %d\n", seed, *seeds)
		for _, e := range experiments {
			slots <- struct{}{}
			rounds.Go(func() {
				round(e, seed)
				<-slots
			})
		}
	}
	rounds.Wait()
	return all, context.Cause(ctx)
}

// testUntilUsable repeats a test until the slow node has the role that the experiment needs.
func testUntilUsable(ctx context.Context, e experiment, program string, seed int) (outcome, error) {
	const attempts = 4
	for discarded := range attempts {
		o, err := runTest(ctx, e, program, uint64(seed))
		if !errors.Is(err, errWrongRole) {
			o.discarded = discarded
			return o, err
		}
	}
	return outcome{}, fmt.Errorf("%w in %d attempts", errWrongRole, attempts)
}
