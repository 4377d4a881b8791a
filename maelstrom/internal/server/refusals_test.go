package server

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"maelraft/maelstrom/transport"
)

// exchange sends an HTTP request without its version and headers, and returns the body of the
// response. On a stream, the body is one line, and the result is the reply to it.
func (c *raftCluster) exchange(name, request, body string) string {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), transport.RequestTimeout)
	defer cancel()
	conn, err := c.network.dialFrom("client")(ctx, addressOf(name))
	if err != nil {
		c.Fatal(err)
	}
	defer conn.Close()
	if body != "" {
		body += "\n"
	}
	fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: localhost\r\nUpgrade: maelstrom\r\n"+
		"Content-Length: %d\r\n\r\n%s", request, len(body), body)
	in := bufio.NewReader(conn)
	response, err := http.ReadResponse(in, nil)
	if err != nil {
		c.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusSwitchingProtocols {
		line, _ := in.ReadString('\n')
		return line
	}
	text, _ := io.ReadAll(response.Body)
	return string(text)
}

func TestURLThatProtectsNothingIsRefused(t *testing.T) {
	const write = `{"type":"write","key":"x","value":1,"msg_id":1}`
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		for _, test := range []struct{ query, body, want string }{
			{"?clinet=secret", write, `"code":12`},
			{"?client=secret&client=b", write, `"code":12`},
			{"?ttl=secret", write, `"code":12`},
			{"?clinet=secret", `{"type":"read","key":"x","msg_id":1}`, `"code":20`},
			{"?token=secret", write, `{"type":"write_ok","in_reply_to":1}`},
			{"?token=secret&client=a", write, `{"type":"write_ok","in_reply_to":1}`},
		} {
			for _, route := range []string{"POST /", "GET /stream"} {
				got := c.exchange("n1", route+test.query, test.body)
				if !strings.Contains(got, test.want) || !strings.Contains(got, `"in_reply_to":1`) {
					c.Errorf("%s%s %s: got %s", route, test.query, test.body, got)
				}
			}
		}
		if log := fmt.Sprint(c.processes["n1"].logs); strings.Contains(log, "secret") {
			c.Errorf("the log has a value of a query: %s", log)
		}
	})
}

func TestChangeWithAnUnknownFieldIsRefused(t *testing.T) {
	inRaftCluster(t, "n1 n2", nil, func(c *raftCluster) {
		for _, request := range []string{
			`{"type":"transfer","x":"n2"}`,
			`{"type":"remove","node":"n2","x":true}`,
			`{"type":"add_learner","node":"n3","address":"n3:4000","x":1}`,
			`{"type":"replace","voters":["n1"],"x":["n2"]}`,
			`{"type":"set_addresses","addresses":{"n2":"n2:4000"},"x":1}`,
		} {
			if got := c.call("n1", request); got.Code != 12 || !strings.Contains(got.Text, `"x"`) {
				c.Errorf("%s: got %+v", request, got)
			}
		}
		c.succeed("n1", `{"type":"transfer","node":"n2","address":"","voters":null}`)
	})
}
