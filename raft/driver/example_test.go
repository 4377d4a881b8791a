package driver_test

import (
	"context"
	"fmt"
	"math/rand/v2"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// account is a state machine: a bank account that is never overdrawn. Commands are amounts, results
// are balances. The library stores its exported fields.
type account struct{ Balance int }

func (a *account) Apply(_ raft.Index, amount int) int {
	if a.Balance+amount >= 0 {
		a.Balance += amount
	}
	return a.Balance
}
func (a *account) Query(int) int { return a.Balance }

// A custom state machine on a cluster of one node, in memory.
func Example() {
	settings := raft.Settings{ID: "only", Members: []raft.NodeID{"only"}}
	node, err := driver.Start(driver.Options[int, int]{Settings: settings, Machine: &account{}})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer node.Stop()
	ctx := context.Background()
	for _, amount := range []int{100, -30, -1000} {
		balance, err := node.Apply(ctx, amount)
		fmt.Println(amount, "->", balance, err)
	}
	fmt.Println(node.Read(ctx, 0))
	// Output:
	// 100 -> 100 <nil>
	// -30 -> 70 <nil>
	// -1000 -> 70 <nil>
	// 70 <nil>
}

// Three nodes in one process. A read at any node sees what another has acknowledged.
func Example_cluster() {
	ids := []raft.NodeID{"a", "b", "c"}
	nodes := map[raft.NodeID]*driver.Driver[int, int]{}
	ready := make(chan struct{})
	send := func(messages []raft.Message) {
		go func() {
			<-ready
			for _, m := range messages {
				nodes[m.To].Receive(m)
			}
		}()
	}
	for _, id := range ids {
		settings := raft.Settings{ID: id, Members: ids, Seed: rand.Uint64()}
		node, err := driver.Start(driver.Options[int, int]{
			Settings: settings, Machine: &account{}, Send: send,
			Storage: &driver.MemoryStorage{}, // a real cluster uses wal.Open
		})
		if err != nil {
			fmt.Println(err)
			return
		}
		defer node.Stop()
		nodes[id] = node
	}
	close(ready)
	fmt.Println(nodes["b"].Apply(context.Background(), 100))
	fmt.Println(nodes["c"].Read(context.Background(), 0))
	// Output:
	// 100 <nil>
	// 100 <nil>
}
