package raft_test

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

var (
	_ driver.Storage = raft.Storage[int](nil)
	_ driver.Stager  = raft.Stager(nil)
)

type oldSum struct{ sum int }

func (s *oldSum) Apply(_ raft.Index, n int) int { s.sum += n; return s.sum }
func (s *oldSum) Query(int) int                 { return s.sum }
func (s *oldSum) Snapshot() []byte              { return []byte(strconv.Itoa(s.sum)) }

func (s *oldSum) Restore(state []byte) (err error) {
	s.sum, err = strconv.Atoi(string(state))
	return err
}

func TestDeprecatedNamesRunANodeAcrossARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := raft.Config[int]{
			ID: "n1", Members: []raft.NodeID{"n1"},
			MaxElectionTimeout: raft.DefaultMaxElectionTimeout,
		}
		var storage raft.Storage[int] = &raft.MemoryStorage[int]{}
		for _, want := range []int{5, 10} {
			var machine raft.StateMachine[int, int] = &oldSum{}
			node, err := driver.Start(driver.Options[int, int]{
				Settings: config, Machine: machine, Storage: storage,
			})
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			if got, err := node.Apply(ctx, 5); got != want || err != nil {
				t.Errorf("got %d, %v; want %d", got, err, want)
			}
			cancel()
			node.Stop()
		}
	})
}

func TestDeprecatedErrorsMatchARefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, err := driver.Start(driver.Options[int, int]{
			Settings: raft.Settings{ID: "n1", Members: []raft.NodeID{"n1"}},
			Machine:  &oldSum{}, Send: func([]raft.Message) {},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer node.Stop()
		ctx, cancel := context.WithTimeout(t.Context(), 2*raft.DefaultCatchUp)
		defer cancel()
		err = node.Change(ctx, raft.Change{Kind: raft.AddVoter, Nodes: []raft.NodeID{"absent"}})
		if !errors.Is(err, raft.ErrNotCaughtUp) || !errors.Is(err, raft.RefusedNotCaughtUp) {
			t.Errorf("got %v, want ErrNotCaughtUp", err)
		}
	})
}
