package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
	"maelraft/maelstrom/internal/server/mesh"
)

const echoPost = post + "Content-Length: 15\r\n\r\n" + `{"type":"echo"}`

// stall sends a text on a new connection, and reads until the node closes that.
func stall(text string) func(c *testCluster) {
	return func(c *testCluster) {
		conn := c.connect()
		go fmt.Fprint(conn, text)
		_, _ = io.Copy(io.Discard, conn)
	}
}

func padded(size int) string { return `{"type":"echo","x":"` + strings.Repeat("x", size) + `"}` }

// Each excess counts for its own limit alone, and is in the log. Ordinary use counts for none.
func TestLimitsAreCountedAndLogged(t *testing.T) {
	const most = 6
	for name, test := range map[string]struct {
		want   string // the counts that are not zero
		exceed func(c *testCluster)
	}{
		"ordinary use": {"", func(c *testCluster) {
			c.connect().Close()
			c.ask("n1", `{"type":"later"}`, 200, "")
			c.ask("n1", `not JSON`, 400, "")
			stall("GET /livez HTTP/1.0\r\n\r\n")(c)
			stall("OPTIONS * HTTP/1.0\r\n\r\n")(c)
			c.stream("/stream").Close()
			c.network.cutFor("n1", "n2", time.Second)
			c.members["n1"].mesh.SendLine("n2", "", []byte("{}"))
		}},
		"long request": {"request_size 1", func(c *testCluster) {
			c.ask("n1", padded(backend.MaxRequest), 413, "")
		}},
		"deep request": {"request_size 1", func(c *testCluster) {
			c.ask("n1", `{"x":`+strings.Repeat("[", 600), 400, "")
		}},
		"long header": {"header 1", stall(post + strings.Repeat("X: x\r\n", httpapi.MaxHeader))},
		"slow header": {"header 1", stall(post)},
		"no request":  {"header 1", stall("")},
		"slow body":   {"transfer 1", stall(post + "Content-Length: 9\r\n\r\n{")},
		"idle":        {"idle 1", stall(echoPost)},
		"unread reply": {"transfer 1", func(c *testCluster) {
			body := padded(10 * bounded.Small)
			fmt.Fprintf(c.connect(), post+"Content-Length: %d\r\n\r\n%s", len(body), body)
			time.Sleep(httpapi.BodyTimeout + time.Second)
		}},
		"unread stream": {"transfer 1", func(c *testCluster) {
			fmt.Fprintln(c.stream("/stream"), `{"type":"echo"}`)
			time.Sleep(httpapi.BodyTimeout + time.Second)
		}},
		"memory": {"requests 1", func(c *testCluster) {
			c.holdMemory(bounded.MaxBuffered)
			c.ask("n1", padded(bounded.Small), 503, "")
		}},
		"connections": {"connections 2", func(c *testCluster) {
			for range most + 2 {
				defer c.connect().Close()
				synctest.Wait()
			}
		}},
		"full link": {"queue 1", func(c *testCluster) {
			c.members["n1"].mesh.SendLine("n2", "", make([]byte, mesh.MaxQueue))
		}},
		"long line": {"line 1", func(c *testCluster) {
			c.members["n2"].mesh.SendLine("n1", "", make([]byte, backend.MaxLine+1))
		}},
		"full stdin": {"queue 1", func(c *testCluster) { c.members["n1"].lines.write(nil, 0) }},
	} {
		t.Run(name, func(t *testing.T) {
			log := &logText{}
			change := func(c *config) {
				c.timeout = 2 * time.Second // longer than "later" takes
				if c.name == "n1" {
					c.log, c.maxConnections = slog.New(slog.NewTextHandler(log, nil)), most
				}
			}
			inCluster(t, 2, change, func(c *testCluster) {
				test.exceed(c)
				time.Sleep(time.Second)
				if got := c.exceededLimits(); got != test.want {
					t.Errorf("the counts are %q, want %q", got, test.want)
				}
				limit, _, _ := strings.Cut(test.want, " ")
				if n := strings.Count(log.String(), " limit="+limit); n != min(len(limit), 1) {
					t.Errorf("%d lines about the limit:\n%s", n, log)
				}
			})
		})
	}
}

// exceededLimits returns the counts of n1 that are not zero.
func (c *testCluster) exceededLimits() string {
	_, page := c.get("side/metrics")
	var counts []string
	pattern := regexp.MustCompile(`maelraft_limit_exceeded_total\{limit="(\w+)"\} ([1-9].*)`)
	for _, match := range pattern.FindAllStringSubmatch(page, -1) {
		counts = append(counts, match[1]+" "+match[2])
	}
	return strings.Join(counts, ", ")
}

func TestLastingFailuresAreLoggedAFewTimes(t *testing.T) {
	attempts := 0
	for name, test := range map[string]struct {
		change func(*config)
		want   string
		lines  int
	}{
		"a new text for each attempt": {func(c *config) {
			c.dial = func(context.Context, string) (net.Conn, error) {
				attempts++
				return nil, errors.New(strings.Repeat("x", attempts))
			}
		}, "link down", 5},
		"a proxy that accepts and closes": {func(c *config) {
			c.dial = func(context.Context, string) (net.Conn, error) {
				ours, theirs := net.Pipe()
				go acceptAndClose(theirs)
				return ours, nil
			}
		}, "link up", 0},
		"a program that exits after each start": {func(c *config) {
			c.onExit = restartProgram
			c.node = func(ctx context.Context, in io.Reader, out, log io.Writer) error {
				ctx, cancel := context.WithTimeout(ctx, restartDelay/10)
				defer cancel()
				return deaf(ctx, in, out, log)
			}
		}, "is restarted", 1},
	} {
		t.Run(name, func(t *testing.T) {
			log := &logText{}
			change := func(c *config) {
				if c.name == "n1" {
					c.log = slog.New(slog.NewTextHandler(log, nil))
					test.change(c)
				}
			}
			inCluster(t, 2, change, func(*testCluster) {
				time.Sleep(20 * time.Second)
				text := log.String()
				if strings.Count(text, test.want) != test.lines || strings.Count(text, "\n") > 5 {
					t.Errorf("want %d lines with %q:\n%s", test.lines, test.want, text)
				}
			})
		})
	}
}

// acceptAndClose upgrades a connection to a link, and closes it.
func acceptAndClose(conn net.Conn) {
	defer conn.Close()
	_, _ = conn.Read(make([]byte, 4096))
	fmt.Fprintf(conn, "HTTP/1.1 %d Switching Protocols\r\n\r\n", http.StatusSwitchingProtocols)
}
