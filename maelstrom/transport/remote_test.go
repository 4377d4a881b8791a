package transport

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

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
