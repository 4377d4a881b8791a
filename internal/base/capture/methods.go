package capture

import (
	"errors"
	"fmt"
	"reflect"

	"maelraft/internal/base/jsonstate"
	"maelraft/internal/base/jsontype"
	"maelraft/internal/base/optional"
)

// This file decides from the type of a machine how its state is stored.

// Snapshotter is driver.Snapshotter.
type Snapshotter interface {
	Snapshot() []byte
	Restore(state []byte) error
}

// SnapshotterOf returns the Snapshot and Restore of a machine that has not been used yet: its own,
// or else those of package jsonstate. It fails if the type shows that they would lose state.
func SnapshotterOf(machine any) (Snapshotter, error) {
	methods, err := snapshotterOf(machine)
	if err != nil {
		return nil, fmt.Errorf("the state machine %T cannot be stored: %w", machine, err)
	}
	return methods, nil
}

func snapshotterOf(machine any) (Snapshotter, error) {
	if machine == nil {
		return nil, errors.New("it is nil")
	}
	t := jsontype.Pointee(reflect.TypeOf(machine))
	if own, ok := machine.(Snapshotter); ok {
		return own, checkInherited(t)
	}
	for _, name := range []string{"Snapshot", "Restore", "Capture", "CaptureStream", "RestoreStream"} {
		if optional.HasMethod(t, name) {
			return nil, fmt.Errorf("it has a method %s, so it needs both Snapshot() []byte and "+
				"Restore([]byte) error; pass a pointer if their receiver is one", name)
		}
	}
	state, err := jsonstate.Of(machine)
	if err != nil {
		return nil, fmt.Errorf("%w, or give the machine the methods Snapshot and Restore", err)
	}
	return asJSON{state}, nil
}

// checkInherited returns an error if a type adds state to a machine whose Snapshot and Restore it
// inherits. Those know nothing of that state.
func checkInherited(t reflect.Type) error {
	from, _ := optional.PromotedFrom(t, "Snapshot", nil)
	restorer, _ := optional.PromotedFrom(t, "Restore", nil)
	if from < 0 || restorer < 0 {
		return nil
	}
	for f := range t.Fields() {
		if f.Index[0] != from && mayBeState(f) {
			return fmt.Errorf("its Snapshot is that of the embedded %s, which omits the field %s; "+
				`override Snapshot and Restore, or tag the field json:"-" if it is no state`,
				t.Field(from).Name, f.Name)
		}
	}
	return checkInherited(jsontype.Pointee(t.Field(from).Type))
}

// mayBeState reports whether neither the type nor the tag of a field says that it is no state.
func mayBeState(f reflect.StructField) bool {
	return f.Type.Size() > 0 && f.Name != "_" && !jsontype.IsTool(f.Type) && !jsontype.IsIgnored(f)
}

// asJSON has the methods of a machine that has none of its own.
type asJSON struct{ *jsonstate.State }

// Snapshot implements Snapshotter.
func (j asJSON) Snapshot() []byte {
	text, err := j.State.Snapshot()
	if err != nil {
		panic(fmt.Errorf("%w: %w", ErrLoss, err))
	}
	return text
}
