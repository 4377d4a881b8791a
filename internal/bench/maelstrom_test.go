package bench

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/series/exit"
)

// parseMaelstrom translates the arguments of maelstrom test as MaelstromMain does.
func parseMaelstrom(args []string) (options.Request, error) {
	var c MaelstromCommands
	parser := cli.NewParser(maelstromName, &c)
	args = flagsFirst(parser.Model.Children[0].Flags, args)
	if _, err := parser.Parse(append([]string{"test"}, args...)); err != nil {
		return options.Request{}, cli.BadArguments(err)
	}
	return options.MaelstromFlags(c.Test).Request()
}

func TestMaelstromNodesAndArguments(t *testing.T) {
	file := writeFile(t, t.TempDir(), "names", "east\r\nwest\n")
	for _, c := range []struct{ line, nodes, args string }{
		{"--node-count 2", "n0 n1", ""},
		{"-n a --node b -nd", "a b d", ""},
		{"--nodes a,b", "a b", ""},
		{"--nodes a,b --node-count 1", "n0", ""},
		{"-n z --node-count=1 --nodes-file FILE", "east west n0 z", ""},
		{"-n a --no-ssh --username u --password p --ssh-private-key k", "a", ""},
		{"-n a --leave-db-running --logging-json --strict-host-key-checking", "a", ""},
		{"fast 7 -n a x,y --log-stderr true", "a", "fast 7 x,y true"},
		{"-n a –-nemesis partition", "a", "–-nemesis partition"},
		{"first -n a -- --rate -1 --", "a", "first --rate -1 --"},
		{"-n a --rate 1 --rate 2 --consistency-models unused", "a", ""},
	} {
		args := strings.Fields("--bin node -w echo " + c.line)
		if i := slices.Index(args, "FILE"); i >= 0 {
			args[i] = file
		}
		o, err := parseMaelstrom(args)
		nodes, got := strings.Join(o.Nodes, " "), strings.Join(o.NodeArgs, " ")
		if err != nil || nodes != c.nodes || got != c.args {
			t.Errorf("%s: nodes %q with arguments %q, %v", c.line, nodes, got, err)
		}
	}
}

// Every flag reaches the options, and the stored command gives the same options again.
func TestMaelstromRepeatCommand(t *testing.T) {
	const line = "--workload txn-rw-register --bin node --topology line --key-count 3 " +
		"--max-txn-length 2 --max-writes-per-key 9 --consistency-models read-committed " +
		"--nodes a,b --concurrency 3n --rate 0.5 --time-limit 7 --latency 8 --latency-dist uniform " +
		"--nemesis partition,kill,pause --nemesis-interval 0.25 --availability total " +
		"--test-count 2 --seed 6 --log-stderr --log-net-send --log-net-recv -- --fast"
	o, err := parseMaelstrom(strings.Fields(line))
	if got := o.Command(); err != nil || got != "maelraft maelstrom test "+line {
		t.Errorf("%s, %v", got, err)
	}
}

func TestMaelstromRefusals(t *testing.T) {
	for line, want := range map[string]int{
		"-w echo":                                  exit.BadArguments,
		"--bin b -w eco":                           exit.BadArguments,
		"--bin b -w echo --node-count 0":           exit.BadArguments,
		"--bin b -w echo --time-limit 1.5":         exit.BadArguments,
		"--bin b -w echo --rate -1":                exit.BadArguments,
		"--bin b -w echo --nemesis partition,loss": exit.BadArguments,
		"--bin b -w echo --nemesis ,":              exit.BadArguments,
		"--bin b -w echo --maelstrom-quirks":       exit.BadArguments,
		"--bin b -w echo arg --topology":           exit.BadArguments,
		"--bin b -w echo --nodes-file absent":      exit.Crashed,
		"--bin b -w lin-kv":                        exit.Crashed, // 1n threads form no block
	} {
		_, err := parseMaelstrom(strings.Fields(line))
		end := &cli.ExitError{Code: exit.Crashed}
		if errors.As(err, &end); err == nil || end.Code != want {
			t.Errorf("%s: exit code %d, want %d: %v", line, end.Code, want, err)
		}
	}
}

// flagsFirst keeps every word after "--", and a second call changes nothing.
func FuzzFlagsFirst(f *testing.F) {
	f.Add("a --bin b c -w echo --log-stderr - -- --rate d")
	f.Add("--bin -- a --rate")
	flags := cli.NewParser(maelstromName, &MaelstromCommands{}).Model.Children[0].Flags
	f.Fuzz(func(t *testing.T, line string) {
		once := flagsFirst(flags, strings.Split(line, " "))
		if twice := flagsFirst(flags, once); !slices.Equal(once, twice) {
			t.Errorf("%q, then %q", once, twice)
		}
		got := flagsFirst(flags, strings.Split("-- "+line, " "))
		if strings.Join(got, " ") != "-- "+line {
			t.Errorf("the arguments for the nodes became %q", got)
		}
	})
}

// The remedy for too many lin-kv nodes names no flag that the user has not typed.
func TestMaelstromTooManyNodes(t *testing.T) {
	_, err := parseMaelstrom(strings.Fields("--bin b -w lin-kv --node-count 11 --concurrency 2n"))
	if err == nil || !strings.HasSuffix(err.Error(), "use fewer nodes, or use maelraft test") {
		t.Errorf("the error is %v", err)
	}
}

func TestIsMaelstrom(t *testing.T) {
	for path, want := range map[string]bool{
		"maelstrom": true, "../tools/maelstrom": true, "Maelstrom.EXE": true,
		"maelraft": false, "maelstrom/maelraft": false, "maelstrom-echo": false,
	} {
		if IsMaelstrom(path) != want {
			t.Errorf("IsMaelstrom(%q) = %v", path, !want)
		}
	}
}
