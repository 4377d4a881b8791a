package workbench

import (
	"fmt"
	"path/filepath"
	"strings"
	"unicode"
)

// programName returns the words that start the program again, given its name on the command line.
// That may not be in PATH, and by default the program is also the node under test. The executable
// of "go run" does not outlast the command.
func programName(typed string) string {
	switch {
	case !strings.Contains(typed, "go-build"):
		return shellQuote(typed)
	case strings.TrimSuffix(filepath.Base(typed), ".exe") == "maelraft":
		return "go run maelraft"
	}
	return "maelraft"
}

// joinCommand returns a command line: words that are already quoted, and the nodes' arguments.
func joinCommand(words, nodeArgs []string) string {
	if len(nodeArgs) > 0 {
		words = append(words, "--")
	}
	for _, arg := range nodeArgs {
		words = append(words, shellQuote(arg))
	}
	return strings.Join(words, " ")
}

// flagText returns a flag with its value, quoted for a shell. A value that begins with a dash is
// joined to the flag, because the parser would take it for another flag.
func flagText(name string, value any) string {
	text := fmt.Sprint(value)
	switch value := value.(type) {
	case bool:
		return name
	case []string:
		text = strings.Join(value, ",")
	}
	if strings.HasPrefix(text, "-") {
		return name + "=" + shellQuote(text)
	}
	return name + " " + shellQuote(text)
}

// shellQuote quotes a word for a POSIX shell if it needs that.
func shellQuote(word string) string {
	plain := func(r rune) bool {
		isAlphanumeric := r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
		return isAlphanumeric || strings.ContainsRune("_-./:=,+@%", r)
	}
	if word != "" && strings.IndexFunc(word, func(r rune) bool { return !plain(r) }) < 0 {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// pathArgument returns a path as an argument in a shell, where it must not look like an option.
func pathArgument(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return shellQuote(path)
}

// localPath returns a path that names a file, and is not looked up in PATH.
func localPath(bin string) string {
	if filepath.Base(bin) == bin {
		return "." + string(filepath.Separator) + bin
	}
	return bin
}

// mangledFlag returns the flag that a word was before a web page or an editor replaced its hyphens
// with a dash, or "" if the word does not start with a dash.
func mangledFlag(word string) string {
	name := strings.TrimLeft(word, "–—")
	if name == word || name == "" {
		return ""
	}
	if name = strings.TrimLeft(name, "-"); len(name) == 1 {
		return "-" + name
	}
	return "--" + name
}
