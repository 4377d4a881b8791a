package proc

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// headSize is how many bytes of a program are inspected. No system reads more of a #! line.
const headSize = 512

// readHead returns the start of a file, or "": a program may be executable without being readable.
func readHead(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return "" // opening a named pipe would block
	}
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, headSize))
	return string(head)
}

// inspectFile is inspectPath with advice for the file that --bin names.
func inspectFile(bin string) string {
	why := inspectPath(bin)
	if why == "" {
		return ""
	}
	if _, err := os.Lstat(bin); err != nil {
		return why + commandAdvice(bin)
	}
	if isPlainSource(bin, readHead(bin)) {
		return needsCompiler // chmod would only lead to the next error
	}
	return why
}

// inspectPath finds what keeps a file from being executed, whatever it contains.
func inspectPath(path string) string {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return describeMissing(path, err)
	case info.IsDir():
		return "is a directory"
	case !info.Mode().IsRegular():
		return "is not a regular file"
	case runtime.GOOS == "windows":
		return ""
	case info.Mode()&0o111 == 0:
		return "is not executable: chmod +x makes it so"
	}
	absolute, _ := filepath.Abs(path)
	if _, err := exec.LookPath(absolute); errors.Is(err, fs.ErrPermission) {
		return "may not be executed, although its mode is " + info.Mode().String() +
			": its file system is mounted noexec, or this user lacks the permission"
	}
	return ""
}

// describeMissing explains the error of os.Stat.
func describeMissing(path string, err error) string {
	why := "cannot be accessed: "
	if errors.Is(err, fs.ErrNotExist) {
		why = "is missing: "
	}
	why += cmp.Or(errors.Unwrap(err), err).Error()
	if target, err := os.Readlink(path); err == nil {
		return "is a symbolic link to " + target + ", which " + why
	}
	return why
}

// inspectDir inspects a working directory.
func inspectDir(dir string) string {
	if dir == "" {
		return ""
	}
	_, err := os.Stat(dir + "/.") // which also fails for a directory that cannot be entered
	if err == nil {
		return ""
	}
	why := describeMissing(dir, err)
	if dir == os.Getenv("TMPDIR") {
		why += " (TMPDIR names it)"
	}
	return why
}

// commandAdvice returns advice if a missing file is a command line, and otherwise "". A space alone
// does not make it one: its first word must be a program.
func commandAdvice(bin string) string {
	words := strings.Fields(bin)
	if len(words) == 0 {
		return ""
	}
	if _, err := exec.LookPath(words[0]); err != nil {
		return ""
	}
	const rule = ". --bin takes the path of one file, not the name of a command or its arguments: "
	if len(words) == 2 && interpreters[filepath.Ext(words[1])] != "" {
		script := words[1]
		if filepath.Base(script) == script {
			script = "./" + script
		}
		return rule + "make the script executable and name it instead, as in --bin " + script
	}
	return rule + "put the arguments after --, or name a script that runs the command"
}
