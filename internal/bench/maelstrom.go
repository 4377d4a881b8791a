package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/printable"
	"maelraft/internal/base/suggest"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/options/spec"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/series/exit"
)

// maelstromName is the name under which the binary replaces the official tool.
const maelstromName = "maelstrom"

// MaelstromCommands is the command line of the binary under the name maelstrom, where it replaces
// the official tool. docs/bench/reference/maelstrom.md lists what differs.
type MaelstromCommands struct {
	Test  maelstromTest `cmd:"" help:"Test a node program." exit:"0 valid, 1 invalid, 2 unknown, 254 bad arguments, 255 no verdict"`
	Serve BrowseCommand `cmd:"" help:"List the stored runs in a browser, with their verdicts and reports." exit:"0 stopped by a signal, 254 bad arguments, 255 cannot listen"`
	Doc   maelstromDoc  `cmd:"" help:"Describe the messages of every workload."`
}

// MaelstromCommand is the command line of maelraft maelstrom.
type MaelstromCommand struct {
	Args []string `arg:"" optional:"" help:"A command of Maelstrom and its options."`
}

// Run runs one of MaelstromCommands. kong calls it.
func (m MaelstromCommand) Run() error {
	if slices.Equal(m.Args, []string{"--help"}) {
		m.Args = []string{"test", "--help"}
	}
	MaelstromMain(m.Args)
	return nil
}

// IsMaelstrom reports whether the path by which a program was started has the official tool's name.
func IsMaelstrom(path string) bool {
	return strings.TrimSuffix(strings.ToLower(filepath.Base(path)), ".exe") == maelstromName
}

// MaelstromMain runs a command line of the official tool, given without the program's name. It
// exits the process unless the command succeeds.
func MaelstromMain(args []string) {
	fmt.Println(spec.MaelstromBanner)
	parser := cli.NewParser(maelstromName, &MaelstromCommands{})
	commands := parser.Model.Children
	i := slices.IndexFunc(commands, func(c *kong.Node) bool {
		return len(args) > 0 && c.Name == args[0]
	})
	if i < 0 { // as in Maelstrom, this includes --help
		fmt.Println("Usage: maelstrom COMMAND [OPTIONS ...]\nCommands:")
		for _, c := range commands {
			fmt.Printf("  %-6s %s\n", c.Name, c.Help)
		}
		if len(args) > 0 && !strings.HasPrefix(args[0], "-") {
			fmt.Fprintf(os.Stderr, "%s: %v\n", maelstromName, unknownCommand(args[0], commands))
		}
		os.Exit(exit.BadArguments)
	}
	cli.RunArgs(parser, append([]string{args[0]}, flagsFirst(commands[i].Flags, args[1:])...))
}

// unknownCommand returns the error for a first word that is not one of the commands.
func unknownCommand(word string, commands []*kong.Node) error {
	if word == "analyze" {
		return fmt.Errorf("unknown command %q: use maelraft check store/latest", word)
	}
	var names []string
	for _, c := range commands {
		names = append(names, c.Name)
	}
	return fmt.Errorf("unknown command %q%s", word, suggest.DidYouMean(word, names))
}

// flagsFirst moves the positional arguments behind the flags and "--". Maelstrom accepts them
// anywhere, while kong needs them in one piece.
func flagsFirst(known []*kong.Flag, args []string) []string {
	takesValue := func(word string) bool {
		return slices.ContainsFunc(known, func(f *kong.Flag) bool {
			return !f.IsBool() && (word == "--"+f.Name || word == "-"+string(f.Short))
		})
	}
	var flags, positional []string
	for len(args) > 0 {
		n := 1
		switch word := args[0]; {
		case word == "--":
			positional, n = append(positional, args[1:]...), len(args)
		case word == "-" || !strings.HasPrefix(word, "-"):
			positional = append(positional, word)
		case !takesValue(word):
			flags = append(flags, word)
		case len(args) == 1:
			return append(flags, word) // kong reports the missing value
		default:
			flags, n = append(flags, word, args[1]), 2
		}
		args = args[n:]
	}
	if len(positional) == 0 {
		return flags
	}
	return slices.Concat(flags, []string{"--"}, positional)
}

// maelstromTest is the command line of maelstrom test.
type maelstromTest options.MaelstromFlags

// Run runs the tests until one is not valid. kong calls it.
func (t maelstromTest) Run() error {
	o, err := options.MaelstromFlags(t).Request()
	if err != nil {
		return err
	}
	ctx, stop := cli.AttendedContext()
	defer stop()
	o.Added.Program = shell.ProgramOf(os.Args[0])
	o.Added.Program.Linked = IsMaelstrom(os.Args[0])
	reported := false
	o.Added.Failed = func(error) { // on a terminal, the answer quotes the error
		reported = printable.IsTerminal(os.Stdout) && printable.IsTerminal(os.Stderr)
	}
	results, err := series.Runner(series.Test).Sequence(ctx, o, os.Stdout)
	last := results[len(results)-1] // Validate requires at least one test
	end := exit.Error(last.Verdict, err)
	if reported {
		code, _ := exit.Describe(end)
		return &cli.ExitError{Code: code}
	}
	return end
}

// maelstromDoc is the command line of maelstrom doc.
type maelstromDoc struct{}

// Run prints the help of every workload. kong calls it.
func (maelstromDoc) Run() error {
	for _, name := range options.Workloads {
		fmt.Println()
		if err := WriteHelp(os.Stdout, name); err != nil {
			return err
		}
	}
	return nil
}
