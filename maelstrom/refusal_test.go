package maelstrom

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"testing"
	"time"

	"maelraft/maelstrom/transport"
)

// wantRefusal checks that a start is refused with a text, and changes no file.
func (s *site) wantRefusal(o transport.Options, want string) {
	s.t.Helper()
	a, err := s.program.parseApp(nil)
	s.must(err)
	a.LogLevel = slog.LevelError
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	before := s.filesOf(o.NodeDir())
	s.mustFail(a.runServer(ctx, o, cancelOnWrite(cancel)), want)
	after := s.filesOf(o.NodeDir())
	maps.DeleteFunc(after, func(name string, text []byte) bool {
		return reflect.DeepEqual(before[name], text)
	})
	for name := range after {
		s.t.Errorf("the refused start has written %s", name)
	}
}

func TestRefusedLogChangesNoFile(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil, "n1", "elsewhere")
	s.peers = s.peers[:1]
	s.must(s.tryStart(s.options("n1")))
	file := s.changeLog("n1", withoutLastRecord)
	s.wantRefusal(s.options("n1"), file)

	moved := s.options("n1")
	moved.Peers = []string{"n1=" + s.addresses["elsewhere"]}
	s.wantRefusal(moved, file)

	s.remove("n1", "identity.json", "lineage.json")
	s.wantRefusal(s.options("n1"), file)
}

// A restored node meets its peers before it opens its log.
func TestRestoredLogIsCheckedBeforePeersAreMet(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil, "n1", "n2")
	fill(t, s.path("old"), `{"type":"write","key":1,"value":2}`)
	s.must(s.command("backup", "--offline", s.path("old"), s.path("saved")))
	s.must(s.restore(s.path("saved"), "n1"))
	s.wantRefusal(s.options("n1"), s.changeLog("n1", withoutLastRecord))
}

// remove deletes files of a node.
func (s *site) remove(id string, names ...string) {
	files := s.filesOf(s.path(id))
	for _, name := range names {
		files[name] = nil
	}
	s.setFiles(s.path(id), files)
}
