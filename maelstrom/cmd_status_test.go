package maelstrom_test

import (
	"errors"
	"testing"

	"maelraft/maelstrom"
	"maelraft/maelstrom/cli"
	"maelraft/maelstrom/service"
	"maelraft/maelstrom/transport"
)

// exitCodeOfCompare starts a node for each first ticket, and runs status --compare once they serve.
func exitCodeOfCompare(t *testing.T, firstTickets ...int) int {
	names := []string{"n1", "n2", "n3"}[:len(firstTickets)]
	o := serverOptions(t, names...)
	for i, name := range names {
		s := ticketService("tickets")
		s.New = func() service.Machine[struct{}, ticket] { return &ticketMachine{firstTickets[i]} }
		o.ID = name
		startService(t, s, o)
	}
	for _, peer := range o.Peers {
		only := transport.Options{Peers: []string{peer}}
		node := awaitStatus(t, only, func(s transport.Status) bool {
			for _, link := range s.Links {
				if !link.Receives {
					return false
				}
			}
			return s.Up
		})
		node.Ask(t.Context(), []byte(`{"type":"take"}`))
		_ = node.Close()
	}
	exit := &cli.ExitError{}
	err := maelstrom.StatusCommand{Addresses: o.Peers[:1], Compare: true}.Run()
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return exit.Code
}

func TestExitCodeOfStatusCompare(t *testing.T) {
	t.Parallel()
	for want, firstTickets := range [][]int{{0, 0, 0}, {0, 0, 7}, {0}} {
		if got := exitCodeOfCompare(t, firstTickets...); got != want {
			t.Errorf("first tickets %v: exit code %d, want %d", firstTickets, got, want)
		}
	}
}
