// Command tutorial runs every `maelstrom test` command of Maelstrom's tutorial with Maelstrom's own
// demo nodes, under maelraft, the official tool or both, and prints the exit codes as a table.
//
// With both tools it fails if two exit codes differ; with one, if an exit code is not 0. It needs
// Ruby and Python 3.11. The figures are in results/tester.md.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

var (
	source   = flag.String("source", "", "a checkout of jepsen-io/maelstrom (required)")
	bench    = flag.String("bench", "bin/maelraft", "the maelraft program; empty to leave it out")
	official = flag.String("official", "", "the official maelstrom program; empty to leave it out")
	only     = flag.String("only", "", "run only the commands that match this regular expression")
	out      = flag.String("out", "build/tutorial", "directory for each run's output and store")
	parallel = flag.Int("parallel", 2, "number of concurrent runs")
	list     = flag.Bool("list", false, "print the commands and run nothing")
)

// tool is a program that takes Maelstrom's command line.
type tool struct{ name, path string }

func main() {
	log.SetFlags(0)
	flag.Parse()
	if err := compare(); err != nil {
		log.Fatal("tutorial: ", err)
	}
}

func compare() error {
	commands, err := selectedCommands()
	if err != nil {
		return err
	}
	if *list {
		fmt.Println(strings.Join(commands, "\n"))
		return nil
	}
	if err := os.MkdirAll(*out, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(*out, "run-")
	if err != nil {
		return err
	}
	tools, err := selectedTools(dir)
	if err != nil {
		return err
	}
	codes, err := runAll(dir, tools, commands)
	if err != nil {
		return err
	}
	text, unexpected := table(tools, commands, codes)
	fmt.Print(text)
	if unexpected > 0 {
		return fmt.Errorf("%d of %d commands ended unexpectedly; see %s", unexpected, len(commands), dir)
	}
	return nil
}

func selectedCommands() ([]string, error) {
	if *source == "" {
		return nil, errors.New("-source must name a checkout of jepsen-io/maelstrom")
	}
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return nil, fmt.Errorf("-only: %w", err)
	}
	commands, err := tutorialCommands(os.DirFS(*source))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", *source, err)
	}
	commands = slices.DeleteFunc(commands, func(c string) bool { return !wanted.MatchString(c) })
	if len(commands) == 0 {
		return nil, fmt.Errorf("no command matches %q", *only)
	}
	return commands, nil
}

// selectedTools returns the tools to run. maelraft runs through a link named maelstrom in dir.
func selectedTools(dir string) ([]tool, error) {
	var tools []tool
	if *official != "" {
		path, err := program(*official)
		if err != nil {
			return nil, err
		}
		tools = append(tools, tool{"official", path})
	}
	if *bench != "" {
		path, err := program(*bench)
		if err != nil {
			return nil, err
		}
		link := filepath.Join(dir, "maelstrom")
		if err := os.Symlink(path, link); err != nil {
			return nil, err
		}
		if link, err = filepath.Abs(link); err != nil {
			return nil, err
		}
		tools = append(tools, tool{"maelraft", link})
	}
	if len(tools) == 0 {
		return nil, errors.New("-bench and -official are both empty")
	}
	return tools, nil
}

// program returns the absolute path of an executable.
func program(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil {
		return "", err
	}
	return filepath.Abs(path)
}

// runAll returns the exit codes by command, then by tool.
func runAll(dir string, tools []tool, commands []string) ([][]int, error) {
	codes := make([][]int, len(commands))
	errs := make([]error, len(commands))
	slots := make(chan struct{}, max(*parallel, 1))
	var wg sync.WaitGroup
	for i, command := range commands {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			for _, t := range tools {
				code, err := t.run(filepath.Join(dir, fmt.Sprintf("%02d-%s", i+1, t.name)), command)
				if err != nil {
					errs[i] = err
					return
				}
				log.Printf("%02d %s: exit code %d: %s", i+1, t.name, code, command)
				codes[i] = append(codes[i], code)
			}
		})
	}
	wg.Wait()
	return codes, errors.Join(errs...)
}

// run runs one command in a new directory that links to the demo nodes, and returns the exit code.
func (t tool) run(dir, command string) (int, error) {
	demo, err := filepath.Abs(filepath.Join(*source, "demo"))
	if err != nil {
		return 0, err
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return 0, err
	}
	if err := os.Symlink(demo, filepath.Join(dir, "demo")); err != nil {
		return 0, err
	}
	output, err := os.Create(filepath.Join(dir, "output.txt"))
	if err != nil {
		return 0, err
	}
	defer output.Close()
	cmd := exec.Command(t.path, strings.Fields(command)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, output, output
	err = cmd.Run()
	if cmd.ProcessState == nil {
		return 0, err
	}
	return cmd.ProcessState.ExitCode(), nil
}

// table renders the exit codes in Markdown, and counts the rows where two tools differ or where the
// only tool fails.
func table(tools []tool, commands []string, codes [][]int) (text string, unexpected int) {
	head := []string{"No.", "`maelstrom test`"}
	for _, t := range tools {
		head = append(head, t.name)
	}
	row := func(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }
	text = row(head) + strings.Repeat("|---", len(head)) + "|\n"
	for i, command := range commands {
		cells := []string{strconv.Itoa(i + 1), "`" + strings.TrimPrefix(command, "test ") + "`"}
		for _, code := range codes[i] {
			cells = append(cells, strconv.Itoa(code))
		}
		want, last := 0, len(codes[i])-1
		if last > 0 {
			want = codes[i][0]
		}
		if codes[i][last] != want {
			unexpected++
			cells[len(cells)-1] = "**" + cells[len(cells)-1] + "**"
		}
		text += row(cells)
	}
	return text, unexpected
}
