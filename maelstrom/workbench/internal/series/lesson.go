package workbench

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/internal/base/signals"
	"maelraft/maelstrom/internal/base/suggest"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/course"
	"maelraft/maelstrom/workbench/internal/scenario"
	"maelraft/maelstrom/workbench/report"
)

// The settings of a lesson.
const (
	// lessonNodes is the size of the cluster in the paper's figures. The captions rely on it.
	lessonNodes = 5
	// lessonSeconds limits one test, and lessonTests is how many tests a lesson may need.
	lessonSeconds = 90
	lessonTests   = 4
)

// LearnCommand is the command line of maelraft learn.
type LearnCommand struct {
	Lesson string `arg:"" optional:"" help:"The lesson. Without one, the lessons are listed."`
	Store  string `help:"Directory for the lesson's page and the files of its test." default:"store" placeholder:"DIR"`
	Seed   uint64 `help:"Seed for the choice of nodes. Default: a random one, as with 0." default:"0"`
}

// Run runs a lesson, or lists the lessons. kong calls it.
func (c LearnCommand) Run() error {
	if c.Lesson == "" {
		return writeLessons(os.Stdout)
	}
	lesson, err := findLesson(c.Lesson)
	if err != nil {
		return withExitCode(err)
	}
	o := lessonOptions(lesson)
	o.Store, o.Seed = c.Store, c.Seed
	if o.Bin, err = os.Executable(); err != nil {
		return err
	}
	ctx, stop := signals.Attended()
	defer stop()
	report.NewPrinter(os.Stderr, false).Say("%s: running %d nodes for this lesson ...",
		lesson.Title, lessonNodes)
	page, err := teach(ctx, lesson, o, Run, os.Stderr)
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "Open this page in a browser:")
	_, err = fmt.Println(page)
	return err
}

func writeLessons(w io.Writer) error {
	b := &strings.Builder{}
	fmt.Fprintln(b, "maelraft learn NAME runs a Raft cluster, and writes a page that replays it:")
	for _, l := range course.Lessons {
		fmt.Fprintf(b, "  %-16s  %s\n", l.Name, l.Title)
	}
	fmt.Fprintln(b, "To implement Raft yourself, see 'maelraft help raft'.")
	return printable.Print(w, b.String())
}

func findLesson(name string) (course.Lesson, error) {
	lesson, found := course.FindLesson(name)
	if found {
		return lesson, nil
	}
	var names []string
	for _, l := range course.Lessons {
		names = append(names, l.Name)
	}
	why := "unknown lesson" + suggest.DidYouMean(name, names)
	return lesson, &OptionError{Option: "learn " + name, Why: why + "; the lessons are " + strings.Join(names, ", ")}
}

// lessonOptions returns the options of a lesson's test, without the program.
func lessonOptions(l course.Lesson) Options {
	o := with(DefaultOptions(), Options{
		Raft: true, Scenario: l.Scenario, NodeCount: lessonNodes, WatchLeader: watchOff,
		Latency: int(course.Latency.Milliseconds()), TimeLimit: lessonSeconds,
		NodeArgs: append([]string{"minimal", "--slow"}, l.NodeFlags...),
	})
	if l.Scenario == scenario.Compaction.Name {
		// The minimal node has no snapshots. No Raft message announces a compaction, so the player
		// needs the status replies.
		o.NodeArgs, o.WatchLeader = append([]string{"node"}, l.NodeFlags...), watchOn
		o.caller.scenario = &scenario.Compaction
	}
	if selected, err := o.selectScenarios(); err == nil && !selected[0].Clients {
		o.Rate = 0 // client requests would only distract
	}
	o.caller.isLesson = true
	o.caller.narrate = func(s report.Story) report.Story { return narrate(l, s) }
	return o
}

// teach repeats a lesson's test until all that the captions describe has happened, and returns the
// path of that test's page.
func teach(
	ctx context.Context, l course.Lesson, o Options,
	run func(context.Context, Options, io.Writer) (Result, error), progress io.Writer,
) (page string, err error) {
	for test := 1; ; test++ {
		r, err := run(ctx, o, io.Discard)
		if ctx.Err() != nil {
			return "", context.Cause(ctx)
		}
		if err != nil {
			return "", err
		}
		page := filepath.Join(r.Store, report.PageFile)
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
		report.NewPrinter(progress, false).Say("Trying again: %v", err)
		o.Seed = r.Seed + 1
	}
}

// narrate turns the page of a lesson's test into the lesson, if all that it describes has happened.
func narrate(l course.Lesson, s report.Story) report.Story {
	if s.Result.Verdict == checker.Invalid {
		return s
	}
	if captions, err := l.Captions(s.Result.Scenarios); err == nil {
		s.Lesson, s.Captions = l.Title, captions
		s.Command = "maelraft learn " + l.Name
	}
	return s
}
