package httpapi

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"maelraft/internal/base/sockets"
)

// Python's urllib sends the whole request before it reads, and gives up if a write fails.
func TestRefusalReachesSendingClient(t *testing.T) {
	l, err := sockets.Listen(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	s, _ := newTestServer(t)
	go func() { _ = s.Serve(l) }()
	body := make([]byte, 16<<20) // more than the kernel buffers
	for start, want := range map[string]int{
		"POST / HTTP/1.1":                              413,
		"POST / HTTP/1.0":                              413,
		"PUT / HTTP/1.1":                               405,
		"POST /missing HTTP/1.1":                       404,
		"GET /stream HTTP/1.1":                         426,
		"POST / HTTP/1.1\r\nOrigin: http://other.test": 403,
		"POST / HTTP/1.1\r\nExpect: more":              417,
		"POST / HTTP/1.1\r\nno colon":                  400,

		"POST / HTTP/1.1\r\nCookie: " + strings.Repeat("x", 3*MaxHeader): 431,
	} {
		conn := dial(t, l)
		fmt.Fprintf(conn, "%s\r\nHost: n1\r\nConnection: close\r\nContent-Length: %d\r\n\r\n",
			start, len(body))
		if _, err := conn.Write(body); err != nil {
			t.Errorf("%.50q: %v", start, err)
		}
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil || response.StatusCode != want {
			t.Errorf("%.50q: got %v, %v, want status %d", start, response, err, want)
		}
	}
}

func TestFetchOfNodeIsNoBrowser(t *testing.T) {
	handler := refuseForeignPages(func(string) bool { return false },
		http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "served") }))
	for want, header := range map[string]http.Header{
		"served":              {"Sec-Fetch-Mode": {"cors"}},
		"its Accept-Language": {}, // a page that imitates Node.js
		"its Sec-Fetch-Site":  {"Sec-Fetch-Mode": {"cors"}, "Sec-Fetch-Site": {"same-origin"}},
		"its Origin":          {"Sec-Fetch-Mode": {"cors"}, "Origin": {"http://other.test"}},
	} {
		r, w := httptest.NewRequest("GET", "http://other.test/backup", nil), httptest.NewRecorder()
		r.Header = header
		r.Header.Set("User-Agent", "node")
		r.Header.Set("Accept-Language", "*")
		if handler.ServeHTTP(w, r); !strings.Contains(w.Body.String(), want) {
			t.Errorf("%v: got %q, want %q", header, w.Body, want)
		}
	}
}
