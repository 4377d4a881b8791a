package systemtest

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/cli"
	"maelraft/maelstrom/internal/operator/admin"
)

// wantCommand runs a member command at a node, and checks its exit code and its output or error.
func (c *dynamicCluster) wantCommand(name, line string, code int, text string) {
	c.t.Helper()
	var out strings.Builder
	var err error
	switch client, args := c.admin(name, &out), strings.Split(line, " "); args[0] {
	case "list":
		err = client.List(len(args) > 1)
	case "add":
		err = client.Add(args[1], args[2])
	case "remove":
		err = client.Remove(args[1])
	case "transfer":
		err = client.Transfer(args[1])
	}
	exit := &cli.ExitError{}
	if errors.As(err, &exit) {
		out.WriteString(err.Error())
	}
	if exit.Code != code || !strings.Contains(out.String(), text) {
		c.t.Fatalf("member %s: exit code %d, %v\n%s\nwant %d and %q",
			line, exit.Code, err, &out, code, text)
	}
}

func TestMemberAddBeforeAndAfterTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startDynamicCluster(t, true)
		for range 2 {
			c.wantCommand("n2", "add n4 n4:1", 0, "serve --id n4 --listen n4:1 --join n2:1")
		}
		c.wantCommand("n2", "list", 0, "n4    n4:1     reserved")
		c.join("n4", incarnationA) // in place of the reservation
		c.wantCommand("n2", "add n4 n4:1", 0, "n4 is already a voter.")

		c.launchAs("n5", incarnationB)
		c.wantCommand("n2", "add n5 n5:1", 0, "n5 is a voter.")
		c.wantReported("n3", "n1//voter n2//voter n3//voter n4@"+incarnationA+"/n4:1/voter "+
			"n5@"+incarnationB+"/n5:1/voter")
		c.wantCommand("n5", "list --json", 0,
			`"leader":"n1","members":[{"name":"n1","id":"n1","role":"voter"},`)
	})
}

func TestMemberCommandsExplainRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const refused = admin.ExitRefused
		c := startDynamicCluster(t, true)
		c.wantCommand("n1", "add n2 other:1", refused, "first run 'maelraft member remove n1:1 n2'")
		c.wantCommand("n1", "add n4 n2:1", refused, "the node at n2:1 is n2")
		c.wantCommand("n1", "remove n9", refused, "The members are n1, n2, n3.")
		c.wantCommand("n1", "transfer n9", refused, "'maelraft member list n1:1'")
		c.wantCommand("n1", "transfer n9", refused, "n9 is not a member")
		c.launchAs("n3", incarnationA) // it has lost its data
		c.wantCommand("n1", "add n3 n3:1", refused, "the name n3 is in use")
		time.Sleep(2 * time.Second)
		c.wantCommand("n1", "transfer n3", refused, "unreachable")
		c.wantCommand("n1", "remove n2", refused, "would lose its quorum")
		c.stop("n2")
		c.wantCommand("n1", "remove n3", refused, "cannot reach a majority")
		c.wantCommand("n1", "list", 0, "n3    -        voter")
		c.wantCommand("n1", "list", 0, "n1 has no leader, so its list")
	})
}

func TestRemovingTheLeaderFailsNoWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startDynamicCluster(t, true)
		replies := make(chan string)
		const writes = 60
		for i := range writes {
			time.AfterFunc(time.Duration(i)*time.Millisecond, func() {
				replies <- c.askText([]string{"n1", "n2", "n3"}[i%3], writeSeven)
			})
		}
		c.wantCommand("n1", "remove n1", 0, "n1 has been removed")
		for range writes {
			if reply := <-replies; !strings.Contains(reply, "write_ok") {
				t.Error(reply)
			}
		}
		c.wantCommand("n1", "remove n1", 0, "n1 is not a member")
		c.wantCommand("n1", "transfer n3", 0, "n3 is the leader.")
		c.wantCommand("n3", "remove n2", 0, "n2 has been removed")
		c.wantCommand("n3", "remove n3", admin.ExitRefused, "n3 is the only voter")
	})
}

// admin returns the member commands for a node.
func (c *dynamicCluster) admin(name string, out *strings.Builder) *admin.Client {
	find := func(address string) (admin.Node, bool) {
		name := strings.TrimSuffix(address, ":1")
		if !c.isRunning(name) {
			return admin.Node{}, false
		}
		status := json.RawMessage(c.askText(name, `{"type":"status"}`))
		return admin.Node{Address: address, Cluster: "test", Name: name, Status: status}, true
	}
	node, _ := find(name + ":1")
	return &admin.Client{
		Program: "maelraft", Node: node, Find: find, Out: out, Notes: out,
		Ask: func(request []byte) []byte { return []byte(c.askText(name, string(request))) },
	}
}
