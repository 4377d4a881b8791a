package capture

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func merging(f format) methods {
	return methods{wholeShop(f).snapshot, func(s *shop, b []byte) error { return f.read(b, s) }}
}

// replace restores a snapshot as a replica does.
func replace(s *Source, snapshot []byte) error { return replaceIn(s, true, snapshot) }

func replaceIn(s *Source, isUsed bool, snapshot []byte) error {
	return s.Replace(isUsed, func() error {
		if s.Streamer() != nil {
			return s.RestoreStream(bytes.NewReader(snapshot))
		}
		return s.Restore(snapshot)
	})
}

func withOrders(s *shop, ids string) *shop {
	for id := range strings.FieldsSeq(ids) {
		s.Orders[id] = order{Item: id}
	}
	return s
}

func wantMerge(t *testing.T, name string, err error, field string) {
	t.Helper()
	isRight := err == nil
	if field != "" {
		isRight = errors.Is(err, ErrMerged) && strings.Contains(err.Error(), field)
	}
	if !isRight {
		t.Errorf("%s: want a merge in %q, got %v", name, field, err)
	}
}

func TestRestoreThatKeepsOldStateFails(t *testing.T) {
	for _, c := range []struct{ follower, note, leader, kept string }{
		{"a b", "", "b c", "shop.Orders"},
		{"a", "", "", "shop.Orders"},
		{"a", "cleared since", "a b", "shop.Note"},
		{"a", "", "a b c", ""}, // a state that only grows
		{"", "", "a b c", ""},
	} {
		for name, f := range standardFormats {
			snapshot := withOrders(newShop(name, wholeShop(f)), c.leader).Snapshot()
			for _, streams := range []bool{false, true} {
				twins := map[*string]methods{&c.kept: merging(f), new(string): wholeShop(f)}
				for want, m := range twins {
					follower := newShop(name, m)
					source := Of(follower)
					if streams {
						source = Of(streamingShop{follower})
					}
					withOrders(follower, c.follower).Note = c.note
					wantMerge(t, fmt.Sprint(name, c, streams), replace(source, snapshot), *want)
				}
			}
		}
	}
}

func TestDeletedKeyOfTheInitialStateDoesNotReturn(t *testing.T) {
	snapshot := withOrders(newShop("JSON", wholeShop(plainJSON)), "a").Snapshot()
	restarted := withOrders(newShop("merging", merging(plainJSON)), "admin")
	wantMerge(t, "merging", replaceIn(Of(restarted), false, snapshot), "shop.Orders")
}

func TestMergeIsFoundInTheSnapshotOfAnotherVersion(t *testing.T) {
	snapshot := []byte(`{"Orders":{"b":{"Item":"b"}},"Removed":1}`)
	twins := map[string]methods{"shop.Orders": merging(plainJSON), "": wholeShop(plainJSON)}
	for want, m := range twins {
		follower := newShop("JSON", m)
		source := Of(follower)
		withOrders(follower, "a")
		wantMerge(t, "another version", replace(source, snapshot), want)
	}
}

func TestDifferingBytesAloneAreNoMerge(t *testing.T) {
	var clock atomic.Int64
	stamped := func(ticksPerValue int64) format {
		return format{func(v any) []byte {
			return plainJSON.write([]any{clock.Add(1) / ticksPerValue % 2, v})
		}, func(b []byte, v any) error { return json.Unmarshal(b, &[]any{new(int), v}) }}
	}
	formats := map[string]format{"gob": plainGob, "zipped": zippedGob}
	for ticks := range int64(5) {
		formats[fmt.Sprint("stamped ", ticks)] = stamped(1 + ticks)
	}
	for name, f := range formats {
		for range 100 {
			snapshot := withOrders(newShop(name, wholeShop(f)), "a b").Snapshot()
			follower := newShop(name, wholeShop(f))
			source := Of(follower)
			withOrders(follower, "c").lastID = 7
			wantMerge(t, name, replace(source, snapshot), "")
		}
	}
}

// database has its state in a file, which the Restore of a twin could replace under it. Its
// snapshot has a counter that Restore keeps.
type database[F any] struct {
	file   F
	writes int
}

func (d *database[F]) Snapshot() []byte   { return fmt.Append(nil, d.writes) }
func (*database[F]) Restore([]byte) error { return nil }

func restoreDatabase[F any](file F) error {
	d := &database[F]{file: file}
	source := Of(d)
	d.writes++
	return replace(source, []byte("0"))
}

func TestOnlyAWholeTwinIsRestored(t *testing.T) {
	const kept = "database.writes"
	wantMerge(t, "a name", restoreDatabase("name"), kept)
	wantMerge(t, "no file", restoreDatabase((*os.File)(nil)), kept)
	wantMerge(t, "stderr", restoreDatabase(io.Writer(os.Stderr)), kept)
	wantMerge(t, "a file", restoreDatabase(os.Stdin), "")
	wantMerge(t, "a tool", restoreDatabase(io.Writer(&bufio.Writer{})), "")
	wantMerge(t, "callbacks", restoreDatabase([]func(){func() {}}), "")
	wantMerge(t, "timers", restoreDatabase(map[int]*time.Timer{}), "")
}

// defaulted is a machine whose Restore adds the settings that an older snapshot lacks.
type defaulted struct {
	Values   map[string]int
	defaults map[string]int
}

func (d *defaulted) Snapshot() []byte { return plainJSON.write(d) }

func (d *defaulted) Restore(b []byte) error {
	d.Values = maps.Clone(d.defaults)
	return json.Unmarshal(b, d)
}

func TestTwinHasTheSettings(t *testing.T) {
	source := Of(&defaulted{defaults: map[string]int{"new": 1}})
	wantMerge(t, "defaults", replace(source, []byte(`{"Values":{"old":2}}`)), "")
}

// adapter is a machine whose state is in a struct that the rest of the program also uses.
type adapter struct {
	shop *shop
	log  *slog.Logger
}

func (a *adapter) Snapshot() []byte       { return a.shop.Snapshot() }
func (a *adapter) Restore(b []byte) error { return a.shop.Restore(b) }

func TestMergeIsFoundBehindAnAdapter(t *testing.T) {
	snapshot := withOrders(newShop("JSON", wholeShop(plainJSON)), "b").Snapshot()
	a := &adapter{newShop("merging", merging(plainJSON)), slog.Default()}
	source := Of(a)
	withOrders(a.shop, "a")
	wantMerge(t, "an adapter", replace(source, snapshot), "adapter.shop.Orders")
}
