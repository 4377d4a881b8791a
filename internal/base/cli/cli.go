// Package cli is the command-line plumbing that maelraft shares with the programs built on
// maelstrom.Main: parsing with kong, errors, exit codes and signals.
package cli

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"maelraft/internal/base/printable"
	"maelraft/internal/base/suggest"
	"maelraft/internal/base/version"
)

// The exit codes for errors are those of Maelstrom.
const (
	exitBadArguments = 254
	exitFailed       = 255
)

// ExitError is an error with an exit code. Without Err, the process exits silently.
type ExitError struct {
	Code int
	Err  error
}

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *ExitError) Unwrap() error { return e.Err }

// BadArguments gives an error the exit code for a wrong command line.
func BadArguments(err error) error { return &ExitError{exitBadArguments, err} }

// NewParser returns a parser that fills in the struct to which commands points. The help shows
// each default, the groups of a command's flags (see FlagGroup), and two more tags of a command:
// "detail" continues its summary, and "exit" lists its exit codes. A flag with the tag unit:"s" or
// unit:"ms" is a time, which may be a number of that unit or have a unit of its own.
func NewParser(name string, commands any, options ...kong.Option) *kong.Kong {
	replaceable := []kong.Option{
		kong.Help(printHelp), kong.TypeMapper(durationType, kong.MapperFunc(duration)),
	}
	options = append(replaceable, options...)
	options = append(options, kong.Name(name), kong.Vars{"version": versionLine(name)},
		kong.KindMapper(reflect.Float64, kong.MapperFunc(number)))
	for kind := reflect.Int; kind <= reflect.Uint64; kind++ { // all signed and unsigned sizes
		options = append(options, kong.KindMapper(kind, kong.MapperFunc(number)))
	}
	return kong.Must(commands, options...)
}

// Run parses the process's arguments and runs the command. After an error it exits the process.
// If the arguments are not valid, it first calls the command's method Refused(error), if any.
func Run(parser *kong.Kong) { RunArgs(parser, os.Args[1:]) }

// RunArgs is Run with other arguments than those of the process.
func RunArgs(parser *kong.Kong, args []string) {
	asksForHelp := len(args) == 2 && args[0] == "help"
	if asksForHelp && slices.Contains(commandNames(parser.Model.Node), args[1]) {
		args = []string{args[1], "--help"}
	}
	command, err := parser.Parse(args)
	if err != nil && asksForVersion(parser.Model, args) {
		command, err = parser.Parse([]string{"--version"})
	}
	if err == nil {
		err = refuseEmpty(command)
	}
	if err != nil {
		if parse, ok := errors.AsType[*kong.ParseError](err); ok {
			command = parse.Context
		}
		err = BadArguments(explain(parser.Model, args, err))
		notifyRefused(command, err)
		Exit(parser.Model.Name, err)
	}
	if err := command.Run(); err != nil {
		Exit(parser.Model.Name, err)
	}
}

// asksForVersion reports whether the arguments are the word version, in a program with --version.
func asksForVersion(app *kong.Application, args []string) bool {
	isVersion := func(f *kong.Flag) bool { return f.Name == "version" }
	return slices.Equal(args, []string{"version"}) && slices.ContainsFunc(app.Flags, isVersion) &&
		!slices.Contains(commandNames(app.Node), "version")
}

// notifyRefused lets the selected command report an error in its arguments in its own format.
func notifyRefused(command *kong.Context, err error) {
	if command == nil || command.Selected() == nil {
		return
	}
	if c, ok := command.Selected().Target.Interface().(interface{ Refused(error) }); ok {
		c.Refused(err)
	}
}

// Exit prints an error on stderr and exits the process, with code 255 unless it is an *ExitError.
func Exit(name string, err error) {
	exit := &ExitError{exitFailed, err}
	errors.As(err, &exit)
	if exit.Err != nil {
		_ = printable.Print(os.Stderr, name+": "+ErrorText(exit.Err)+"\n") // nowhere to report it
	}
	os.Exit(exit.Code)
}

