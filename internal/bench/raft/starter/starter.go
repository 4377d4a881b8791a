// Package starter has the programs from which a student begins the Raft course: for each language,
// one source file with an event loop and empty handlers.
package starter

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"maelraft/internal/base/suggest"
	"maelraft/internal/bench/store/safefile"
)

//go:embed sources/python/node.py sources/go/main.go sources/javascript/node.mjs
var sources embed.FS

// Starter is the starter for one language.
type Starter struct {
	Language string
	Source   string // the name of the source file
	needs    string // what the student must have installed
	bin      string // the name of the program
	module   string // the content of go.mod; "" if the source is the program
}

var starters = []Starter{
	{Language: "python", Source: "node.py", needs: "Python 3.9", bin: "node.py"},
	{
		Language: "go", Source: "main.go", needs: "Go 1.27", bin: "node",
		module: "module node\n\ngo 1.27\n",
	},
	{Language: "javascript", Source: "node.mjs", needs: "Node.js 26", bin: "node.mjs"},
}

// UsualDir is the directory of a starter in the examples of the help and the manual.
const UsualDir = "mine"

// languages returns the languages that have a starter.
func languages() (names []string) {
	for _, s := range starters {
		names = append(names, s.Language)
	}
	return names
}

// Find returns the starter for a language.
func Find(language string) (Starter, error) {
	for _, s := range starters {
		if s.Language == language {
			return s, nil
		}
	}
	return Starter{}, fmt.Errorf("unknown language %q%s; the languages are %s",
		language, suggest.DidYouMean(language, languages()), strings.Join(languages(), ", "))
}

// maxReadmeMiB limits a README that may be a starter's.
const maxReadmeMiB = 1

// Locate returns the starter that Write has put into dir, if there is one.
func Locate(dir string) (Starter, bool) {
	readme, err := safefile.Read(filepath.Join(dir, readmeFile), maxReadmeMiB)
	if err != nil || !strings.HasPrefix(string(readme), readmeTitle) {
		return Starter{}, false
	}
	for _, s := range starters {
		if _, err := os.Stat(filepath.Join(dir, s.Source)); err == nil {
			return s, true
		}
	}
	return Starter{}, false
}

// Command returns the shell command that runs maelraft with some arguments on the starter in dir,
// after building it if necessary. dir must need no quotes.
func (s Starter) Command(dir, args string) string {
	command := "maelraft " + args + " --bin " + dir + "/" + s.bin
	switch {
	case s.module == "":
		return command
	case dir == ".":
		return "go build -o " + s.bin + " && " + command
	}
	return "go build -C " + dir + " -o " + s.bin + " && " + command
}

const readmeFile, readmeTitle = "README.md", "# My Raft\n"

func (s Starter) readme() string {
	return readmeTitle + fmt.Sprintf(`
Fill in the handlers at the top of %s. You need %s or later, and no library.

    maelraft help raft            # the course and its stages
    maelraft help raft-election   # the first assignment
    %s

A failed stage prints what the bench saw, and a report's path. The first command below grades
the first five stages. The second looks for rare bugs, once the fourth stage is passed. It restarts
nodes; without --data-flag it does not, and can be used after the third stage.

    %s
    %s
`, "`"+s.Source+"`", s.needs, s.Command(".", "test --challenge raft-election"),
		s.Command(".", "test --challenge raft"), s.Command(".", "search --data-flag=--data-dir"))
}

// file is a file of a starter.
type file struct {
	name, text string
	mode       fs.FileMode
}

func (s Starter) files(dir string) ([]file, error) {
	source, err := sources.ReadFile(path.Join("sources", s.Language, s.Source))
	readme := file{readmeFile, s.readme(), 0o666}
	if s.module == "" {
		return []file{{s.Source, string(source), 0o777}, readme}, err
	}
	files := []file{{s.Source, string(source), 0o666}, readme}
	if isInModule(dir) {
		return files, err
	}
	// A go.mod among the sources would take main.go out of this module, and so out of its checks.
	return append(files, file{moduleFile, s.module, 0o666}), err
}

const moduleFile = "go.mod"

// isInModule reports whether dir or a directory above it has a go.mod. Another one would hide the
// starter from that module's builds, and that module's packages from the starter.
func isInModule(dir string) bool {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if _, err := os.Stat(filepath.Join(dir, moduleFile)); err == nil {
		return true
	}
	parent := filepath.Dir(dir)
	return parent != dir && isInModule(parent)
}

// Write creates the starter's files in dir, and dir itself if necessary. After an error it leaves
// none of them behind. If one of them exists, the error is fs.ErrExist.
func (s Starter) Write(dir string) error {
	files, err := s.files(dir)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	for i, f := range files {
		if err := create(filepath.Join(dir, f.name), []byte(f.text), f.mode); err != nil {
			for _, written := range files[:i] {
				err = errors.Join(err, os.Remove(filepath.Join(dir, written.name)))
			}
			return err
		}
	}
	return nil
}

// create writes a file that must not exist yet, and removes it if the write fails.
func create(name string, data []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s: %w", name, fs.ErrExist)
	}
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err := errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return nil
}
