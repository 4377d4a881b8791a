package driver_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// echo returns the commands and queries that it gets.
type echo[C any] struct{}

func (echo[C]) Apply(_ raft.Index, command C) C { return command }
func (echo[C]) Query(query C) C                 { return query }

func TestApplyAndQuerySeeTheSameValue(t *testing.T) {
	type command struct {
		Key   string
		Local string `json:"-"`
	}
	synctest.Test(t, func(t *testing.T) {
		d := startMachine(t, echo[command]{}, driver.Options[command, command]{Settings: alone})
		applied, _ := d.Apply(t.Context(), command{"k", "local"})
		read, err := d.Read(t.Context(), command{"k", "local"})
		if read != applied || read.Key != "k" {
			t.Errorf("Apply sees %+v, and Query %+v, %v", applied, read, err)
		}
		_, applyErr := d.Apply(t.Context(), command{Key: "\x80"})
		_, readErr := d.Read(t.Context(), command{Key: "\x80"})
		if !errors.Is(applyErr, driver.ErrEncoding) || !errors.Is(readErr, driver.ErrEncoding) {
			t.Errorf("Apply: %v; Read: %v", applyErr, readErr)
		}
	})
}
