package programs_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/alecthomas/kong"

	"maelraft/maelstrom/workbench"
)

// calls counts the calls of a program's hooks.
type calls struct{ reset, resolve, before, after int }

// shared has the flags and the hooks that a program's commands have in common.
type shared struct {
	Student string
	calls   calls
}

func (s *shared) BeforeReset() error   { s.calls.reset++; return nil }
func (s *shared) BeforeResolve() error { s.calls.resolve++; return nil }
func (s *shared) BeforeApply() error   { s.calls.before++; return nil }

func (s *shared) AfterApply() error {
	s.calls.after++
	if s.Student == "" {
		return errors.New("--student is required")
	}
	return nil
}

type (
	Shared = shared // gives the embedded field an exported name

	level2 struct{ shared }
	level3 struct{ level2 }
	level4 struct{ level3 }
	level5 struct{ level4 }
)

// embedding is a command that contains TestCommand and has hooks of its own.
type embedding struct {
	command any
	options *workbench.Options
	calls   *calls
}

func embeddings() map[string]embedding {
	var (
		beside struct {
			shared
			workbench.TestCommand
		}
		exported struct {
			workbench.TestCommand
			Shared
		}
		deep struct {
			level5
			workbench.TestCommand
		}
		named struct {
			shared
			Test workbench.TestCommand `embed:""`
		}
		pointer struct {
			shared
			*workbench.TestCommand `embed:""`
		}
	)
	kong.Must(&pointer) // allocates the command
	return map[string]embedding{
		"beside":   {&beside, &beside.Options, &beside.calls},
		"exported": {&exported, &exported.Options, &exported.calls},
		"deep":     {&deep, &deep.Options, &deep.calls},
		"named":    {&named, &named.Test.Options, &named.calls},
		"pointer":  {&pointer, nil, &pointer.calls},
	}
}

func (e embedding) parse(args ...string) error {
	_, err := kong.Must(e.command).Parse(args)
	return err
}

func writePlan(t *testing.T, path, plan string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(plan), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestRelease9CallsTheHooksOfTheProgram(t *testing.T) {
	for name, e := range embeddings() {
		err := e.parse("--student", "ann")
		if err != nil || *e.calls != (calls{1, 1, 1, 1}) {
			t.Errorf("%s: %v after the calls %+v", name, err, *e.calls)
		}
		if e.parse() == nil {
			t.Errorf("%s: the hook's error is lost", name)
		}
	}
}

// echoNode replies to init and to echo. Its clients send one request at a time.
const echoNode = `#!/usr/bin/env python3
import json, sys
for line in sys.stdin:
    m = json.loads(line)
    body = {"type": m["body"]["type"] + "_ok", "in_reply_to": m["body"]["msg_id"]}
    if "echo" in m["body"]:
        body["echo"] = m["body"]["echo"]
    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": body}), flush=True)
`

// parseEchoTest returns the options of a short test with a plan.
func parseEchoTest(t *testing.T, plan string) workbench.Options {
	t.Helper()
	node := filepath.Join(t.TempDir(), "node.py")
	if err := os.WriteFile(node, []byte(echoNode), 0o700); err != nil {
		t.Fatal(err)
	}
	var program struct{ workbench.TestCommand }
	_, err := kong.Must(&program).Parse([]string{
		"-w", "echo", "--bin", node, "--node-count", "2", "--time-limit", "0.5", "--seed", "1",
		"--store", t.TempDir(), "--nemesis-plan", plan,
	})
	if err != nil {
		t.Fatal(err)
	}
	return program.Options
}

// wantPlayed runs a test, and requires that its stored plan is the given one.
func wantPlayed(t *testing.T, o workbench.Options, plan string) {
	t.Helper()
	result, err := workbench.Run(context.Background(), o, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	played, err := os.ReadFile(filepath.Join(result.Store, "faults.txt"))
	if string(played) != plan {
		t.Errorf("the test played %q, want %q; error: %v", played, plan, err)
	}
}

func TestRelease9PlaysWhatTheFileContainsAtTheStart(t *testing.T) {
	path := writePlan(t, filepath.Join(t.TempDir(), "plan.txt"), "# no fault yet\n")
	o := parseEchoTest(t, path)
	for _, plan := range []string{"0s end partition n0\n", "0s end loss 1%\n"} {
		writePlan(t, path, plan)
		wantPlayed(t, o, plan)
	}
}

func TestRelease10KeepsAPlanFromAPipe(t *testing.T) {
	const plan = "0s end partition n0\n"
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	_, err = io.WriteString(w, plan)
	if err = errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	o := parseEchoTest(t, fmt.Sprint("/dev/fd/", r.Fd()))
	wantPlayed(t, o, plan)
	wantPlayed(t, o, plan)
}

func TestRelease10ValidatesFlagsWithTheirDefaults(t *testing.T) {
	late := writePlan(t, filepath.Join(t.TempDir(), "plan.txt"), "21s 22s partition n0\n")
	var plain struct{ workbench.TestCommand }
	all := embeddings()
	all["without hooks"] = embedding{command: &plain, options: &plain.Options}
	for name, e := range all {
		parse := func(args ...string) error {
			if e.calls != nil {
				args = append(args, "--student", "ann")
			}
			return e.parse(args...)
		}
		if err := parse("--challenge", "3b", "--concurrency", "1n"); err != nil {
			t.Errorf("%s refuses a flag that fits the challenge: %v", name, err)
		}
		if parse("--nemesis-plan", late, "--time-limit", "20") == nil {
			t.Errorf("%s accepts a fault after the time limit", name)
		}
		if err := parse("--nemesis-plan", late); err != nil {
			t.Errorf("%s refuses a late fault: %v", name, err)
		}
		if e.options != nil && e.options.Validate() == nil {
			t.Errorf("%s: Validate accepts options that Run would refuse", name)
		}
	}
}

func TestRelease10KeepsAPlanWhoseFileIsGone(t *testing.T) {
	const plan = "0s end partition n0\n"
	path := writePlan(t, filepath.Join(t.TempDir(), "plan.txt"), plan)
	o := parseEchoTest(t, path)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	wantPlayed(t, o, plan)
}

func TestRelease10LetsAProgramRunTheStepsOfTheParser(t *testing.T) {
	var command workbench.TestCommand
	args := []string{"--challenge", "3b", "--concurrency", "1n"}
	parsed, err := kong.Trace(kong.Must(&command), args)
	if err != nil {
		t.Fatal(err)
	}
	prepared := errors.Join(parsed.Reset(), command.BeforeApply(parsed))
	_, applied := parsed.Apply()
	if err := errors.Join(prepared, applied, parsed.Validate(), command.AfterApply()); err != nil {
		t.Error(err)
	}
	if command.Validate() == nil {
		t.Error("Validate still uses the defaults of the challenge")
	}
}

func TestRelease9AcceptsEachDefaultAsAnArgument(t *testing.T) {
	parser := kong.Must(&workbench.TestCommand{})
	for _, f := range parser.Model.Flags {
		if !f.HasDefault {
			continue
		}
		if _, err := parser.Parse([]string{"--" + f.Name + "=" + f.Default}); err != nil {
			t.Error(err)
		}
	}
}
