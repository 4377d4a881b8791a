// Command maelraft is a node of Maelstrom that serves lin-kv on Raft, with "test" a bench that
// tests this or any other node, with "serve" a real cluster of such nodes, which "status" shows,
// with "certs" the certificates for it, with "attach" the way for tests of others to such a
// cluster, with "check" a checker of the histories that tests leave, with "inspect" a look into a
// node's data directory, and with "help" a guide for those who write nodes.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"reflect"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/alecthomas/kong"

	"maelraft/maelstrom"
	"maelraft/maelstrom/transport"
	"maelraft/maelstrom/workbench"
)

// commands is the command line. Maelstrom starts a node without arguments, so that is the default.
type commands struct {
	Version kong.VersionFlag     `help:"Show the version."`
	Test    test                 `cmd:"" help:"Test nodes as 'maelstrom test' does. Exit codes: 0 valid, 1 invalid, 2 unknown, 254 bad arguments, 255 no verdict."`
	Help    help                 `cmd:"" help:"Tell what a node has to understand: maelraft help broadcast, and so on. Alone it lists the topics."`
	Check   check                `cmd:"" help:"Check histories of 'maelstrom test' or 'maelraft test'. Exit codes: 0 valid, 1 invalid, 2 unknown, 254 bad arguments or a file that is not a history."`
	Serve   serve                `cmd:"" help:"Run nodes as a real cluster, on this machine or on several: they talk over TCP, and clients by HTTP. Exit codes: 0 ended by a signal, 254 bad arguments, 255 the node has ended."`
	Status  status               `cmd:"" help:"Show the nodes of a running cluster in the columns of 'etcdctl endpoint status', with what is wrong. Exit codes: 0 all is well, 1 something is wrong, 254 bad arguments."`
	Certs   certs                `cmd:"" help:"Make certificates for the nodes of a cluster and for its clients, for --tls. Exit codes: 0 made, 254 bad arguments, 255 not made."`
	Attach  attach               `cmd:"" help:"Be a node that hands requests to a running cluster, so that 'maelstrom test' can test it: maelstrom test -w lin-kv --bin bin/maelraft -- attach ADDRESSES. Exit codes: 0 end of stdin, 254 no node answers."`
	Node    maelstrom.Options    `cmd:"" default:"withargs" help:"Be a node: Maelstrom's protocol on stdin and stdout, with read, write, cas and delete. The default."`
	Inspect maelstrom.Inspection `cmd:"" help:"Show what is in a node's data directory, without changing it: term, vote, snapshot, members, entries, checksums; or write a backup. Exit codes: 0 sound, 255 damaged."`
}

type test struct {
	Challenge         string `help:"Test as a challenge of the Gossip Glomers asks, 1 to 6c, or as all of them do: with its options, unless others are given, and a line for each of its targets." placeholder:"NAME"`
	workbench.Options `embed:""`
}

// Run runs the tests, and ends the process with the verdict of the last. kong calls it.
func (t test) Run(command *kong.Context) error {
	if t.Challenge != "" && t.Bin == "" {
		return &workbench.OptionError{Option: "--challenge " + t.Challenge, Why: "--bin must say which program is to be tested"}
	}
	if t.Bin == "" && len(t.Cluster) == 0 {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		t.Bin = self
		t.keepDataAcrossKills()
	}
	if err := refuseStray(t.NodeArgs); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // who is in a hurry interrupts twice
	if t.Challenge != "" {
		return judged(workbench.RunChallenge(ctx, t.Challenge, t.Options, given(command), os.Stdout))
	}
	t.nameWorkload(given(command))
	for range t.TestCount {
		result, err := workbench.Run(ctx, t.Options, os.Stdout)
		if err := judged(result.ExitCode(), err); err != nil {
			return err
		}
		t.Seed = result.Options.Seed + 1
	}
	return nil
}

// keepDataAcrossKills has the bench give our own node a data directory if nodes will be killed,
// unless the node's arguments already give each node one. The cluster is named after the run in
// both cases, so that a node refuses the data of an earlier run.
func (t *test) keepDataAcrossKills() {
	if !t.Kills() || t.DataFlag != "" {
		return
	}
	t.RunFlag = "--cluster-name"
	perNode := func(arg string) bool { return strings.Contains(arg, "{node}") }
	if !slices.ContainsFunc(t.NodeArgs, perNode) {
		t.DataFlag = "--data-dir"
	}
}

