package bench

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"maelraft/internal/base/printable"
	"maelraft/internal/base/suggest"
	"maelraft/internal/bench/cluster/network/services"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/raft/scenario"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/workload"
)

// servicesTopic is the help topic for the services.
const servicesTopic = "services"

// helpWidth is the column at which help text wraps. Example messages are not wrapped.
const helpWidth = 80

// WriteTopics lists the help topics.
func WriteTopics(w io.Writer) error {
	b := &strings.Builder{}
	for _, name := range options.Workloads {
		listEntry(b, name, helpOn(name).About)
	}
	listEntry(b, servicesTopic,
		"Storage for nodes (lin-kv, seq-kv, lww-kv) and a timestamp oracle (lin-tso).")
	listEntry(b, course.Name,
		"A graded course in which you implement Raft, "+
			"with a page for each stage, scenario and rule.")
	_, err := io.WriteString(w, b.String())
	return err
}

// listEntry writes a name, and beside it a text that is wrapped at helpWidth.
func listEntry(b *strings.Builder, name, text string) {
	label := fmt.Sprintf("  %-16s  ", name)
	var wrapped strings.Builder
	paragraph(&wrapped, strings.Repeat(" ", len(label)), text)
	b.WriteString(label + strings.TrimLeft(wrapped.String(), " "))
}

// WriteHelp describes the messages that a node must handle in a workload, a challenge or a stage of
// the Raft course, or the requests that it can send to the services. It also describes the
// scenarios and the rules of Raft.
func WriteHelp(w io.Writer, topic string) error { return writeHelp(w, topic, nil) }

// writeHelp is WriteHelp that may also suggest one of the commands for an unknown topic.
func writeHelp(w io.Writer, topic string, commands []string) error {
	b := &strings.Builder{}
	topics := slices.Concat(options.Workloads, []string{servicesTopic}, course.Names())
	var err error
	for _, c := range series.Challenges() {
		if strings.EqualFold(c.Name, topic) {
			paragraph(b, "",
				fmt.Sprintf("Challenge %s, %s, is a test of %s.", c.Name, c.About, c.Workload))
			for _, addition := range c.Additions {
				paragraph(b, "", addition)
			}
			fmt.Fprintln(b)
			topic = c.Workload
		}
	}
	switch stages := course.Find(topic); {
	case len(stages) > 0:
		writeCourse(b, stages)
	case slices.Contains(scenario.Names(), topic):
		writeScenario(b, topic)
	case slices.Contains(raftcheck.RuleNames(), topic):
		writeRule(b, topic)
	case !slices.Contains(topics, topic):
		known := slices.Concat(topics, scenario.Names(), raftcheck.RuleNames(), commands)
		return &options.Error{
			Option: "help " + topic,
			Why: "unknown topic" + suggest.DidYouMean(topic, known) +
				"; the topics are " + strings.Join(topics, ", ") +
				", the challenges 1 to 6c, and the scenarios and rules that the stages name",
		}
	case topic == servicesTopic:
		writeServices(b)
	default:
		err = writeWorkload(b, topic)
	}
	if err == nil {
		_, err = io.WriteString(w, b.String())
	}
	return err
}

func helpOn(workload string) workload.Help {
	w, _ := options.Default().With(options.Flags{Workload: workload}).NewWorkload() // it is valid
	return w.Help()
}

// Example messages that apply to every workload.
const (
	exampleInit   = `{"type":"init","node_id":"n0","node_ids":["n0","n1","n2"],"msg_id":1}`
	exampleInitOK = `{"type":"init_ok","in_reply_to":1}`
	exampleGossip = `{"type":"gossip","what":["you","like"]}`
	exampleError  = `{"type":"error","code":11,"text":"no leader yet","in_reply_to":1}`
)

const nodeText = "A node is a program that reads messages from stdin and writes messages to stdout, " +
	"one JSON object per line. Flush stdout after each line, and print everything " +
	"else on stderr. The first request gives the node its ID and the IDs of all nodes:"

// errorsText explains the codes that a workload may need.
const errorsText = "A node that cannot serve a request replies with an error. " +
	"Code 11: the request had no effect and never will. 13: the outcome is unknown. " +
	"10: the type is not supported. 12: the request is malformed."

func writeWorkload(b *strings.Builder, name string) error {
	h := helpOn(name)
	exchanges, err := h.Exchanges()
	if err != nil {
		return err
	}
	paragraph(b, "", name+": "+h.About)
	fmt.Fprintln(b)
	paragraph(b, "", nodeText)
	writeExchange(b, "c1", "n0", exampleInit, exampleInitOK)
	for _, e := range exchanges {
		fmt.Fprintf(b, "\n%s\n", e.Type)
		paragraph(b, "  ", e.Means)
		writeExchange(b, "c1", "n0", e.Asked, e.Answered)
	}
	fmt.Fprintln(b)
	paragraph(b, "", errorsText)
	line(b, "n0", "c1", exampleError)
	fmt.Fprintln(b)
	paragraph(b, "", "Nodes may send each other any message. These messages may be delayed or lost. "+
		"Nodes may also store data in services: see 'maelraft help services'.")
	line(b, "n0", "n1", exampleGossip)
	test := "maelraft test -w " + strings.TrimSpace(name+" "+h.Options)
	fmt.Fprintf(b, "\nTry it on maelraft's own node, and read store/latest/report.html:\n  %s\n", test)
	fmt.Fprintf(b, "Then with the path of your program in place of PROGRAM:\n")
	fmt.Fprintf(b, "  %s --bin PROGRAM\n", test)
	for _, c := range series.Challenges() {
		if c.Workload == name {
			fmt.Fprintf(b, "  maelraft test --challenge %-2s --bin PROGRAM    # %s\n", c.Name,
				c.About)
		}
	}
	return nil
}

