package monitor

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"maelraft/maelstrom/internal/backend"
)

func statusWith(problem string) backend.Reply {
	return backend.OK("status", fmt.Appendf(nil,
		`{"failed":%t,"disk":{"trouble":%q,"dir":"/data","cause":"why"}}`,
		problem == "failed", problem))
}

// get requests a probe of n3, which runs, and whose replies come from a function.
func get(path string, call func(isStatus bool) backend.Reply) *httptest.ResponseRecorder {
	routes, response := http.NewServeMux(), httptest.NewRecorder()
	Probes{
		Name: "n3", IsUp: func() bool { return true }, IsStopping: func() bool { return false },
		Call: func(_ context.Context, request []byte) backend.Reply {
			return call(strings.Contains(string(request), backend.TypeStatus))
		},
	}.Register(routes)
	routes.ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
	return response
}

// A read would succeed here, so only the status can fail a probe.
func TestProbesNameTheDisk(t *testing.T) {
	for _, test := range []struct {
		problem, path string
		code          int
		want          string
	}{
		{"hung", "/readyz", 503, "the disk of /data hangs: why"},
		{"hung", "/livez", 200, "alive"},
		{"full", "/readyz", 503, "the disk of /data is full: why"},
		{"full", "/livez", 200, "alive"},
		{"failed", "/readyz", 503, "the disk of /data has failed"},
		{"failed", "/livez", 503, "the disk of /data has failed"},
		{"snapshot", "/readyz", 200, "ready\nwarning: the disk of /data takes no snapshot"},
		{"snapshot", "/livez", 200, "alive"},
	} {
		got := get(test.path, func(bool) backend.Reply { return statusWith(test.problem) })
		if got.Code != test.code || !strings.HasPrefix(got.Body.String(), test.want) {
			t.Errorf("%s, %s: %d %s", test.problem, test.path, got.Code, got.Body)
		}
	}
}

func TestDiskIsFoundHungDuringTheRead(t *testing.T) {
	status := backend.OK("status", []byte(`{"role":"leader"}`))
	got := get("/readyz", func(isStatus bool) backend.Reply {
		if isStatus {
			return status
		}
		status = statusWith("hung")
		return backend.NoReply
	})
	if got.Code != 503 || !strings.HasPrefix(got.Body.String(), "the disk of /data hangs") {
		t.Errorf("%d %s", got.Code, got.Body)
	}
}

func TestReadyWarnsOfFailingSnapshots(t *testing.T) {
	status := backend.OK(backend.TypeStatus, []byte(`{"snapshot_error":"why"}`))
	got := get("/readyz", func(bool) backend.Reply { return status })
	if got.Code != 200 || got.Body.String() != "ready\nwarning: why\n" {
		t.Errorf("%d %s", got.Code, got.Body)
	}
}
