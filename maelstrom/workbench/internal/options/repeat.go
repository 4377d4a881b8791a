package workbench

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"unicode"
)

// baseCommand is a command line to which commandLine appends flags.
type baseCommand struct {
	words    []string
	defaults Options // the options of the test if no flag follows
	needsBin bool    // --bin has no default; otherwise it is the running executable
	// given lists flags that are repeated even with their default, because they override the
	// options of a series. Their values are those in typed: one test may ignore a flag that matters
	// to the others, and the command runs them all.
	given []string
	typed Options
}

// baseCommand returns the caller's base for the command that repeats the test, or maelraft test.
func (o Options) baseCommand() baseCommand {
	if o.caller.repeat != nil {
		return *o.caller.repeat
	}
	defaults := DefaultOptions()
	if o.Scenario != "" {
		defaults.NodeCount, defaults.TimeLimit = scenarioNodes, scenarioSeconds
	}
	if o.secondsForPlan() != DefaultOptions().TimeLimit {
		defaults.TimeLimit = 0 // the command names the limit, which then survives edits of the plan
	}
	return baseCommand{words: []string{"maelraft", "test"}, defaults: defaults}
}

// commandLine returns the command that repeats a test: the seed and every option that differs from
// its default. It derives the flags from the fields of Options, so a new option cannot be left out.
func commandLine(o Options) string {
	base := o.baseCommand()
	words := slices.Clone(base.words)
	value, normal := reflect.ValueOf(o), reflect.ValueOf(base.defaults)
	for i := range value.NumField() {
		field := value.Type().Field(i)
		if !field.IsExported() || field.Tag.Get("name") == "node-args" {
			continue
		}
		option := value.Field(i).Interface()
		if base.isOverridden(field) {
			option = reflect.ValueOf(base.typed).Field(i).Interface()
		} else if reflect.DeepEqual(option, normal.Field(i).Interface()) {
			continue
		}
		if field.Name == "Bin" && !base.needsBin && o.hasDefaultNode() {
			continue
		}
		if field.Name == "Nodes" && len(o.Cluster) > 0 {
			continue // a running cluster reports its own node names
		}
		words = append(words, flagText(flagName(field), option))
	}
	return joinCommand(words, o.NodeArgs)
}

// isOverridden reports whether an option is repeated as the user has typed it. The seed is always
// the test's own, because --seed 0 draws one.
func (b baseCommand) isOverridden(field reflect.StructField) bool {
	if field.Name == "Seed" || field.Type.Kind() == reflect.Bool {
		return false
	}
	return slices.Contains(b.given, flagName(field))
}

// hasDefaultNode reports whether the test is the same without --bin. That takes more than the same
// executable, because the default node also gets a workload and data directories.
func (o Options) hasDefaultNode() bool {
	if !isSelf(o.Bin) {
		return false
	}
	o.caller = caller{} // its functions are never equal
	without := o
	without.configureOwnNode()
	return reflect.DeepEqual(without, o)
}

// pasteable returns a command of maelraft with the program named as the user has named it.
func (c caller) pasteable(command string) string {
	name := "maelraft "
	if c.linked {
		name += "maelstrom "
	}
	if arguments, ok := strings.CutPrefix(command, name); ok && c.program != "" {
		return c.program + " " + arguments
	}
	return command
}

// isSelf reports whether bin is the running executable.
func isSelf(bin string) bool {
	self, err := os.Executable()
	return err == nil && filepath.Clean(self) == filepath.Clean(bin)
}

// flagName returns the command-line flag of a field of Options.
func flagName(field reflect.StructField) string {
	if name := field.Tag.Get("name"); name != "" {
		return "--" + name
	}
	return "--" + kebab(field.Name)
}

// kebab converts a field name as kong does: NodeCount becomes node-count.
func kebab(name string) string {
	var b strings.Builder
	for i, r := range name {
		if unicode.IsUpper(r) && i > 0 {
			b.WriteByte('-')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}
