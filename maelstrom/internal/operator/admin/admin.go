// Package admin implements the member commands: it turns each into requests to a node of a running
// cluster, and explains the replies. It does no network I/O.
package admin

import (
	"encoding/json"
	"fmt"
	"io"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/printable"
	"maelraft/maelstrom/internal/backend"
)

// The exit codes of a command that has reached a node.
const (
	ExitRefused = 1 // the change has not been made
	ExitUnknown = 2 // it may have been made, or may still be
)

// A change waits this long for another one to finish, and is repeated at this interval meanwhile.
const busyTimeout, busyInterval = 10 * time.Second, 200 * time.Millisecond

// Client runs member commands. Their errors are *cli.ExitError, and name a next step.
type Client struct {
	// Program is the name of this program, for the commands that it suggests.
	Program string
	// TLS is the value of --tls, which those commands need too.
	TLS string
	// Node is the node that Ask reaches.
	Node Node
	// Ask sends a request, and returns its reply or a Maelstrom error.
	Ask func(request []byte) (reply []byte)
	// Find returns the node at an address, if one answers there.
	Find func(address string) (Node, bool)
	// Out takes the result, and Notes any remarks about it.
	Out, Notes io.Writer
}

// Node is what a node says about itself.
type Node struct {
	Address, Cluster, Name string
	// Status is its status_ok. It is empty while the node waits for its cluster.
	Status json.RawMessage
}

// status returns the node's status_ok, or the zero value if it has none.
func (n Node) status() (s backend.Status) {
	_ = json.Unmarshal(n.Status, &s)
	return s
}

// reply has the fields of all replies that the commands use.
type reply struct {
	Type, Text    string
	Code          int
	Leader        string // after a transfer
	Configuration backend.Configuration
}

func (r reply) isError() bool { return r.Type == "error" }

// hasCode reports whether the reply is an error with that code.
func (r reply) hasCode(code int) bool { return r.isError() && r.Code == code }

type request struct {
	Type    string `json:"type"`
	Node    string `json:"node,omitempty"`
	Address string `json:"address,omitempty"`
}

// send returns the reply to a request, which it repeats while another change is in progress.
func (c *Client) send(q request) reply {
	return whileBusy(func() reply { return c.sendOnce(q) })
}

func (c *Client) sendOnce(q request) (r reply) {
	text, _ := json.Marshal(q) // marshaling strings cannot fail
	if err := json.Unmarshal(c.Ask(text), &r); err != nil || r.Type == "" {
		return reply{Type: "error", Code: official.Crash, Text: "the reply is unreadable"}
	}
	return r
}

// whileBusy repeats an attempt only after the definite error that another change is in progress.
func whileBusy(attempt func() reply) reply {
	for deadline := time.Now().Add(busyTimeout); ; time.Sleep(busyInterval) {
		if r := attempt(); !r.hasCode(official.TxnConflict) || time.Now().After(deadline) {
			return r
		}
	}
}

// read sends a request that changes nothing, so that the outcome of an error is known.
func (c *Client) read(typ string) (reply, error) {
	r := c.send(request{Type: typ})
	if r.isError() {
		return r, refused(r.Text, c.checkQuorum())
	}
	return r, nil
}

// currentConfiguration returns the configuration once the node has caught up with the leader.
func (c *Client) currentConfiguration() (backend.Configuration, error) {
	// A program of --bin may reject a barrier as unknown, and is asked without it.
	r := c.send(request{Type: backend.TypeBarrier})
	if r.hasCode(official.Crash) { // the connection or the node has failed, not the quorum
		return r.Configuration, refused(c.Node.Name+": "+r.Text, "Check the node and its address.")
	}
	if r.isError() && r.Code != official.NotSupported {
		return r.Configuration, refused(
			c.Node.Name+" cannot reach a majority of the voters: "+r.Text, c.checkQuorum())
	}
	r, err := c.read(backend.TypeConfiguration)
	return r.Configuration, err
}

// failure returns the error for a failed change. next is the step after a refusal.
func (c *Client) failure(r reply, next string) error {
	switch r.Code {
	case official.Crash, official.Timeout:
		return c.unknown(r, "repeat this command")
	case official.TemporarilyUnavailable:
		next = c.checkQuorum()
	case official.TxnConflict:
		next = "Repeat this command when that change is complete."
	}
	return refused(r.Text, next)
}

// unknown returns the error for a change that may have been made. retry says how to repeat it.
func (c *Client) unknown(r reply, retry string) error {
	next := "Check with " + c.command("member list") + ", or " + retry + "."
	err := fmt.Errorf("it is unknown whether the change was made (%s)\n%s", r.Text, next)
	return &cli.ExitError{Code: ExitUnknown, Err: err}
}

func refused(reason, next string) error {
	return &cli.ExitError{Code: ExitRefused, Err: fmt.Errorf("%s\n%s", reason, next)}
}

func (c *Client) checkQuorum() string {
	return "Check with " + c.command("status") +
		" that a majority of the voters runs, and repeat this command. If the majority is lost " +
		"for good, no change can succeed: build a new cluster (docs/cluster/backup.md)."
}

// command returns a quoted command line for the same cluster.
func (c *Client) command(name string, args ...string) string {
	line := c.Program + " " + name + " " + c.Node.Address
	for _, arg := range args {
		line += " " + arg
	}
	return "'" + line + c.tlsFlag() + "'"
}

// tlsFlag returns the end of a suggested command line.
func (c *Client) tlsFlag() string {
	if c.TLS == "" {
		return ""
	}
	return " --tls " + c.TLS
}

// printf prints a line. The arguments may come from a node, so control characters are escaped.
func (c *Client) printf(format string, args ...any) error {
	_, err := fmt.Fprintln(c.Out, printable.Sprintf(format, args...))
	return err
}
