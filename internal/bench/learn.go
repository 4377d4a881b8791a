package bench

import (
	"fmt"
	"io"
	"os"
	"strings"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/printable"
	"maelraft/internal/base/suggest"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/series/exit"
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
		return exit.WithCode(err)
	}
	ctx, stop := cli.AttendedContext()
	defer stop()
	page, err := series.Runner(series.Test).Teach(ctx, lesson, c.Store, c.Seed, os.Stderr)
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
	return lesson, &options.Error{
		Option: "learn " + name,
		Why:    why + "; the lessons are " + strings.Join(names, ", "),
	}
}
