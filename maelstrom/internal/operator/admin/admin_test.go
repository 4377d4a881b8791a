package admin

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/printable"
)

const (
	noBarrier = `{"type":"error","code":10}`
	barrier   = `{"type":"barrier_ok"}`
	// oldConfig is what a program of --bin replies.
	oldConfig = `{"type":"configuration_ok","configuration":` +
		`{"index":4,"voters":["n2","n1","n3"],"learners":["n4"],"witnesses":["n3"]}}`
	learner = `{"type":"configuration_ok","configuration":{"members":[` +
		`{"name":"n4","id":"n4@00000000000000aa","address":"h:4","role":"learner"}]}}`
	alone = `{"type":"configuration_ok","configuration":{"members":[{"name":"n1","id":"n1"}]}}`
	busy  = `{"type":"error","code":30}`
	// replaced has another incarnation of n2.
	replaced = `{"type":"configuration_ok","configuration":{"members":[{"name":"n2","id":"n2@b"}]}}`
	removed  = `{"type":"remove_ok"}`
)

func TestRepliesAreExplained(t *testing.T) {
	add := func(c *Client) error { return c.Add("n4", "h:4") }
	remove := func(c *Client) error { return c.Remove("n2") }
	removeID := func(c *Client) error { return c.RemoveID("n2") }
	transfer := func(c *Client) error { return c.Transfer("") }
	for name, c := range map[string]struct {
		command func(*Client) error
		replies []string
		code    int
		text    string
	}{
		"list of a program": {
			func(c *Client) error { return c.List(false) },
			[]string{oldConfig},
			0,
			"n2    -        voter    n2\nn3    -        witness  n3\nn4    -        learner  n4\n",
		},
		"list on a narrow terminal": {
			func(c *Client) error {
				c.Out = struct {
					io.Writer
					printable.Screen
				}{c.Out, printable.Screen{Columns: 30}}
				return c.List(false)
			},
			[]string{learner},
			0,
			"NAME  ADDRESS  ROLE\nn4    h:4      learner\n\nNAME  ID\nn4    n4@00000000000000aa\n",
		},
		"add to a program": {add, []string{noBarrier, oldConfig}, ExitRefused, "Change --peers"},
		"remove from a program": {
			remove, []string{noBarrier, oldConfig, `{"type":"remove_ok"}`}, 0, "has been removed",
		},
		"remove a name that the node does not remember": {
			remove,
			[]string{barrier, alone, `{"type":"error","code":12}`},
			ExitRefused,
			"n2 is not a member. The members are n1.\nIf it has been removed earlier, nothing is left",
		},
		"a failed connection is not a lost majority": {
			remove, []string{`{"type":"error","code":13}`}, ExitRefused, "its address",
		},
		"unknown outcome": {
			remove, []string{barrier, oldConfig, `{"type":"error","code":13}`}, ExitUnknown, "unknown",
		},
		"an unknown removal is repeated by ID": {
			remove,
			[]string{barrier, replaced, `{"type":"error","code":13}`},
			ExitUnknown, "--by-id n2@b'",
		},
		"a name means its current member": {
			remove, []string{barrier, replaced, removed}, 0, "has been removed",
		},
		"remove by ID": {removeID, []string{barrier, oldConfig, removed}, 0, "has been removed"},
		"remove by ID spares the replacement": {
			removeID, []string{barrier, replaced}, 0, "n2@b, which stays",
		},
		"the replacement joins while a removal by ID waits": {
			removeID, []string{barrier, oldConfig, busy, barrier, replaced}, 0, "n2@b, which stays",
		},
		"an ID with an incarnation needs no flag": {
			func(c *Client) error { return c.Remove("n2@a") },
			[]string{barrier, replaced},
			0, "n2@b, which stays",
		},
		"a suggestion under TLS": {
			func(c *Client) error { c.TLS = "certs"; return c.Transfer("") },
			[]string{`{"type":"error","code":0}`},
			ExitUnknown, " --tls certs'",
		},
		"timeout":          {transfer, []string{`{"type":"error","code":0}`}, ExitUnknown, "unknown"},
		"unreadable reply": {transfer, []string{`<html>`}, ExitUnknown, "unknown"},
		"failed read": {
			remove, []string{`{"type":"error","code":11}`}, ExitRefused, "majority",
		},
		"another change": {
			transfer, []string{busy, busy, `{"type":"transfer_ok","leader":"n\u001b"}`}, 0, `n\x1b is`,
		},
		"the node joins meanwhile, and is behind": {
			add, []string{
				barrier, alone, `{"type":"error","code":21}`,
				barrier, learner, `{"type":"error","code":22}`,
			}, 0, "becomes a voter when it has caught up",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			err := c.command(&Client{
				Out: &out, Node: Node{Status: json.RawMessage(`{}`)},
				Find: func(string) (Node, bool) { return Node{}, false },
				Ask: func(request []byte) []byte {
					if len(c.replies) == 0 {
						t.Fatalf("%s: unexpected request %s", name, request)
					}
					reply := c.replies[0]
					c.replies = c.replies[1:]
					return []byte(reply)
				},
			})
			exit := &cli.ExitError{}
			if errors.As(err, &exit) {
				out.WriteString(err.Error())
			}
			if exit.Code != c.code || !strings.Contains(out.String(), c.text) || len(c.replies) > 0 {
				t.Errorf("%s: exit code %d, %d replies left:\n%s", name, exit.Code, len(c.replies), &out)
			}
		})
	}
}
