package workbench

import (
	"errors"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

func TestProgramWithItsOwnParser(t *testing.T) {
	t.Parallel()
	var withOptions struct {
		Options `embed:""`
	}
	var withCommand struct {
		TestCommand `embed:""`
	}
	for program, o := range map[any]*Options{
		&withOptions: &withOptions.Options, &withCommand: &withCommand.Options,
	} {
		parser := kong.Must(program)
		_, err := parser.Parse([]string{"--nemesis-plan", planFile(t, "1 2 kill n5")})
		if err == nil || !strings.HasPrefix(err.Error(), "--nemesis-plan ") {
			t.Errorf("a wrong plan gives %v", err)
		}
		var refusal *kong.ParseError
		if !errors.As(err, &refusal) || refusal.ExitCode() != 80 {
			t.Errorf("%v lacks kong's exit code for wrong usage", err)
		}
		_, err = parser.Parse([]string{"--nemesis-plan", planFile(t, "1 2 kill n4")})
		if err != nil || !o.Kills() || o.Bin != "" {
			t.Errorf("%v; the options are %+v", err, o)
		}
		if o.NodeCount = 4; o.Validate() == nil {
			t.Error("Validate accepts a wrong plan after the parser has returned")
		}
	}
}

// withHook is a program that looks at its options while kong is still parsing.
type withHook struct {
	TestCommand `embed:""`
	saved       Options
	refusal     error
}

func (w *withHook) AfterApply() error {
	w.saved = w.Options
	w.saved.NodeCount = -3
	w.refusal = w.saved.Validate()
	return nil
}

func TestValidateRejectsInsideAndAfterAProgramsHook(t *testing.T) {
	t.Parallel()
	var program withHook
	if _, err := kong.Must(&program).Parse(nil); err != nil {
		t.Fatal(err)
	}
	if later := program.saved.Validate(); program.refusal == nil || later == nil {
		t.Errorf("got %v in the hook, and %v after it", program.refusal, later)
	}
}

func planFile(t *testing.T, plan string) string {
	return writeFile(t, t.TempDir(), "plan.txt", plan)
}
