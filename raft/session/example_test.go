package session_test

import (
	"fmt"

	"maelraft/raft/session"
)

// counter is a state machine whose commands are not idempotent.
type counter struct{ Sum int }

func (c *counter) Apply(n int) int { c.Sum += n; return c.Sum }
func (c *counter) Query(int) int   { return c.Sum }

// A request that is sent again is executed once and gets the same answer every time.
func Example() {
	m, err := session.New(&counter{}, func(n int) uint64 { return uint64(n) }, session.Limits{})
	if err != nil {
		panic(err)
	}
	deposit := session.Command[int]{Client: "c1", ID: 1, Op: 100}
	fmt.Println(m.Apply(1, deposit))
	fmt.Println(m.Apply(2, session.Command[int]{Client: "c2", ID: 1, Op: 7}))
	fmt.Println(m.Apply(3, deposit)) // forwarded again, after a change of leader

	deposit.Op = 50
	fmt.Println(m.Apply(4, deposit)) // the id belongs to another command
	fmt.Println(m.Query(session.Command[int]{}))
	// Output:
	// {executed 100}
	// {executed 107}
	// {executed 100}
	// {reused 0}
	// {executed 107}
}
