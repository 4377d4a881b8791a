package maelstrom_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"maelraft/maelstrom"
	"maelraft/maelstrom/transport"
	"maelraft/raft/wal"
)

// A second process with another address changes none of the files beside the log.
func TestSecondProcessChangesNothing(t *testing.T) {
	t.Parallel()
	o := serverOptions(t, "n1")
	startServer(t, "tickets", o)
	awaitStatus(t, o, func(s transport.Status) bool { return s.Up })
	read := func() map[string]string {
		files := map[string]string{}
		paths, _ := filepath.Glob(filepath.Join(o.NodeDir(), "*.json"))
		for _, path := range paths {
			text, _ := os.ReadFile(path)
			files[path] = string(text)
		}
		return files
	}
	before := read()
	second := serverOptions(t, "n1")
	second.DataDir = o.DataDir
	err := maelstrom.RunServer(t.Context(), ticketService("tickets"), second, io.Discard,
		maelstrom.Options{LogLevel: slog.LevelError})
	after := read()
	if !errors.Is(err, wal.ErrLocked) || len(before) == 0 || !reflect.DeepEqual(before, after) {
		t.Errorf("got %v; the files were\n%v\nand are\n%v", err, before, after)
	}
}

// A directory that records a conflict gives neither a node nor a backup, unless the operator
// insists.
func TestConflictGivesNoBackup(t *testing.T) {
	t.Parallel()
	o := serverOptions(t, "n1")
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	quiet := maelstrom.Options{LogLevel: slog.LevelError, ElectionTimeout: 50}
	go func() { ended <- maelstrom.RunBuiltinServer(ctx, o, io.Discard, quiet) }()
	awaitStatus(t, o, func(s transport.Status) bool {
		return strings.Contains(string(s.Own), `"role":"leader"`)
	})
	stop()
	path, conflict := filepath.Join(o.NodeDir(), "conflict.json"), []byte(`{"reason":"why"}`)
	if err := errors.Join(<-ended, os.WriteFile(path, conflict, 0o600)); err != nil {
		t.Fatal(err)
	}
	backup := maelstrom.BackupCommand{
		Offline: true, Address: o.NodeDir(), File: filepath.Join(t.TempDir(), "b"),
	}
	refusal := maelstrom.RunBuiltinServer(t.Context(), o, io.Discard, quiet)
	for _, err := range []error{refusal, backup.Run()} {
		if err == nil || !strings.Contains(err.Error(), "records a conflict: why") {
			t.Errorf("got %v", err)
		}
	}
	if backup.AllowRemoved = true; backup.Run() != nil {
		t.Error("--allow-removed gives no backup")
	}
}
