package series

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/scenario"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/terminal"
)

// The settings of a lesson.
const (
	// lessonNodes is the size of the cluster in the paper's figures. The captions rely on it.
	lessonNodes = 5
	// lessonSeconds limits one test, and lessonTests is how many tests a lesson may need.
	lessonSeconds = 90
	lessonTests   = 4
)

// lessonOptions returns the options of a lesson's test, without the program.
func lessonOptions(l course.Lesson) options.Request {
	o := plain().With(flags{
		Raft: true, Scenario: l.Scenario, NodeCount: lessonNodes, WatchLeader: options.WatchOff,
		Latency: int(course.Latency.Milliseconds()), TimeLimit: lessonSeconds,
		NodeArgs: append([]string{"minimal", "--slow"}, l.NodeFlags...),
	})
	if l.Scenario == scenario.Compaction.Name {
		// The minimal node has no snapshots. No Raft message announces a compaction, so the player
		// needs the status replies.
		o.NodeArgs, o.WatchLeader = append([]string{"node"}, l.NodeFlags...), options.WatchOn
		o.Added.Scenario = &scenario.Compaction
	}
	if !o.Preview().Load.Scenarios[0].Clients {
		o.Rate = 0 // client requests would only distract
	}
	o.Added.IsLesson = true
	o.Added.Narrate = func(s result.Story) result.Story { return narrate(l, s) }
	return o
}

// Teach repeats a lesson's test until all that the captions describe has happened, and returns the
// path of that test's page. root is the store.
func (run Runner) Teach(
	ctx context.Context, l course.Lesson, root string, seed uint64, progress io.Writer,
) (page string, err error) {
	o, out := lessonOptions(l), terminal.NewPrinter(progress, false)
	o.Store, o.Seed = root, seed
	if o.Bin, err = os.Executable(); err != nil {
		return "", err
	}
	out.Say("%s: running %d nodes for this lesson ...", l.Title, lessonNodes)
	for test := 1; ; test++ {
		r, err := run(ctx, o, io.Discard)
		if ctx.Err() != nil {
			return "", context.Cause(ctx)
		}
		if err != nil {
			return "", err
		}
		page := filepath.Join(r.Store, result.PageFile)
		if r.Verdict == checker.Invalid {
			return "", fmt.Errorf("the lesson's test is invalid: %s. Report: %s", why(r), page)
		}
		if _, err = l.Captions(r.Scenarios); err == nil {
			_, err := os.Stat(page) // a test only warns if it cannot write its page
			return page, err
		}
		if test == lessonTests {
			return "", fmt.Errorf("no lesson after %d tests (is the machine busy?): %w", test, err)
		}
		out.Say("Trying again: %v", err)
		o.Seed = r.Seed + 1
	}
}

// narrate turns the page of a lesson's test into the lesson, if all that it describes has happened.
func narrate(l course.Lesson, s result.Story) result.Story {
	if s.Result.Verdict == checker.Invalid {
		return s
	}
	if captions, err := l.Captions(s.Result.Scenarios); err == nil {
		s.Lesson, s.Captions = l.Title, captions
		s.Command = "maelraft learn " + l.Name
	}
	return s
}