// nameWorkload tells those who forgot to name a workload which one it is.
func (t test) nameWorkload(given []string) {
	if slices.Contains(given, "--bin") && !slices.Contains(given, "--workload") && !t.Quiet {
		fmt.Printf("No -w given: testing %s. maelraft help lists the other workloads.\n", t.Workload)
	}
}

// refuseStray refuses arguments that only look as if they were for the nodes.
func refuseStray(args []string) error {
	if len(args) == 0 || slices.Contains(os.Args, "--") {
		return nil
	}
	why := "it is no option; arguments for the nodes come after --"
	if info, err := os.Stat(args[0]); err == nil && !info.IsDir() {
		why += ", and the program to test after --bin"
	}
	if strings.HasPrefix(args[0], "–") || strings.HasPrefix(args[0], "—") {
		why = "it begins with a typographic dash, as texts on web pages do; type --" + strings.TrimLeft(args[0], "–—-")
	}
	return &workbench.OptionError{Option: args[0], Why: why}
}

// given returns the options that were typed, such as --rate.
func given(command *kong.Context) (names []string) {
	for _, p := range command.Path {
		if p.Flag != nil {
			names = append(names, "--"+p.Flag.Name)
		}
	}
	return names
}

type serve struct {
	transport.Options `embed:""`
}

// Help shows what to type. kong calls it.
func (s serve) Help() string {
	return `Examples:

  maelraft serve --local 3
  curl -d '{"type":"write","key":"x","value":7}' 127.0.0.11:4000
  curl -d '{"type":"read","key":"x"}' 127.0.0.12:4000

  maelraft serve --local 3 --bin ./my-node.py        # any node of Maelstrom

On each of three machines, with certs/n1 of the first command in the place of certs on that of n1, and so on:

  maelraft certs ./certs n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3
  maelraft serve --id n1 --tls certs --peers n1=10.0.0.1:4000,n2=10.0.0.2:4000,n3=10.0.0.3:4000
  curl --cacert certs/ca.pem --cert certs/client.pem -d '{"type":"read","key":"x"}' https://10.0.0.1:4000

There are no users, no rights, and no encryption on disk. Whoever has a certificate may read and change everything, and members trust each other.

Who belongs to a cluster of our own node, when all know n4 by --local 4 or a longer list of --peers:

  curl -d '{"type":"add_voter","node":"n4"}' 127.0.0.11:4000
  curl -d '{"type":"remove","node":"n4"}' 127.0.0.11:4000
  curl -d '{"type":"configuration"}' 127.0.0.11:4000

How the nodes are:

  maelraft status 127.0.0.11:4000 127.0.0.12:4000 127.0.0.13:4000
  curl 127.0.0.11:4000/metrics                       # for Prometheus; there are /livez and /readyz, too

What is wrong with the links of n1, with --faults:

  curl -d '{"cut":["n2"]}' 127.0.0.11:4000/faults
  curl -d '{"to":{"n2":{"delay_ms":100,"loss":0.1}}}' 127.0.0.11:4000/faults
  curl -d '{}' 127.0.0.11:4000/faults                # nothing`
}

