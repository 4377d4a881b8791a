// Package completion generates the completion scripts of bash, zsh and fish from a kong model.
// The scripts are static: completing a word does not run the program.
package completion

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// Script returns the completion script of a program for a shell. Names of commands, flags and
// values must need no quoting; help texts may have any characters.
func Script(shell string, app *kong.Application) (string, error) {
	write, ok := map[string]func(*strings.Builder, string, []command){
		"bash": writeBash, "zsh": writeZsh, "fish": writeFish,
	}[shell]
	if !ok {
		return "", fmt.Errorf("unknown shell %q: the shells are bash, zsh and fish", shell)
	}
	var b strings.Builder
	write(&b, app.Name, commands(app.Name, app.Node))
	return b.String(), nil
}

// command is what may follow the program's name or one of its commands.
type command struct {
	path        string // such as "maelraft member add"
	subcommands []word
	flags       []flag
	arguments   values
}

// word is a name with its description.
type word struct{ name, help string }

type flag struct {
	word
	short  string  // one letter, or ""
	values *values // nil if the flag takes no value
}

// values is what a flag or an argument accepts. The zero value offers nothing.
type values struct {
	words  []string
	isList bool // several words may be joined with commas
	files  bool
}

func (v values) String() string { return strings.Join(v.words, " ") }

// commands returns a node of the model and all commands below it.
func commands(path string, node *kong.Node) []command {
	c := command{path: path, flags: flags(node)}
	if node.DefaultCmd != nil { // its flags need no command
		c.flags = flags(node.DefaultCmd)
	}
	for _, p := range node.Positional {
		v := valuesOf(node, p)
		c.arguments.words = append(c.arguments.words, v.words...)
		c.arguments.files = c.arguments.files || v.files
	}
	var below []command
	for _, child := range node.Children {
		if !child.Hidden {
			c.subcommands = append(c.subcommands, word{child.Name, firstSentence(child.Help)})
			below = append(below, commands(path+" "+child.Name, child)...)
		}
	}
	return append([]command{c}, below...)
}

// flags returns the visible flags of a command, with those that it inherits.
func flags(node *kong.Node) (all []flag) {
	for _, f := range slices.Concat(node.AllFlags(true)...) {
		next := flag{word: word{f.Name, firstSentence(f.Help)}}
		if f.Short != 0 {
			next.short = string(f.Short)
		}
		if !f.IsBool() {
			v := valuesOf(node, f.Value)
			next.values = &v
		}
		all = append(all, next)
		if f.Tag.Negatable != "" {
			all = append(all, flag{word: word{"no-" + f.Name, "Turn off --" + f.Name}})
		}
	}
	return all
}

// valuesOf returns the values that the command or an enum tag lists. Other arguments are completed
// as file names. The placeholder of a flag tells whether it takes a file or a list.
func valuesOf(node *kong.Node, value *kong.Value) values {
	var v values
	if c, ok := node.Target.Interface().(interface{ Completions() map[string][]string }); ok {
		v.words = c.Completions()[value.Name]
	}
	if v.words == nil && value.Enum != "" {
		v.words = value.EnumSlice()
	}
	if value.Flag == nil {
		v.files = v.words == nil && (value.IsSlice() || value.Target.Kind() == reflect.String)
		return v
	}
	v.isList = slices.Contains([]string{"LIST", "NAMES"}, value.Flag.PlaceHolder)
	v.files = slices.Contains([]string{"PATH", "FILE", "DIR"}, value.Flag.PlaceHolder)
	return v
}

// firstSentence shortens a help text to what fits beside a name in a menu.
func firstSentence(help string) string {
	for _, end := range []string{". ", "; ", ", for example", ", such as", ", as in"} {
		help, _, _ = strings.Cut(help, end)
	}
	return strings.TrimSuffix(help, ".")
}

// paths returns the paths of all commands, each in quotes.
func paths(all []command) (quoted []string) {
	for _, c := range all {
		quoted = append(quoted, "'"+c.path+"'")
	}
	return quoted
}
