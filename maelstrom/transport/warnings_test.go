package transport

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// exchange sends an HTTP request without its version and headers, and returns the body of the
// response. On a stream, the body is one line, and the result is the reply to it.
func (c *raftCluster) exchange(name, request, body string) string {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), requestTimeout)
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

func TestReplySaysWhatWasIgnored(t *testing.T) {
	const write = `{"type":"write","key":"x","value":1,"msg_id":1`
	inRaftCluster(t, "n1 n2", nil, func(c *raftCluster) {
		for _, test := range []struct{ query, body, reply, warning string }{
			{"", write + `,"from":7}`, `"write_ok"`, "'from'"},
			{"?clinet=a", write + `,"to":7}`, `"write_ok"`, "'to'. A write has no condition; " +
				"use cas with from and to. Ignored in the URL: the unknown parameter 'clinet'"},
			{"", `{"type":"delete","key":"none","from":7}`, `"code":20`, "'from'"},
			{"?clinet=a", `[]`, `"code":12`, "'clinet'"},
			// The warning is not a part of the reply that the cluster remembers for retries.
			{"?client=a&trace=1", write + `}`, `"write_ok"`, "'trace'"},
			{"?client=a", write + `}`, `"write_ok"`, ""},
			{"?client=a", write + `,"from":7}`, `"write_ok"`, "'from'"},
		} {
			for _, route := range []string{"POST /", "GET /stream"} {
				for _, name := range []string{"n1", "n2"} {
					got := c.exchange(name, route+test.query, test.body)
					warning, _ := split([]byte(got)).String("maelraft_warning")
					isRight := strings.Contains(warning, test.warning) && (warning == "") == (test.warning == "")
					if !strings.Contains(got, test.reply) || !isRight {
						c.Errorf("%s %s%s %s: got %s", name, route, test.query, test.body, got)
					}
				}
			}
		}
		if got := c.exchange("n1", "GET /?key=x", ""); !strings.Contains(got, "'key'") {
			c.Errorf("the welcome page has no warning: %s", got)
		}
	})
}

// A write of another service, or of a program, may have from and to.
func TestOnlyLinKVWarnsOfConditions(t *testing.T) {
	const write = `{"type":"write","key":"x","value":1,"from":"a","to":"b"}`
	ownService := func(cfg *config) { cfg.linkName = "test of service ledger" }
	inRaftCluster(t, "n1", ownService, func(c *raftCluster) {
		if got := c.exchange("n1", "POST /", write); got != `{"type":"write_ok"}`+"\n" {
			c.Errorf("got %s", got)
		}
	})
	if newLoneMember(func(*config) {}).endpoint.IsLinKV {
		t.Error("a program is taken for lin-kv")
	}
}
