package proc

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/internal/base/diagnose"
	"maelraft/internal/base/printable"
)

const (
	hasCRLF       = "has a #! line that ends as on Windows (CRLF): save it with Unix line ends"
	needsCompiler = "is source code without a #! line: compile it, " +
		"and name the program that comes out"
)

// interpreters has the usual interpreter for each extension. Names only select the advice.
var interpreters = map[string]string{
	".js": "node", ".pl": "perl", ".py": "python3", ".rb": "ruby", ".sh": "sh",
}

// shebang is a #! line. Its interpreter is empty if a file has none.
type shebang struct{ interpreter, argument string }

// parseShebang splits the first line as Linux does, for which a carriage return is not a space.
func parseShebang(head string) shebang {
	line, _, _ := strings.Cut(head, "\n")
	line, ok := strings.CutPrefix(line, "#!")
	if !ok {
		return shebang{}
	}
	line = strings.Trim(line, " \t")
	if i := strings.IndexAny(line, " \t"); i >= 0 {
		return shebang{line[:i], strings.TrimLeft(line[i:], " \t")}
	}
	return shebang{interpreter: line}
}

func (s shebang) endsInCR() bool { return strings.HasSuffix(s.interpreter+s.argument, "\r") }

// command returns the command that runs a program. Languages in which # starts no comment use a
// first line such as JBang's "///usr/bin/env jbang", which relies on a shell to run the file.
func command(bin string, args []string) *exec.Cmd {
	if hasShellLine(readHead(bin)) && inspectPath(bin) == "" {
		return exec.Command("/bin/sh", append([]string{bin}, args...)...)
	}
	return exec.Command(bin, args...)
}

// hasShellLine reports whether a file starts with a // comment that is also the path of a program.
func hasShellLine(head string) bool {
	if os.PathSeparator != '/' || !strings.HasPrefix(head, "//") {
		return false
	}
	return inspectPath(strings.Fields(head)[0]) == ""
}

// isText reports whether head starts a text file. Executables have zeros in their first bytes.
func isText(head string) bool { return head != "" && !strings.Contains(head, "\x00") }

// isPlainSource reports whether a file is in a compiled language and does not say what runs it.
func isPlainSource(bin, head string) bool {
	if !isText(head) || strings.HasPrefix(head, "#!") || hasShellLine(head) {
		return false
	}
	sources := []string{".c", ".cc", ".cpp", ".cs", ".go", ".hs", ".java", ".kt", ".rs"}
	return slices.Contains(sources, filepath.Ext(bin))
}

// inspectScript inspects the first line of a text file that is to run in dir.
func inspectScript(dir, bin, head, goos string) string {
	line, encoding := parseShebang(head), diagnose.Encoding([]byte(head))
	switch {
	case line.interpreter != "" && goos == "windows":
		return "starts with #!, which Windows does not support: run maelraft under WSL"
	case line.interpreter != "":
		return inspectInterpreter(dir, line.interpreter)
	case encoding != "" && goos != "windows":
		return encoding + ", but a script must start with #!: " +
			"save it as UTF-8 without a byte order mark"
	case isPlainSource(bin, head):
		return needsCompiler
	case goos == "windows", !isText(head), hasShellLine(head):
		return ""
	case strings.HasPrefix(strings.TrimSpace(head), "#!/"):
		return "has white space before its #! line, which must start at the first byte"
	}
	return "names no interpreter: its first line must say what runs it, as in #!/usr/bin/env " +
		cmp.Or(interpreters[filepath.Ext(bin)], "python3")
}

func inspectInterpreter(dir, name string) string {
	path, note := name, ""
	if !filepath.IsAbs(name) {
		path, _ = filepath.Abs(filepath.Join(dir, name))
		note = ". A relative path starts at the node's working directory: give the full path"
	}
	why := inspectPath(path)
	if why == "" {
		return ""
	}
	if strings.HasSuffix(name, "\r") {
		return hasCRLF
	}
	return printable.Sprintf("names the interpreter %s, which %s%s", name, why, note)
}

// inspectEnv repeats the search of "#!/usr/bin/env name". A trial start would not show its failure,
// because env itself starts.
func inspectEnv(head string) string {
	line := parseShebang(head)
	name := line.argument
	if filepath.Base(line.interpreter) != "env" || name == "" {
		return ""
	}
	if name[0] == '-' || strings.ContainsAny(name, " \t=/") || os.Getenv("PATH") == "" {
		return "" // only env knows what it will run
	}
	if _, err := exec.LookPath(name); !errors.Is(err, exec.ErrNotFound) {
		return ""
	}
	if line.endsInCR() {
		return hasCRLF
	}
	return fmt.Sprintf("names the interpreter %q, which is not in PATH", name)
}