// Run serves nodes until a signal comes. kong calls it.
func (s serve) Run() error {
	args := s.NodeArgs
	if s.Bin != "" { // they are for that, and our own node is its services
		args = nil
	}
	own, err := nodeOptions(args)
	if err != nil {
		return &workbench.OptionError{Option: "node argument", Why: err.Error()}
	}
	if s.ID != "" && !s.Child && own.InitialVoters > 0 { // one that is told another number would be a cluster of its own
		return &workbench.OptionError{Option: "--initial-voters", Why: "leave it out: nodes that are served find out by themselves who founds their cluster"}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // who is in a hurry interrupts twice
	// Whoever reads what we print may end before us. Programs that we start get the signal as ever.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	return maelstrom.RunBuiltinServer(ctx, s.Options, os.Stdout, own)
}

type certs struct {
	transport.Certificates `embed:""`
}

// Run makes certificates. kong calls it.
func (c certs) Run() error { return c.Make(os.Stdout) }

type status struct {
	Addresses []string `arg:"" help:"Addresses of the nodes, as maelraft serve prints them."`
	TLS       string   `name:"tls" help:"Show the nodes a client's certificate, from the directory that 'maelraft certs' has made." placeholder:"DIR"`
}

// Run shows what the nodes say. kong calls it.
func (s status) Run() error {
	remotes, err := findRemotes(s.Addresses, s.TLS)
	if remotes == nil {
		return err
	}
	well, err := transport.WriteTable(os.Stdout, remotes)
	if !well {
		return cmp.Or(err, error(verdict(workbench.ExitInvalid)))
	}
	return err
}

type attach struct {
	Addresses []string `arg:"" help:"Addresses of the nodes, as in 127.0.0.11:4000,127.0.0.12:4000. The first node of a test asks the first one, and so on."`
	TLS       string   `name:"tls" help:"Show the nodes a client's certificate, from the directory that 'maelraft certs' has made." placeholder:"DIR"`
}

// Run is a node until the end of stdin. kong calls it.
func (a attach) Run() error {
	remotes, err := findRemotes(a.Addresses, a.TLS)
	if err != nil {
		return err
	}
	return transport.Attach(remotes, "")(context.Background(), os.Stdin, os.Stdout, os.Stderr)
}

// findRemotes finds nodes, whose addresses may come as one word or several.
func findRemotes(addresses []string, tlsDir string) ([]*transport.Remote, error) {
	list := strings.Join(addresses, ",")
	remotes, err := transport.FindRemotes(context.Background(), strings.Split(list, ","), tlsDir)
	if err != nil {
		return remotes, &workbench.OptionError{Option: list, Why: err.Error()}
	}
	return remotes, nil
}

// nodeOptions reads the arguments of our own node.
func nodeOptions(args []string) (o maelstrom.Options, err error) {
	parser := newParser(&o)
	parser.Model.Name, parser.Model.Help = "maelraft node", ""
	_, err = parser.Parse(args)
	return o, err
}

type help struct {
	Topic string `arg:"" optional:"" help:"A workload, a challenge such as 3b, services, or a command."`
}

// Run tells what there is to know about a topic, or lists the topics. kong calls it.
func (h help) Run(command *kong.Context) error {
	if h.Topic != "" {
		return workbench.WriteHelp(os.Stdout, h.Topic)
	}
	fmt.Println("maelraft help TOPIC tells what a node has to understand, with examples. Topics:")
	if err := workbench.WriteTopics(os.Stdout); err != nil {
		return err
	}
	fmt.Println("maelraft help COMMAND lists the options of a command:")
	for _, c := range command.Model.Children {
		fmt.Printf("  %-16s  %s\n", c.Name, strings.SplitAfter(c.Help, ".")[0])
	}
	return nil
}

type check struct {
	workbench.CheckOptions `embed:""`
}

// Run checks histories and ends the process with the verdict. kong calls it.
func (c check) Run() error {
	result, err := workbench.Check(context.Background(), c.CheckOptions, os.Stdout)
	return judged(result.ExitCode(), err)
}

// verdict is the exit code of what was not valid. What there is to say about it has been said.
type verdict int

func (v verdict) Error() string { return fmt.Sprintf("exit code %d", int(v)) }

// judged returns what ends the process: an error, or a verdict other than valid.
func judged(code int, err error) error {
	if err == nil && code != workbench.ExitValid {
		return verdict(code)
	}
	return err
}

const description = "Test distributed systems in any language with the workloads of Jepsen's " +
	"Maelstrom, and run them as real clusters. The program is such a system itself: a key-value " +
	"store on Raft."

// newParser returns a parser that fills in the struct to which target points. Every parser is made
// here, so that all flags read numbers in the same way.
func newParser(target any) *kong.Kong {
	options := []kong.Option{
		kong.Name("maelraft"), kong.Description(description),
		kong.Vars{"version": version()},
		kong.KindMapper(reflect.Float64, kong.MapperFunc(number)),
	}
	for kind := reflect.Int; kind <= reflect.Uint64; kind++ { // all signed and unsigned sizes
		options = append(options, kong.KindMapper(kind, kong.MapperFunc(number)))
	}
	return kong.Must(target, options...)
}

func main() {
	var c commands
	parser := newParser(&c)
	args := os.Args[1:]
	if len(args) == 2 && args[0] == "help" && isCommand(parser.Model, args[1]) {
		args = []string{args[1], "--help"}
	}
	if info, err := os.Stdin.Stat(); len(args) == 0 && err == nil && info.Mode()&os.ModeCharDevice != 0 {
		fmt.Fprintln(os.Stderr, "maelraft: a node of Maelstrom, which waits for messages on stdin; maelraft --help lists the commands")
	}
	command, err := parser.Parse(args)
	if err == nil {
		err = refuseEmpty(command)
	}
	if err != nil {
		exit(workbench.ExitBadArguments, forTest(parser.Model, args, err))
	}
	var v verdict
	var file *workbench.FileError
	var option *workbench.OptionError
	if name := command.Selected().Name; name == "node" || name == "serve" {
		limitMemory()
	}
	switch err := command.Run(); { // kong wraps what Run returns
	case err == nil:
	case errors.As(err, &v):
		os.Exit(int(v))
	case errors.As(err, &file):
		exit(workbench.ExitBadArguments, file)
	case errors.As(err, &option):
		exit(workbench.ExitBadArguments, option)
	default:
		exit(workbench.ExitCrashed, err)
	}
}

// limitMemory has a node collect its garbage sooner where there is much: it would grow to the size
// of all that is in use, and be ended where a container has less. What is in use may go beyond the
// limit.
func limitMemory() {
	present, err := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
	if os.Getenv("GOMEMLIMIT") == "" && err == nil {
		debug.SetMemoryLimit(int64(min(2<<30, present/10*9)))
	}
}

// forTest says what is wrong with a command line that begins with no command. Its first option may
// belong to the command test.
func forTest(app *kong.Application, args []string, err error) error {
	switch {
	case len(args) == 0:
		return err
	case !strings.HasPrefix(args[0], "-") && !isCommand(app, args[0]):
		return fmt.Errorf("%s is no command: maelraft --help lists them", args[0])
	}
	name, _, _ := strings.Cut(strings.TrimLeft(args[0], "-"), "=")
	for _, c := range app.Children {
		if c.Name == "test" && slices.ContainsFunc(c.Flags, func(f *kong.Flag) bool { return f.Name == name || string(f.Short) == name }) {
			return fmt.Errorf("%w: it is an option of maelraft test", err)
		}
	}
	return err
}

// leadingZeros matches the zeros that would make strconv read an integer as octal.
var leadingZeros = regexp.MustCompile(`^([+-]?)0[0_]*([0-9])`)

// number reads the value of a numeric flag. Unlike kong's own mappers, it reads 010 as ten, and
// its errors say what to type. An explicit base, as in 0x10, is accepted.
func number(ctx *kong.DecodeContext, target reflect.Value) error {
	token := ctx.Scan.Pop()
	if token.IsEOL() {
		return errors.New("it needs a number")
	}
	text := token.String()
	integer, bits := leadingZeros.ReplaceAllString(text, "$1$2"), target.Type().Bits()
	switch {
	case target.CanInt():
		n, err := strconv.ParseInt(integer, 0, bits)
		if err != nil {
			return fmt.Errorf("it must be a whole number without a unit, not %q", text)
		}
		target.SetInt(n)
	case target.CanUint():
		n, err := strconv.ParseUint(integer, 0, bits)
		if err != nil {
			return fmt.Errorf("it must be a whole number from 0 to 2^%d-1, not %q", bits, text)
		}
		target.SetUint(n)
	default:
		x, err := strconv.ParseFloat(text, bits)
		if err != nil {
			return fmt.Errorf("it must be a number without a unit, such as 20 or 0.5, not %q", text)
		}
		target.SetFloat(x)
	}
	return nil
}

func isCommand(app *kong.Application, name string) bool {
	return slices.ContainsFunc(app.Children, func(c *kong.Node) bool { return c.Name == name })
}

// version returns what the program was built from, as far as the toolchain has noted it.
func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "maelraft, of unknown version"
	}
	text := "maelraft " + info.Main.Version
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			text += ", revision " + s.Value
		}
	}
	return text + ", " + info.GoVersion
}

// refuseEmpty refuses values that are empty. What stands there as "$DIR" in a script, and is not
// set, must not be taken for what was not given: a node would keep everything in memory, and a
// bench test another program.
func refuseEmpty(command *kong.Context) error {
	for _, p := range command.Path {
		var value *kong.Value
		switch {
		case p.Flag != nil:
			value = p.Flag.Value
		case p.Positional != nil:
			value = p.Positional
		default:
			continue
		}
		if value.Target.Kind() == reflect.String && value.Target.String() == "" {
			return fmt.Errorf("%s is empty: leave it out, or give it a value", value.ShortSummary())
		}
	}
	return nil
}

func exit(code int, err error) {
	fmt.Fprintln(os.Stderr, "maelraft:", workbench.ErrorText(err))
	os.Exit(code)
}
