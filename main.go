// Command maelraft is a Raft node for Jepsen's Maelstrom. It also tests any Maelstrom node without
// a JVM, and runs nodes as a real cluster.
package main

import (
	"os"

	"github.com/alecthomas/kong"

	"maelraft/maelstrom"
	"maelraft/maelstrom/cli"
	"maelraft/maelstrom/workbench"
)

// commands is the command line. Maelstrom starts a node without arguments, so that is the default.
type commands struct {
	Version kong.VersionFlag `help:"Show the version."`

	Node    maelstrom.Options        `cmd:"" default:"withargs" help:"Run a Maelstrom node on stdin and stdout, for lin-kv or another workload. The default."`
	Test    workbench.TestCommand    `cmd:"" help:"Test nodes as 'maelstrom test' does. Exit codes: 0 valid, 1 invalid, 2 unknown, 254 bad arguments, 255 no verdict."`
	Check   workbench.CheckCommand   `cmd:"" help:"Check histories of Maelstrom, 'maelraft test', Knossos or Elle. Exit codes: 0 valid, 1 invalid, 2 unknown, 254 bad arguments or a file that is not a history."`
	Browse  workbench.BrowseCommand  `cmd:"" help:"List the stored runs in a browser, with their verdicts and reports. Exit codes: 0 stopped by a signal, 254 bad arguments, 255 cannot listen."`
	Help    workbench.HelpCommand    `cmd:"" help:"Describe the messages of a workload, as in 'maelraft help broadcast'. Without a topic, list the topics."`
	Learn   workbench.LearnCommand   `cmd:"" help:"Run a lesson on Raft, and write a page that replays it with captions. Without a name, list the lessons."`
	Serve   maelstrom.ServeCommand   `cmd:"" help:"Run nodes as a real cluster, on this machine or on several. Nodes use TCP, and clients HTTP. Exit codes: 0 stopped by a signal, 254 bad arguments, 255 the node has failed."`
	Status  maelstrom.StatusCommand  `cmd:"" help:"Show the members of a running cluster, and what is wrong with them. Exit codes: 0 healthy, 1 something is wrong, 254 bad arguments."`
	Member  maelstrom.MemberCommand  `cmd:"" help:"List, add and remove the members of a running cluster, or transfer its leadership. Exit codes: 0 done, 1 refused, 2 the outcome is unknown, 254 bad arguments, 255 no node answers."`
	Backup  maelstrom.BackupCommand  `cmd:"" help:"Write a backup of a running cluster, with every write acknowledged so far. Exit codes: 0 written and verified, 254 bad arguments, 255 failed."`
	Restore maelstrom.RestoreCommand `cmd:"" help:"Make the data directory of a node of a new cluster from a backup. Exit codes: 0 restored, 254 bad arguments, 255 failed."`
	Certs   maelstrom.CertsCommand   `cmd:"" help:"Make TLS certificates for the nodes and clients of a cluster. Exit codes: 0 made, 254 bad arguments, 255 failed."`
	Attach  maelstrom.AttachCommand  `cmd:"" help:"Run a Maelstrom node that forwards requests to a running cluster. For example: maelstrom test -w lin-kv --bin bin/maelraft -- attach ADDRESSES. Exit codes: 0 end of stdin, 254 no node answers."`
	Inspect maelstrom.Inspection     `cmd:"" help:"Show what is in a node's data directory without changing it. Exit codes: 0 sound, 255 damaged."`

	Maelstrom workbench.MaelstromCommand `cmd:"" passthrough:"" help:"Replace the official Maelstrom, with its flags, defaults and verdict, as in 'maelraft maelstrom test'. A link named maelstrom does the same."`
}

const description = "A Raft node for Jepsen's Maelstrom. It also tests Maelstrom nodes in any " +
	"language without a JVM, and runs them as real clusters."

func newParser(c *commands) *kong.Kong {
	return cli.NewParser("maelraft", c, kong.Description(description))
}

func main() {
	if workbench.IsMaelstrom(os.Args[0]) {
		workbench.MaelstromMain(os.Args[1:])
		return
	}
	cli.Run(newParser(&commands{}))
}
