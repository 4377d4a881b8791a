package server

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestDroppedWriteIsNoSuccess(t *testing.T) {
	const (
		header  = " HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n"
		body    = "Content-Length: 2\r\n\r\n{}"
		chunked = "Transfer-Encoding: chunked\r\n\r\n"
	)
	inCluster(t, 1, nil, func(c *testCluster) {
		for _, test := range []struct{ request, status, text string }{
			{"GET /?client=a" + header + "\r\n", "405", "a redirect"},
			{"GET /" + header + "Content-Type: application/json\r\n\r\n", "405", "a redirect"},
			{"HEAD /" + header + "\r\n", "405", ""},
			{"GET /" + header + "\r\n", "405", "This is n1"},
			{"GET / HTTP/1.0\r\n\r\n", "405", "This is n1"},
			{"GET /compare" + header + "\r\n", "405", ""},
			{"GET /" + header + body, "405", "needs POST"},
			{"PUT /" + header + body, "405", "needs POST"},
			{"HEAD /" + header + body, "405", ""},
			{"GET /faults" + header + body, "405", "needs POST"},
			{"GET /faults" + header + chunked + "2\r\n{}\r\n0\r\n\r\n", "405", "needs POST"},
			{"POST //?client=a" + header + body, "307", "Location: /?client=a\r\n"},
			{"POST /x/../faults" + header + body, "307", "Location: /faults\r\n"},

			{"GET /faults" + header + chunked + "0\r\n\r\n", "200", "{}"},
			{"GET /livez" + header + body, "200", "alive"},
		} {
			conn := c.connect()
			fmt.Fprint(conn, test.request)
			response, _ := io.ReadAll(conn)
			conn.Close()
			_, got, _ := strings.Cut(string(response), " ")
			if !strings.HasPrefix(got, test.status) || !strings.Contains(got, test.text) {
				c.Errorf("%q: got %q", test, got)
			}
		}
	})
}
