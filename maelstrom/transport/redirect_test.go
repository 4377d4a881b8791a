package transport

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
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

func TestRemoteBehindProxy(t *testing.T) {
	for status, isDone := range map[int]bool{
		301: false, 302: false, 303: false, 307: true, 308: true, 502: false,
	} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/status" || r.URL.Path == "/moved" {
				fmt.Fprint(w, `{"type":"remove_ok","node":"n1"}`)
				return
			}
			w.Header().Set("Location", "/moved")
			w.WriteHeader(status)
			fmt.Fprint(w, `{"message":"from the proxy"}`)
		}))
		t.Cleanup(proxy.Close)
		remotes, err := FindRemotes(t.Context(), []string{proxy.URL}, "")
		if err != nil {
			t.Fatal(err)
		}
		if err := remotes[0].Cause(t.Context(), Faults{}); (err == nil) != isDone {
			t.Errorf("status %d: Cause returns %v", status, err)
		}
		want := `"code":13`
		if isDone {
			want = "remove_ok"
		}
		reply := remotes[0].Administer(t.Context(), []byte(`{"type":"remove"}`))
		if !strings.Contains(string(reply), want) {
			t.Errorf("status %d: Administer returns %s", status, reply)
		}
	}
}
