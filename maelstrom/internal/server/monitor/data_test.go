package monitor

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	official "github.com/jepsen-io/maelstrom/demo/go"
	"github.com/prometheus/client_golang/prometheus"

	"maelraft/maelstrom/internal/backend"
)

// probesOf returns the probes of a node with a status and a reply to reads.
func probesOf(status string, read backend.Reply) Probes {
	return Probes{
		Name: "n1", IsUp: func() bool { return true }, IsStopping: func() bool { return false },
		Call: func(_ context.Context, request []byte) backend.Reply {
			if strings.Contains(string(request), backend.TypeStatus) {
				return backend.OK(backend.TypeStatus, []byte(status))
			}
			return read
		},
	}
}

func fromMetricsPort(t *testing.T, p Probes, path string) string {
	l, err := Listen(":0", 0)
	if err != nil {
		t.Fatal(err)
	}
	defer Serve(l, prometheus.NewRegistry(), p, nil)()
	response, err := http.Get("http://" + l.Addr().String() + path)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return string(text)
}

func fromNodePort(p Probes, path, userAgent string) string {
	routes := http.NewServeMux()
	p.Register(routes)
	request := httptest.NewRequest(http.MethodGet, path, nil)
	request.Header.Set("User-Agent", userAgent)
	response := httptest.NewRecorder()
	routes.ServeHTTP(response, request)
	return response.Body.String()
}

func TestOnlyTheNodesPortQuotesTheService(t *testing.T) {
	const atEntry = `{"failed":true,"failure":"secret","failed_entry":7,"remedy":"Skip it"}`
	served := backend.OK(backend.TypeBarrier, nil)
	for _, test := range []struct {
		path, status string
		read         backend.Reply
		want         string
	}{
		{"/livez", atEntry, served, "at index 7"},
		{"/readyz", atEntry, served, "Skip it"},
		{"/livez", `{"failed":true,"failure":"secret"}`, served, "has failed"},
		{"/readyz", `{"snapshot_error":"secret"}`, served, "ready\nwarning: "},
		{"/readyz", `{}`, backend.Error(official.Crash, "secret"), "a read fails"},
	} {
		p := probesOf(test.status, test.read)
		for _, got := range []string{
			fromMetricsPort(t, p, test.path), fromNodePort(p, test.path, "Mozilla/5.0"),
		} {
			if strings.Contains(got, "secret") || !strings.Contains(got, test.want) {
				t.Errorf("%s, %s: got %q, want %q", test.path, test.status, got, test.want)
			}
		}
		if got := fromNodePort(p, test.path, "curl"); !strings.Contains(got, "secret") {
			t.Errorf("%s, %s: the node's port has no cause: %q", test.path, test.status, got)
		}
	}
}
