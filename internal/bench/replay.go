package bench

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/store/safefile"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/replay"
)

// ReplayCommand is the command line of maelraft replay.
type ReplayCommand struct {
	File      string        `arg:"" help:"A schedule.json, or the directory of a run that has one."`
	Bin       string        `help:"Node program to run. Without it, the built-in node runs." placeholder:"PATH"`
	DataFlag  string        `help:"Give each node a data directory through this flag. If the schedule was made with directories, the default is --data-dir." placeholder:"FLAG"`
	Debug     string        `help:"Debug one node, without any timeout, and show its stderr. With a name such as n2, wait after each start of the node, so that you can attach to its process. With 'n2=COMMAND', put COMMAND before the node's command line." placeholder:"NODE"`
	RaftNames string        `help:"What the nodes' own names for Raft's types and fields mean, for example ballot=request_vote,epoch=term. The bench prints a draft if it cannot read a message (docs/course/scenarios.md)." placeholder:"MAP"`
	Output    virtualOutput `embed:""`
	NodeArgs  []string      `help:"Arguments for the nodes, after --. Nodes run in another directory, so use absolute paths." arg:"" optional:"" name:"node-args"`
}

// Help returns the details in the help of replay. kong calls it.
func (ReplayCommand) Help() string {
	return "A replay without a finding is unknown if it had to skip an action or deliver another " +
		"message. That is common after a fix, and does not prove it: run a new search."
}

// Run plays a stored schedule. kong calls it.
func (c ReplayCommand) Run() error { return c.Output.run(c.replay) }

func (c ReplayCommand) replay(ctx context.Context, out *terminal.Printer, s *virtualSummary) error {
	schedule, err := readSchedule(c.File)
	if err != nil {
		return err
	}
	if schedule.Disks {
		c.DataFlag = cmp.Or(c.DataFlag, virtual.DefaultDataFlag)
	}
	program, err := c.Output.program(c.Bin, c.DataFlag, c.RaftNames, c.NodeArgs)
	if err != nil {
		return err
	}
	debugged, err := withDebugger(ctx, program, c.Debug, protocol.Names(schedule.Nodes))
	if err != nil {
		return err
	}
	out.Say("Replaying %s on %s of %s", printable.Count(len(schedule.Actions), "action", "actions"),
		printable.Count(schedule.Nodes, "node", "nodes"), describeProgram(program))
	r, err := replay.Play(ctx, program, debugged, schedule)
	if err != nil {
		return err
	}
	played := r.Summary()
	s.Seed, s.Clusters, s.Served = schedule.Seed, 1, played.Served
	s.Actions, s.Skipped = played.Actions, played.Skipped
	s.tell(out, r)
	inconclusive, err := r.Assess(ctx, program, c.Debug != "", out)
	if err != nil {
		return err
	}
	s.conclude(out, r, inconclusive, c.Output.Store, "a replay of "+c.File)
	return nil
}

// maxScheduleMiB limits the file of a schedule. It admits about 500,000 actions.
const maxScheduleMiB = 64

// readSchedule reads a schedule from a file, or from the directory of a run.
func readSchedule(file string) (virtual.Schedule, error) {
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		file = filepath.Join(file, replay.ScheduleFile)
	}
	text, err := safefile.Read(file, maxScheduleMiB)
	if err != nil {
		err = fmt.Errorf("%w; maelraft search stores a schedule with each finding",
			errors.Unwrap(err))
		return virtual.Schedule{}, &history.FileError{File: file, Err: err}
	}
	schedule, err := virtual.ParseSchedule(text)
	if err != nil {
		return schedule, &history.FileError{File: file, Err: err}
	}
	return schedule, nil
}

// withDebugger applies the value of --debug to a program.
func withDebugger(
	ctx context.Context, program virtual.Config, debug string, nodes []string,
) (virtual.Config, error) {
	if debug == "" {
		return program, nil
	}
	debugged, wrapper, _ := strings.Cut(debug, "=")
	if !slices.Contains(nodes, debugged) {
		why := "the nodes of this schedule are " + strings.Join(nodes, ", ")
		return program, &options.Error{Option: "--debug " + debugged, Why: why}
	}
	program.Timeout = virtual.NoTimeout
	program.Stderr = func(node string) io.Writer {
		if node == debugged {
			return os.Stderr
		}
		return io.Discard
	}
	if words := strings.Fields(wrapper); len(words) > 0 {
		program.Commands = map[string][]string{
			debugged: slices.Concat(words, []string{virtual.Locate(program.Bin)}, program.Args),
		}
		return program, nil
	}
	keyboard := bufio.NewReader(os.Stdin)
	program.Started = func(node string, pid int) {
		if node == debugged {
			fmt.Fprintf(os.Stderr, "%s is process %d. Attach a debugger, then press Enter.\n",
				node, pid)
			awaitLine(ctx, keyboard)
		}
	}
	return program, nil
}

// awaitLine returns after a line, at the end of the input, or when ctx is canceled.
func awaitLine(ctx context.Context, input *bufio.Reader) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = input.ReadString('\n') // an error ends the wait too
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}
