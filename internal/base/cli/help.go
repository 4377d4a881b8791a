package cli

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"maelraft/internal/base/printable"
)

// maxHelpWidth keeps the lines of the help short enough to read on a wide terminal.
const maxHelpWidth = 100

// usualWidth is the width for which the examples in the help are written.
const usualWidth = 80

// FlagGroup is a section of a command's help. If the command has a method FlagGroups() []FlagGroup,
// its help lists the groups and their flags in that order.
type FlagGroup struct {
	Title string
	Flags []string // names without dashes; those that the command lacks are ignored
}

// printHelp prints kong's help, after arranging the parser's model for it. The process exits next.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	options.Compact, options.NoExpandSubcommands, options.FlagsLast = true, true, true
	options.WrapUpperBound, options.ValueFormatter = maxHelpWidth, helpWithDefault
	command := ctx.Selected()
	if command == nil {
		command = ctx.Model.Node
	}
	command.Group = nil // or its subcommands would be listed under the title of its own group
	command.Detail = command.Tag.Get("detail") + "\n\n" + command.Detail
	if codes := exitCodes(command); codes != "" {
		command.Detail += "\n\nExit codes: " + codes + "."
	}
	command.Detail = strings.TrimSpace(command.Detail)
	for _, f := range command.Flags {
		setPlaceholder(f)
	}
	if c, ok := command.Target.Interface().(interface{ FlagGroups() []FlagGroup }); ok {
		groupFlags(ctx.Model, command, c.FlagGroups())
	}
	if screen := printable.ScreenOf(ctx.Stdout); screen.IsTerminal() && screen.Columns < usualWidth {
		return printNarrowHelp(options, ctx, screen)
	}
	return kong.DefaultHelpPrinter(options, ctx)
}

// printNarrowHelp also fits the lines that kong does not wrap, such as the examples.
func printNarrowHelp(options kong.HelpOptions, ctx *kong.Context, screen printable.Screen) error {
	terminal, text := ctx.Stdout, &strings.Builder{}
	ctx.Stdout, options.WrapUpperBound = text, screen.Columns
	defer func() { ctx.Stdout = terminal }()
	if err := kong.DefaultHelpPrinter(options, ctx); err != nil {
		return err
	}
	return printable.Print(terminal, text.String())
}

// exitCodes returns the tag "exit" of a command, or else of the nearest command above it.
func exitCodes(command *kong.Node) string {
	for ; command.Parent != nil; command = command.Parent {
		if codes := command.Tag.Get("exit"); codes != "" {
			return codes
		}
	}
	return ""
}

// setPlaceholder names the value of a flag where kong would print the default in its place, so that
// all defaults are shown in one way.
func setPlaceholder(f *kong.Flag) {
	switch {
	case f.PlaceHolder != "" || !f.HasDefault:
	case f.Target.Type() == durationType:
		f.PlaceHolder = "DURATION"
	case f.Target.CanInt() || f.Target.CanUint() || f.Target.CanFloat():
		f.PlaceHolder = "N"
	default:
		f.PlaceHolder = "VALUE"
	}
}

// helpWithDefault returns the help of a flag or argument, ending with its default if it has one.
// Where a default of 0 only stands for another value, the help names that value itself.
func helpWithDefault(v *kong.Value) string {
	help, value := kong.DefaultHelpValueFormatter(v), v.Default
	if v.IsBool() {
		value = map[string]string{"true": "on", "false": "off"}[value]
	}
	if value == "0" && strings.Contains(help, "Default: ") {
		return help
	}
	if sentence := "Default: " + value + "."; value != "" && !strings.HasSuffix(help, sentence) {
		return help + " " + sentence
	}
	return help
}

// groupFlags sorts the flags of a command into groups. The remaining flags come last, with those of
// the program, such as --help.
func groupFlags(app *kong.Application, command *kong.Node, groups []FlagGroup) {
	rest := command.Flags
	if command != app.Node {
		rest, app.Flags = slices.Concat(rest, app.Flags), nil
	}
	command.Flags = nil
	for _, g := range groups {
		for _, name := range g.Flags {
			isNamed := func(f *kong.Flag) bool { return f.Name == name }
			if i := slices.IndexFunc(rest, isNamed); i >= 0 {
				rest[i].Group = &kong.Group{Key: g.Title, Title: g.Title + ":"}
				command.Flags = append(command.Flags, rest[i])
				rest = slices.Delete(rest, i, i+1)
			}
		}
	}
	for _, f := range rest {
		f.Group = &kong.Group{Key: "other", Title: "Other flags:"}
	}
	command.Flags = append(command.Flags, rest...)
}
