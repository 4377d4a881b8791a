package main

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"maelraft/scripts/compat"
)

func TestEveryIntegerFlagReadsLeadingZerosAsDecimal(t *testing.T) {
	numbers := map[string]string{"010": "10", "09": "9", "0": "0", "0x10": "16"}
	for _, command := range newParser(&commands{}).Model.Children {
		for _, f := range command.Flags {
			kind := f.Target.Type()
			isInteger := f.Target.CanInt() || f.Target.CanUint()
			if !isInteger || kind.PkgPath() != "" {
				continue // a named type, such as a log level, has its own syntax
			}
			for text, want := range numbers {
				got := reflect.New(kind).Elem()
				if err := f.Parse(kong.Scan(text), got); err != nil || fmt.Sprint(got) != want {
					t.Errorf("%s --%s %s: got %v, %v", command.Name, f.Name, text, got, err)
				}
			}
		}
	}
}

func TestFlagsOfTheLatestRelease(t *testing.T) {
	release, err := compat.Latest()
	if err != nil {
		t.Fatal(err)
	}
	breaks, err := release.Breaks(".")
	if err != nil {
		t.Fatal(err)
	}
	flags, err := release.Flags("scripts/compat")
	if err != nil || len(flags) == 0 {
		t.Fatalf("%s has no recorded flags (%v): run make compat-record", release, err)
	}
	parser := newParser(&commands{})
	for _, old := range flags {
		name := old.Command + " --" + old.Name
		if breaks.Include(name) || breaks.Include("--"+old.Name) {
			continue
		}
		if err := checkReleasedFlag(parser, old); err != nil {
			t.Errorf("%s: %v; %s", name, err, release.HowToList(name))
		}
	}
}

// checkReleasedFlag returns how the flag of a release has stopped working, or nil.
func checkReleasedFlag(parser *kong.Kong, old compat.Flag) error {
	f := findFlag(parser.Model, old.Command, old.Name)
	switch {
	case f == nil:
		return errors.New("the flag was removed")
	case old.Short != "" && old.Short != string(f.Short):
		return fmt.Errorf("-%s was removed", old.Short)
	case old.Negatable && f.Tag.Negatable == "":
		return errors.New("the --no- form was removed")
	case old.Switch != f.IsBool():
		return errors.New("whether it takes a value has changed")
	case old.Default != f.Default:
		return fmt.Errorf("the default changed from %q to %q", old.Default, f.Default)
	}
	values := old.Values
	if old.Default != "" {
		values = append(values, old.Default)
	}
	for _, value := range values {
		args := slices.Concat(strings.Fields(old.Command), requiredArguments[old.Command])
		if _, err := parser.Parse(append(args, "--"+old.Name+"="+value)); err != nil {
			return fmt.Errorf("%s refuses the value %q: %w", old.Command, value, err)
		}
	}
	return nil
}

// requiredArguments make a command line valid. It is only parsed, never run.
var requiredArguments = map[string][]string{
	"check": {"file"},
	"certs": {"dir", "n1=127.0.0.1"},
	"serve": {"--id", "n1", "--peers", "n1=127.0.0.1:4000"},
	"wrap":  {"--data-dir", "dir", "--client", "client", "server"},

	"replay":          {"file"},
	"status":          {"127.0.0.1:4000"},
	"backup":          {"127.0.0.1:4000", "file"},
	"restore":         {"file", "--id", "n1", "--peers", "n1=127.0.0.1:4000"},
	"member list":     {"127.0.0.1:4000"},
	"member add":      {"127.0.0.1:4000", "n2=127.0.0.1:4001"},
	"member remove":   {"127.0.0.1:4000", "n2"},
	"member transfer": {"127.0.0.1:4000"},
}

func findFlag(app *kong.Application, commandName, name string) *kong.Flag {
	command := app.Node
	for word := range strings.FieldsSeq(commandName) {
		i := slices.IndexFunc(command.Children, func(n *kong.Node) bool { return n.Name == word })
		if i < 0 {
			return nil
		}
		command = command.Children[i]
	}
	for _, f := range slices.Concat(command.AllFlags(false)...) {
		if f.Name == name || slices.Contains(f.Aliases, name) {
			return f
		}
	}
	return nil
}

func TestTimesTakeAUnitOrKeepTheirOwn(t *testing.T) {
	timeLimit := func(c *commands) any { return c.Test.TimeLimit }
	latency := func(c *commands) any { return c.Test.Latency }
	clientTimeout := func(c *commands) any { return c.Serve.ClientTimeout }
	timeout := func(c *commands) any { return c.Backup.Timeout }
	for _, row := range []struct {
		line string
		read func(*commands) any
		want any
	}{
		{"test --time-limit 20", timeLimit, 20.0},
		{"test --time-limit 1m30s", timeLimit, 90.0},
		{"test --time-limit=500ms", timeLimit, 0.5},
		{"test --latency 010", latency, 10},
		{"test --latency 0x10", latency, 16},
		{"test --latency 0.1s", latency, 100},
		{"serve --local 1 --client-timeout 5s", clientTimeout, 5000},
		{"--heartbeat 20ms", func(c *commands) any { return c.Node.Heartbeat }, 20},
		{"backup 127.0.0.1:1 file", timeout, time.Minute},
		{"backup 127.0.0.1:1 file --timeout 5", timeout, 5 * time.Second},
		{"backup 127.0.0.1:1 file --timeout=1.5", timeout, 1500 * time.Millisecond},
		{"backup 127.0.0.1:1 file --timeout 2m", timeout, 2 * time.Minute},
	} {
		c := &commands{}
		_, err := newParser(c).Parse(strings.Fields(row.line))
		if err != nil || row.read(c) != row.want {
			t.Errorf("%s: got %v, %v, want %v", row.line, row.read(c), err, row.want)
		}
	}
}

func TestEveryTimeHasAUnit(t *testing.T) {
	speaksOfTime := regexp.MustCompile(`in (ms|milliseconds|seconds)\b`)
	for name, command := range allCommands() {
		for _, f := range command.Flags {
			_, isDuration := f.Target.Interface().(time.Duration)
			isTime := isDuration || speaksOfTime.MatchString(f.Help)
			if isTime != f.Tag.Has("unit") {
				t.Errorf("%s --%s: it is a time: %v, but its unit is %q",
					name, f.Name, isTime, f.Tag.Get("unit"))
			}
		}
	}
}