// writeExchange writes a request and its reply.
func writeExchange(b *strings.Builder, client, node, request, reply string) {
	line(b, client, node, request)
	line(b, node, client, reply)
}

// line writes a message as it appears on stdin or stdout.
func line(b *strings.Builder, src, dest, body string) {
	fmt.Fprintf(b, `  {"src":%q,"dest":%q,"body":%s}`+"\n", src, dest, body)
}

// paragraph writes text wrapped at helpWidth.
func paragraph(b *strings.Builder, indent, text string) { wrapText(b, indent, text, helpWidth) }

// labeled writes a paragraph with a label in its margin.
func labeled(b *strings.Builder, label, text string) {
	const margin = "          "
	wrapped := &strings.Builder{}
	paragraph(wrapped, margin, text)
	fmt.Fprintf(b, "  %-8s%s", label, strings.TrimPrefix(wrapped.String(), margin))
}

// unbroken matches what wrap keeps on one line: a quoted command, so that it can be pasted, or else
// a word.
var unbroken = regexp.MustCompile(`'maelraft [^'\n]{1,50}'\S*|\S+`)

// wrapText writes text in indented lines that end at the given column.
func wrapText(b *strings.Builder, indent, text string, width int) {
	column := 0
	for _, word := range unbroken.FindAllString(text, -1) {
		switch {
		case column == 0:
			b.WriteString(indent)
			column = len(indent)
		case column+1+len(word) > width:
			b.WriteString("\n" + indent)
			column = len(indent)
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(word)
		column += len(word)
	}
	b.WriteByte('\n')
}

// serviceExamples are run in order, so later requests see the effects of earlier ones.
var serviceExamples = []struct{ service, means, body string }{
	{"lin-kv", "write stores any JSON under any key.", `{"type":"write","key":"x","value":1,"msg_id":1}`},
	{"lin-kv", "read returns it,", `{"type":"read","key":"x","msg_id":2}`},
	{"lin-kv", "or error 20 if there is no such key.", `{"type":"read","key":"y","msg_id":3}`},
	{"lin-kv", `cas stores "to" if the value is "from",`, `{"type":"cas","key":"x","from":1,"to":2,"msg_id":4}`},
	{
		"lin-kv", "or else returns error 22. Then read again, and retry with the new value.",
		`{"type":"cas","key":"x","from":1,"to":3,"msg_id":5}`,
	},
	{
		"lin-kv",
		`With create_if_not_exists, cas also stores "to" if there is no such key. (lww-kv cannot.)`,
		`{"type":"cas","key":"y","from":0,"to":1,"create_if_not_exists":true,"msg_id":6}`,
	},
	{
		"lin-tso", "ts returns a unique timestamp, greater than all earlier ones.",
		`{"type":"ts","msg_id":7}`,
	},
}

func writeServices(b *strings.Builder) {
	paragraph(b, "", "services: a node uses them as a client. It prints a request, and the reply "+
		"arrives on stdin. Both have the latency of messages between nodes and count as such, but "+
		"partitions do not affect them.")
	fmt.Fprint(b, `
  lin-kv   is linearizable: it always returns the latest value.
  seq-kv   is sequentially consistent: it may return a stale value, but never
           one older than the same node has seen. After writing a new value to
           any key, a node reads the latest state.
  lww-kv   is last-write-wins with skewed clocks: it may return a stale value at
           any time, and either of two writes may be lost, even the later one.
  lin-tso  is a linearizable timestamp oracle.

The first three accept the same requests. 'maelraft serve --bin' also provides
all four, replicated across its machines. There they are all linearizable, and a
node that cannot reach a majority gets error 11 or 13.
`)
	all := services.New(services.Options{})
	for _, e := range serviceExamples {
		fmt.Fprintln(b)
		paragraph(b, "", e.means)
		answer := all[e.service].Answer("n0", []byte(e.body))
		writeExchange(b, "n0", e.service, e.body, workload.Readable(answer.Reply))
	}
}

// HelpCommand is the command line of maelraft help.
type HelpCommand struct {
	Topic string `arg:"" optional:"" help:"A workload, a challenge such as 3b, raft or one of its stages, scenarios or rules, services, or a command."`
}

// Run describes a topic, or lists the topics. kong calls it.
func (h HelpCommand) Run(command *kong.Context) error {
	var b strings.Builder
	if err := h.write(&b, command.Model.Children); err != nil {
		return exit.WithCode(err)
	}
	_, err := fmt.Print(printable.ScreenOf(os.Stdout).Reflow(b.String()))
	return err
}

func (h HelpCommand) write(b *strings.Builder, commands []*kong.Node) error {
	if h.Topic != "" {
		var names []string
		for _, c := range commands {
			names = append(names, c.Name)
		}
		return writeHelp(b, h.Topic, names)
	}
	fmt.Fprintln(b, "maelraft help TOPIC describes the messages that a node must handle:")
	if err := WriteTopics(b); err != nil {
		return err
	}
	fmt.Fprintln(b, "maelraft help COMMAND lists the options of a command:")
	for _, c := range commands {
		listEntry(b, c.Name, c.Help)
	}
	return nil
}
