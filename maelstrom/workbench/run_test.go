package workbench

import (
	"context"
	"errors"
	"io"
	"os"
	"testing"
	"testing/synctest"

	"maelraft/maelstrom/workbench/internal/inprocess"
	"maelraft/maelstrom/workbench/process"
)

// The options of a result repeat its test, even if the file of the plan is gone.
func TestResultHasTheOptionsOfItsTest(t *testing.T) {
	t.Parallel()
	plan := writeFile(t, t.TempDir(), "plan.txt", "0s end loss 5%")
	o := with(Options{Workload: "echo", TimeLimit: 0.1, Store: t.TempDir(), NemesisPlan: plan})
	o.Bin, _ = os.Executable()
	exits := func(context.Context, io.Reader, io.Writer, io.Writer) error { return nil }
	synctest.Test(t, func(t *testing.T) {
		ctx := inprocess.With(t.Context(), inprocess.Machine{Nodes: process.Function(exits)})
		first, err := Run(ctx, o, io.Discard)
		hasStarted := errors.As(err, new(*CrashError))
		if !hasStarted || first.Seed == 0 || first.Options.Seed != first.Seed {
			t.Fatalf("seed %d, with %+v: %v", first.Seed, first.Options, err)
		}
		if err := os.Remove(plan); err != nil {
			t.Fatal(err)
		}
		if again, err := Run(ctx, first.Options, io.Discard); again.Seed != first.Seed {
			t.Errorf("seed %d, then %d: %v", first.Seed, again.Seed, err)
		}
		if _, err := Run(ctx, o, io.Discard); !errors.As(err, new(*OptionError)) {
			t.Errorf("the caller's options have kept the plan: %v", err)
		}
	})
}
