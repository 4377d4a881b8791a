package server

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/mesh"
)

const viaN2 = `{"type":"echo","via":"n2"}`

// Both ends notice a silent partition within half a second, and recover within a second after it
// heals, however long it lasted.
func TestSilentCut(t *testing.T) {
	inCluster(t, 2, nil, func(c *testCluster) {
		for _, cut := range []time.Duration{600 * time.Millisecond, 20 * time.Second} {
			c.network.cut("n1", "n2", true)
			time.Sleep(mesh.MaxSilence + time.Millisecond)
			if sends, receives := c.up("n1", "n2"); sends || receives {
				t.Errorf("after %v of a cut: sends %v, receives %v", mesh.MaxSilence, sends, receives)
			}
			time.Sleep(cut - mesh.MaxSilence - time.Millisecond)
			c.network.cut("n1", "n2", false)
			time.Sleep(time.Second)
			c.ask("n1", viaN2, 200, `"by":"n2"`)
			c.ask("n2", `{"type":"echo","via":"n1"}`, 200, `"by":"n1"`)
		}
	})
}

// Connecting distant nodes takes longer than a link may be silent. They still get a link, keep it,
// and get another soon after a partition.
func TestDistantNodes(t *testing.T) {
	for trip, dir := range map[time.Duration]string{
		700 * time.Millisecond: t.TempDir(), 1400 * time.Millisecond: "",
	} {
		t.Run(trip.String(), func(t *testing.T) {
			change := func(c *config) {
				if c.name == "n1" && dir != "" {
					certify(t, dir, "n1=n1", "n2=n2")
				}
				c.credentials, c.dial = sockets.NodeCredentials(dir, c.name), distant(c.dial, trip)
			}
			inCluster(t, 2, change, func(c *testCluster) {
				for range 2 {
					time.Sleep(3 * sockets.DialTimeout)
					for range 100 {
						if sends, receives := c.up("n1", "n2"); !sends || !receives {
							c.Fatalf("sends %v, receives %v", sends, receives)
						}
						time.Sleep(mesh.PingInterval)
					}
					c.network.cutFor("n1", "n2", 20*time.Second)
				}
			})
		})
	}
}

// Messages for a link that is down are dropped, and block nothing.
func TestLostWhileDown(t *testing.T) {
	inCluster(t, 2, nil, func(c *testCluster) {
		c.network.cut("n1", "n2", true)
		time.Sleep(time.Second)
		start := time.Now()
		c.ask("n1", viaN2, 504, `{"type":"error","code":0,`)
		c.wantElapsed(start, c.members["n1"].timeout)
		c.ask("n1", `{"type":"echo"}`, 200, `"by":"n1"`)
		if dropped := c.members["n1"].mesh.Status()["n2"].Dropped; dropped != 1 {
			t.Errorf("%d messages were dropped", dropped)
		}
	})
}

// A node that is shutting down keeps its links, and makes no new ones.
func TestLeavingNodeMakesNoLinks(t *testing.T) {
	inCluster(t, 3, nil, func(c *testCluster) {
		c.members["n1"].mesh.Leave()
		c.network.cutFor("n1", "n2", time.Second)
		time.Sleep(time.Second)
		toN2, fromN2 := c.up("n1", "n2")
		if toN3, _ := c.up("n1", "n3"); toN2 || !fromN2 || !toN3 {
			t.Errorf("links to n2: %v, from n2: %v, to n3: %v", toN2, fromN2, toN3)
		}
	})
}

// A line that takes longer than the silence limit does not break the link.
func TestSlowLine(t *testing.T) {
	inCluster(t, 2, withLongTimeout, func(c *testCluster) {
		c.network.slow.Store(true)
		long := strings.Repeat("x", 100_000)
		c.ask("n1", `{"type":"echo","via":"n2","long":"`+long+`"}`, 200, long)
	})
}

// The link to a peer that accepts connections and never reads is closed, and blocks no sender.
func TestPeerNeverReads(t *testing.T) {
	inCluster(t, 2, nil, func(c *testCluster) {
		c.network.cut("n1", "n2", true)
		l := c.network.listen("n2") // instead of the real one
		conns := make(chan net.Conn, 100)
		go func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				_, _ = http.ReadRequest(bufio.NewReader(conn))
				fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\n\r\n")
				conns <- conn
			}
		}()
		time.Sleep(time.Second)
		c.network.cut("n1", "n2", false)
		<-conns
		line := make([]byte, backend.MaxLine)
		for range 10 {
			c.members["n1"].mesh.SendLine("n2", "", line)
		}
		if dropped := c.members["n1"].mesh.Status()["n2"].Dropped; dropped < 7 {
			t.Errorf("%d long lines were dropped", dropped)
		}
		start := time.Now()
		<-conns // the next attempt
		if took := time.Since(start); took > time.Second {
			t.Errorf("it was given up after %v", took)
		}
		l.Close()
	})
}