// ErrorText returns the message of an error for a terminal. The message may quote a node or a file,
// so control characters are escaped, and further lines are indented so that none passes for a verdict.
func ErrorText(err error) string {
	return strings.ReplaceAll(printable.Lines(err.Error()), "\n", "\n  ")
}

// missingValue matches kong's errors for a flag without a value at the end of the command line.
var missingValue = regexp.MustCompile(
	`^(expected .* but got "EOL" \(<EOL>\)|missing value, expecting .*)$`)

// explain improves the error for a command line. If that begins with no command, kong has parsed it
// as arguments of the default command.
func explain(app *kong.Application, args []string, err error) error {
	if len(args) == 0 {
		return err
	}
	if flag, cause, _ := strings.Cut(err.Error(), ": "); missingValue.MatchString(cause) {
		return fmt.Errorf("%s needs a value", flag)
	}
	for _, c := range app.Children {
		if c.Name == args[0] {
			return explainCommand(app, c, args[1:], err)
		}
	}
	if !strings.HasPrefix(args[0], "-") {
		return fmt.Errorf("%s is not a command%s: %s --help lists them",
			args[0], suggest.DidYouMean(args[0], commandNames(app.Node)), app.Name)
	}
	name, _, _ := strings.Cut(strings.TrimLeft(args[0], "-"), "=")
	isNamed := func(f *kong.Flag) bool { return f.Name == name || string(f.Short) == name }
	if app.DefaultCmd != nil && slices.ContainsFunc(app.DefaultCmd.Flags, isNamed) {
		return err
	}
	for _, c := range app.Children {
		if slices.ContainsFunc(c.Flags, isNamed) {
			return fmt.Errorf("%w: it is an option of %s %s", err, app.Name, c.Name)
		}
	}
	return err
}

// explainCommand improves the error for a missing subcommand, and for an option of the node that
// stands among those of a command that starts nodes.
func explainCommand(app *kong.Application, command *kong.Node, args []string, err error) error {
	subcommands := commandNames(command)
	if len(subcommands) > 0 && len(args) > 0 && !slices.Contains(subcommands, args[0]) {
		return fmt.Errorf("%w: %s must be followed by one of %s",
			err, command.Name, strings.Join(subcommands, ", "))
	}
	flag, isUnknown := strings.CutPrefix(err.Error(), "unknown flag --")
	flag, _, _ = strings.Cut(flag, ",") // kong may add a suggestion
	isNamed := func(f *kong.Flag) bool { return f.Name == flag }
	isNodeArgs := func(p *kong.Positional) bool { return p.Name == "node-args" }
	if isUnknown && slices.ContainsFunc(command.Positional, isNodeArgs) &&
		app.DefaultCmd != nil && slices.ContainsFunc(app.DefaultCmd.Flags, isNamed) {
		return fmt.Errorf("unknown flag --%s: it is an option of the node, and those come last, "+
			"after --, as in %s ... -- --%[1]s", flag, command.Name)
	}
	return err
}

func commandNames(parent *kong.Node) (names []string) {
	for _, c := range parent.Children {
		names = append(names, c.Name)
	}
	return names
}

// versionLine returns the output of --version.
func versionLine(name string) string {
	return fmt.Sprintf("%s %s, %s", name, version.String(), runtime.Version())
}

// refuseEmpty rejects empty values. An unset "$DIR" in a script must not count as a flag that was
// left out: a node would run without its directory, and the bench would test another program.
func refuseEmpty(command *kong.Context) error {
	for _, p := range command.Path {
		var value *kong.Value
		switch {
		case p.Flag != nil:
			value = p.Flag.Value
		case p.Positional != nil:
			value = p.Positional
		default:
			continue
		}
		if value.Target.Kind() == reflect.String && value.Target.String() == "" {
			return fmt.Errorf("%s is empty: leave it out, or give it a value", value.ShortSummary())
		}
	}
	return nil
}
