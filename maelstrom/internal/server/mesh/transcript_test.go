package mesh

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
)

// A cluster is upgraded node by node, so the bytes of a link must not change. This directory has
// both directions of a connection from n2 to n1, two new nodes with fixed peers, with
// "\n" for the "\r\n" of HTTP, and their identity files afterward.
const release = "testdata/87d5c25"

// transcript returns the HTTP header of one direction, and the lines after it.
func transcript(t *testing.T, file string) (header string, lines []string) {
	text, err := os.ReadFile(filepath.Join(release, file))
	if err != nil {
		t.Fatal(err)
	}
	header, rest, _ := strings.Cut(string(text), "\n\n")
	return strings.ReplaceAll(header+"\n\n", "\n", "\r\n"), slices.Collect(strings.Lines(rest))
}

func withPrefix(lines []string, prefix string) []string {
	lacksPrefix := func(line string) bool { return !strings.HasPrefix(line, prefix) }
	return slices.DeleteFunc(slices.Clone(lines), lacksPrefix)
}

// releasedIdentity reads an identity file, and keeps later changes in memory.
func releasedIdentity(t *testing.T, name string) *Identity {
	identity, err := ReadIdentity(filepath.Join(release, name))
	if err != nil {
		t.Fatal(err)
	}
	identity.dir = ""
	return identity
}

// newReleasedNode returns the configuration of a node of the transcript, before it met its peer.
func newReleasedNode(t *testing.T, name string) Config {
	log := slog.New(slog.DiscardHandler)
	return Config{
		Cluster: "maelraft", Name: name, Nodes: []string{"n1", "n2"}, Bootstrap: true,
		Addresses: map[string]string{"n1": "127.0.77.1:4100"},
		Identity:  &Identity{ID: releasedIdentity(t, name).ID, Peers: ids{}},
		Log:       log, Refusals: sockets.NewRefusalLog(log),
		PeerChanged: func(string, backend.PeerEvent) {}, HasLeader: func() bool { return false },
	}
}

// expect reads the lines of want.
func expect(t *testing.T, in *bufio.Reader, want string) {
	t.Helper()
	for line := range strings.Lines(want) {
		if got, err := in.ReadString('\n'); got != line {
			t.Fatalf("got  %q, %v\nwant %q", got, err, line)
		}
	}
}

// hijackable is the response to a request on a connection.
type hijackable struct {
	*httptest.ResponseRecorder
	conn net.Conn
}

func (h hijackable) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return h.conn, bufio.NewReadWriter(bufio.NewReader(h.conn), nil), nil
}

func TestReceivesFromRelease(t *testing.T) {
	request, sent := transcript(t, "sender.txt")
	response, _ := transcript(t, "receiver.txt")
	cfg := newReleasedNode(t, "n1")
	var received []string
	cfg.Receive = func(_ string, line []byte) { received = append(received, string(line)+"\n") }
	synctest.Test(t, func(t *testing.T) {
		m := New(cfg)
		r, err := http.ReadRequest(bufio.NewReader(strings.NewReader(request)))
		if err != nil {
			t.Fatal(err)
		}
		ours, theirs := net.Pipe()
		go m.ServeHTTP(hijackable{httptest.NewRecorder(), ours}, r)
		in := bufio.NewReader(theirs)
		expect(t, in, response)
		expect(t, in, "\n")
		go fmt.Fprint(theirs, strings.Join(sent, ""))
		expect(t, in, strings.Join(withPrefix(sent, pingPrefix), ""))
		expect(t, in, "linked\n")

		nodes, voters, err := m.Join(t.Context())
		if err != nil || voters != 2 || !slices.Equal(nodes, cfg.Nodes) {
			t.Errorf("joined %v with %d voters: %v", nodes, voters, err)
		}
		theirs.Close()
		time.Sleep(MaxSilence)
	})
	if want := withPrefix(sent, "{"); len(want) == 0 || !slices.Equal(received, want) {
		t.Errorf("received %q", received)
	}
	want, err := os.ReadFile(filepath.Join(release, "n1", identityFile))
	if got, _ := json.Marshal(cfg.Identity); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the identity is %s, want %s; %v", got, want, err)
	}
}

func TestSendsLikeRelease(t *testing.T) {
	request, sent := transcript(t, "sender.txt")
	response, _ := transcript(t, "receiver.txt")
	greetings := withPrefix(sent, greetingPrefix)
	cfg := newReleasedNode(t, "n2")
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		cfg.Dial = func(context.Context, string) (net.Conn, error) { return ours, nil }
		m := New(cfg)
		m.process = regexp.MustCompile(`Link-Life: (\w+)`).FindStringSubmatch(request)[1]
		go m.Run(t.Context())
		in := bufio.NewReader(theirs)
		expect(t, in, request)
		fmt.Fprint(theirs, response)
		expect(t, in, greetings[0]+"ping 0\n")

		_ = cfg.Identity.AddPeers(releasedIdentity(t, "n2").Peers)
		m.initialVoters.Store(&cfg.Nodes)
		expect(t, in, greetings[1]+"ping 100000000\n")
		for _, line := range withPrefix(sent, "{") {
			message, err := jsonl.Parse([]byte(line))
			if err != nil || !m.Send("n1", message.Body.Text()) {
				t.Fatalf("%s was not sent: %v", line, err)
			}
			expect(t, in, line)
		}
	})
}
