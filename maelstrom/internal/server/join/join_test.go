package join

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/base/datadir"
	"maelraft/maelstrom/internal/backend"
)

const validRequest = `{"cluster":"test","name":"n2","incarnation":"00000000000000a7","address":"n2:1"}`

// fakeNode returns n1, which leads some members, and the types of the changes that it was asked
// for.
func fakeNode(members ...backend.Member) (n *Node, changes *[]string) {
	changes = new([]string)
	s, _ := json.Marshal(backend.Status{
		Role: "leader", HasLeader: true, Configuration: &backend.Configuration{Members: members},
	})
	call := func(_ context.Context, request []byte) backend.Reply {
		var r struct{ Type string }
		_ = json.Unmarshal(request, &r)
		if r.Type != backend.TypeStatus && r.Type != backend.TypeBarrier {
			*changes = append(*changes, r.Type)
		}
		return backend.OK(r.Type, s)
	}
	return &Node{
		Self: Request{Cluster: "test", Name: "n1", Address: "n1:1"}, InitialVoters: []string{"n1"},
		Call: call, Log: slog.New(slog.DiscardHandler),
	}, changes
}

var n1 = backend.Member{Name: "n1", ID: "n1", Role: backend.RoleVoter}

func post(n *Node, body string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	n.ServeHTTP(w, httptest.NewRequest(http.MethodPost, Path, strings.NewReader(body)))
	return w
}

func TestMalformedRequestChangesNothing(t *testing.T) {
	for valid, invalid := range map[string]string{
		`{`:                `[`,
		`"n2"`:             `"c2"`,
		`"name":"n2"`:      `"name":"n2@00000000000000a7"`,
		`00000000000000a7`: backend.Reserved,
		`a7`:               `A7`,
		`n2:1`:             `n2`,
		`"incarnation"`:    `"other"`,
	} {
		n, changes := fakeNode(n1)
		body := strings.Replace(validRequest, valid, invalid, 1)
		if w := post(n, body); w.Code != http.StatusBadRequest || len(*changes) > 0 {
			t.Errorf("%s: got %d %s, and changes %v", body, w.Code, w.Body, *changes)
		}
	}
}

// A node whose name belongs to another incarnation neither admits nodes nor records addresses.
func TestReplacedNodeChangesNothing(t *testing.T) {
	n, changes := fakeNode(backend.Member{Name: "n1", ID: "n1@00000000000000b8", Address: "new:1"})
	w := post(n, validRequest)
	_ = n.recordAddresses(t.Context())
	if w.Code != http.StatusServiceUnavailable || len(*changes) > 0 {
		t.Errorf("got %d %s, and changes %v", w.Code, w.Body, *changes)
	}
}

func TestResponseOfOtherServer(t *testing.T) {
	for _, test := range []struct {
		status      int
		body, want  string
		isPermanent bool
	}{
		{http.StatusNotFound, "404 page not found", "not a node", true},
		{http.StatusOK, "<html>", "not a node", true},
		{http.StatusOK, "{}", "not a node", true},
		{http.StatusBadGateway, "no backend", "no backend", false},
	} {
		_, err := parseResponse(test.status, []byte(test.body))
		if err == nil || !strings.Contains(err.Error(), test.want) || IsPermanent(err) != test.isPermanent {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

// A damaged record must not be taken for a missing one: the node would be added again.
func TestDamagedRecord(t *testing.T) {
	dir := t.TempDir()
	for _, text := range []string{"", "{}", `{"incarnation":"00000000000000a7"}`} {
		if err := os.WriteFile(filepath.Join(dir, RecordFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadRecord(dir); err == nil || !strings.Contains(err.Error(), "is damaged") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

// Stored records depend on this value.
func TestIncarnationIsStable(t *testing.T) {
	if got := Incarnation("abc"); got != "ba7816bf8f01cfea" {
		t.Errorf("got %s", got)
	}
}

// FuzzJoin uses a text as a request, a response and a record.
func FuzzJoin(f *testing.F) {
	f.Add(validRequest)
	f.Add(`{"incarnation":"00000000000000a7","initial_voters":["n1"],"members":[{"name":"n1"}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = parseResponse(http.StatusOK, []byte(text))
		var r Record
		if _, err := datadir.Decode([]byte(text), &r); err == nil {
			_ = r.validate()
		}
		n, _ := fakeNode(n1)
		if w := post(n, text); w.Code == http.StatusOK {
			if _, err := parseResponse(w.Code, bytes.TrimSpace(w.Body.Bytes())); err != nil {
				t.Errorf("%s: %v", w.Body, err)
			}
		}
	})
}