// upgrade sends the handshake of a link, and returns the response.
func (c *testCluster) upgrade(header map[string]string) (conn net.Conn, status int, text string) {
	c.Helper()
	conn = c.connect()
	all := map[string]string{
		"Connection": "Upgrade", "Upgrade": mesh.Protocol, "Link-Cluster": "test",
		"Link-From": "n2", "Link-To": "n1", "Link-Life": "a",
	}
	maps.Copy(all, header)
	fmt.Fprint(conn, "GET /link HTTP/1.1\r\nHost: n1\r\n")
	for name, value := range all {
		fmt.Fprintf(conn, "%s: %s\r\n", name, value)
	}
	fmt.Fprint(conn, "\r\n")
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	must(c.T, err)
	if response.StatusCode != http.StatusSwitchingProtocols {
		body, _ := io.ReadAll(response.Body)
		text = string(body)
	}
	return conn, response.StatusCode, text
}

// A handshake that is not from the expected peer is refused with the reason.
func TestRefusedLinks(t *testing.T) {
	alone := func(c *config) {
		c.nodes = []string{"n1", "n2"}
		c.addresses = map[string]string{"n1": "n1", "n2": "nowhere"}
	}
	inCluster(t, 1, alone, func(c *testCluster) {
		first, status, _ := c.upgrade(nil)
		if status != http.StatusSwitchingProtocols {
			t.Fatal(status)
		}
		for _, test := range []struct {
			name, value string
			status      int
			text        string
		}{
			{"Upgrade", "websocket", 426, "only nodes connect here"},
			{"Upgrade", "maelstrom/1", 426, "n1 runs another version of maelraft"},
			{"Link-Cluster", "prod", 403, `this is cluster "test", not "prod"`},
			{"Link-To", "n2", 421, `this is n1, not "n2"`},
			{"Link-From", "n3", 403, `n1 has no "n3" among its --peers`},
			{"Link-Life", "b", 409, "another n2 is connected: two nodes have one name"},
		} {
			_, status, text := c.upgrade(map[string]string{test.name: test.value})
			if status != test.status || !strings.Contains(text, test.text) {
				t.Errorf("%s %s: %d %s", test.name, test.value, status, text)
			}
		}
		second, status, _ := c.upgrade(nil) // the same process replaces its first connection
		if status != http.StatusSwitchingProtocols {
			t.Error(status)
		}
		fmt.Fprint(second, "ping 0\n")
		start := time.Now()
		_, _ = io.Copy(io.Discard, first)
		c.wantElapsed(start, 0)
		_, _ = io.Copy(io.Discard, second)
		c.wantElapsed(start, mesh.MaxSilence)
		_, status, _ = c.upgrade(map[string]string{"Link-Life": "b"}) // now it is the only one
		if status != http.StatusSwitchingProtocols {
			t.Error(status)
		}
	})
}

// The log has one line when a link goes down or comes up, and one for each new reason why it stays
// down, however many attempts there are.
func TestLinksAreLogged(t *testing.T) {
	log := &logText{}
	change := func(c *config) {
		if c.name == "n1" {
			c.log = slog.New(slog.NewTextHandler(log, nil))
		}
	}
	inCluster(t, 2, change, func(c *testCluster) {
		c.network.cutFor("n1", "n2", 20*time.Second)
		time.Sleep(time.Second)
		var told []string
		for line := range strings.Lines(log.String()) {
			_, text, _ := strings.Cut(line, "msg=")
			told = append(told, strings.TrimSpace(text))
		}
		want := []string{
			`"link up" to=n2`,
			`"link down" to=n2 reason="silent for 500ms"`,
			`"link down" to=n2 reason="no answer within 1.5s"`,
			`"link up" to=n2`,
		}
		if !slices.Equal(told, want) {
			t.Errorf("the log says\n%s", strings.Join(told, "\n"))
		}
	})
}

// An Own node is told while messages reach a peer and come back, even during a long one. It is also
// told while a long one arrives.
func TestLinkedPeers(t *testing.T) {
	var input *logText
	change := func(c *config) {
		node := c.useStub(scripted("", ""))
		if c.name == "n1" {
			input = node.events
		}
	}
	inCluster(t, 2, change, func(c *testCluster) {
		second := func(when string, least, most int) (talks int) {
			t.Helper()
			time.Sleep(mesh.MaxSilence + mesh.PingInterval)
			before := len(input.String())
			time.Sleep(time.Second)
			told := input.String()[before:]
			if n := strings.Count(told, "linked n2"); n < least || n > most {
				t.Errorf("%s: told %d times in a second", when, n)
			}
			return strings.Count(told, "talks n2")
		}
		second("at first", 9, 11)
		long := []byte(strings.Repeat("x", 200_000))
		for from, to := range map[string]string{"n1": "n2", "n2": "n1"} {
			c.network.slow.Store(true)
			c.members[from].mesh.SendLine(to, "", long)
			n := second("while "+from+" sends a long line", 6, 11) // each write takes 50 ms, too
			if (n > 5) != (from == "n2") {
				t.Errorf("%s sends a long line: told %d times that n2 talks", from, n)
			}
			c.network.slow.Store(false)
			time.Sleep(2 * time.Second)
		}
		for name, peer := range map[string]string{"n1": "n2", "n2": "n1"} {
			c.ask(name+"/faults", `{"cut":["`+peer+`"]}`, 200, "")
			second("while "+name+" has a fault", 0, 0)
			c.ask(name+"/faults", `{}`, 200, "")
		}
		c.network.cut("n1", "n2", true)
		second("while they are cut from each other", 0, 0)
	})
}
