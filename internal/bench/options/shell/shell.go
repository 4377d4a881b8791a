// Package shell writes the command lines that the bench prints, so that a user can paste them into
// a POSIX shell.
package shell

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"unicode"
)

// Program is the name by which the user has started maelraft. The zero value stands for "maelraft".
type Program struct {
	// Name has the words that start the program again.
	Name string
	// Linked means that the program is named maelstrom, so Name replaces "maelraft maelstrom".
	Linked bool
}

// ProgramOf returns the program that has a given name on the command line. That may not be in PATH,
// and by default the program is also the node under test. The executable of "go run" does not
// outlast the command.
func ProgramOf(typed string) Program {
	switch {
	case !strings.Contains(typed, "go-build"):
		return Program{Name: Quote(typed)}
	case strings.TrimSuffix(filepath.Base(typed), ".exe") == "maelraft":
		return Program{Name: "go run maelraft"}
	}
	return Program{Name: "maelraft"}
}

// Pasteable returns a command of maelraft with the program named as the user has named it.
func (p Program) Pasteable(command string) string {
	name := "maelraft "
	if p.Linked {
		name += "maelstrom "
	}
	if arguments, ok := strings.CutPrefix(command, name); ok && p.Name != "" {
		return p.Name + " " + arguments
	}
	return command
}

// Join returns a command line: words that are already quoted, and the nodes' arguments.
func Join(words, nodeArgs []string) string {
	if len(nodeArgs) > 0 {
		words = append(words, "--")
	}
	for _, arg := range nodeArgs {
		words = append(words, Quote(arg))
	}
	return strings.Join(words, " ")
}

// Flag returns a flag with its value, quoted for a shell. A value that begins with a dash is
// joined to the flag, because the parser would take it for another flag.
func Flag(name string, value any) string {
	text := fmt.Sprint(value)
	switch value := value.(type) {
	case bool:
		return name
	case []string:
		text = strings.Join(value, ",")
	}
	if strings.HasPrefix(text, "-") {
		return name + "=" + Quote(text)
	}
	return name + " " + Quote(text)
}

// Quote quotes a word for a POSIX shell if it needs that.
func Quote(word string) string {
	plain := func(r rune) bool {
		isAlphanumeric := r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
		return isAlphanumeric || strings.ContainsRune("_-./:=,+@%", r)
	}
	if word != "" && strings.IndexFunc(word, func(r rune) bool { return !plain(r) }) < 0 {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// Path returns a path as an argument in a shell, where it must not look like an option.
func Path(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return Quote(path)
}

// LocalPath returns a path that names a file, and is not looked up in PATH.
func LocalPath(bin string) string {
	if filepath.Base(bin) == bin {
		return "." + string(filepath.Separator) + bin
	}
	return bin
}

// IsSelf reports whether bin is the running executable.
func IsSelf(bin string) bool {
	self, err := os.Executable()
	return err == nil && filepath.Clean(self) == filepath.Clean(bin)
}
