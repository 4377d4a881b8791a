package driver_test

import (
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// doubling replaces the command 0 with its sum.
type doubling struct{ counter }

func (d *doubling) Prepare(n int) (int, bool) { return d.sum, n == 0 }

// overriding has a promoted Prepare, and an Apply of its own.
type overriding struct{ doubling }

func (o *overriding) Apply(i raft.Index, n int) int { return o.doubling.Apply(i, n) }

func TestPreparedCommandEntersTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options{Settings: alone, Storage: &driver.MemoryStorage{}, Codec: noFives}
		d := startMachine(t, &overriding{}, o)
		applyAll(t, d, 1, 0, 0, 1)
		_, err := inTime(t, d.Apply, 0)
		wantError(t, "a prepared command that does not decode", err, driver.ErrUnreadable, errFive)
		d.Stop()
		if sum, err := inTime(t, start(t, o).Read, 0); sum != 5 || err != nil {
			t.Errorf("a plain counter gets %d from the log, %v", sum, err)
		}
	})
}

// Apply gets a plain value from the check, and that value is Decode's, not the caller's.
func TestCheckCostsNoAdditionalDecode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls int
		tenfold := driver.Codec[int]{Decode: func(text []byte) (int, error) {
			calls++
			return strconv.Atoi(string(text) + "0")
		}}
		d := start(t, options{Settings: alone, Codec: tenfold})
		applyAll(t, d, 1, 2)
		if sum, err := inTime(t, d.Apply, 3); sum != 60 || err != nil || calls != 3 {
			t.Errorf("three commands give %d, %v, after %d calls of Decode", sum, err, calls)
		}
	})
}

// The node that has checked a command executes the text in the log, like every other node.
func TestTextInTheLogWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		forwarded := make(chan raft.ProposeRequest, 100)
		d := start(t, options{
			Settings: following(0, false), Codec: noFives,
			Send: func(messages []raft.Message) {
				for _, request := range bodiesOf[raft.ProposeRequest](messages) {
					forwarded <- request
				}
			},
		})
		d.Receive(fromPeer(core.AppendRequest{}))
		go func() {
			id := core.RequestID{Node: "a", Seq: (<-forwarded).Commands[0].Seq}
			altered := raft.Entry{Index: 1, Term: 1, Command: []byte("7"), Request: id}
			d.Receive(fromPeer(core.AppendRequest{Entries: []raft.Entry{altered}, Commit: 1}))
		}()
		if sum, err := inTime(t, d.Apply, 3); sum != 7 || err != nil {
			t.Errorf("got %d, %v", sum, err)
		}
	})
}

// refusesFives is a codec that cannot write the command 5.
var refusesFives = driver.Codec[int]{Encode: func(n int) ([]byte, error) {
	if n == 5 {
		return nil, errFive
	}
	return []byte(strconv.Itoa(n)), nil
}}

func TestReplicaRefusesWhatItCannotEncode(t *testing.T) {
	for _, command := range []int{5, 0} { // Prepare turns 0 into 5
		r, err := driver.NewReplica(alone, &disk{}, &doubling{counter{5}}, refusesFives, 0)
		if err != nil {
			t.Fatal(err)
		}
		r.Propose(0, command, time.Minute, func(_ int, refusal error) { err = refusal })
		wantError(t, "Propose", err, driver.ErrEncoding, errFive)
	}
}

// scribbler is a recorder whose Known overwrites its command.
type scribbler struct{ recorder }

func (*scribbler) Known(command []byte) (string, bool) { clear(command); return "", false }

// Only one node calls Known, so it would otherwise execute another command than the others.
func TestKnownCannotChangeTheCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := &scribbler{}
		o := driver.Options[[]byte, string]{Settings: alone, Codec: driver.JSON[[]byte]()}
		_, err := startMachine(t, machine, o).Apply(t.Context(), []byte("sent"))
		if err != nil || !slices.Equal(machine.Applied, []string{"sent"}) {
			t.Errorf("applied %q, %v", machine.Applied, err)
		}
	})
}
