// Package jsonstate stores a state machine as JSON, if it has no Snapshot and Restore of its own.
// The comment of driver.StateMachine has the rules.
package jsonstate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"maelraft/internal/base/jsontype"
	"maelraft/internal/base/utf8json"
)

// State is the state of one machine. Its methods may be called only where those of the machine may.
type State struct {
	machine reflect.Value    // a pointer or a map
	layout  *jsontype.Struct // nil unless the machine is a struct without an encoding of its own
	mutex   sync.Locker      // nil if the machine has none

	// The initial state provides the fields that a snapshot of an older version lacks.
	initial    []byte
	initialErr error
}

// Of returns the State of a machine that has not been used yet. It fails if JSON would lose a part
// of the machine's type.
func Of(machine any) (*State, error) {
	v := reflect.ValueOf(machine)
	if v.Type().Size() == 0 {
		v = reflect.New(v.Type()) // it has no state, so any such value will do
	}
	if v.Kind() != reflect.Pointer && v.Kind() != reflect.Map {
		return nil, errors.New("a restore could not change it; pass a pointer to it")
	}
	if v.IsNil() {
		return nil, errors.New("it is nil; pass an empty machine")
	}
	s := &State{machine: v}
	t := reflect.Indirect(v).Type()
	if err := jsontype.Check(t, isUntouched); err != nil {
		return nil, err
	}
	if t.Kind() != reflect.Struct {
		return s, nil
	}
	if jsontype.MethodsOf(t).Any() {
		return s, checkReplaceable(t)
	}
	s.layout = jsontype.StructOf(t)
	isStored := func(f jsontype.Field) bool { return !isUntouched(f) }
	if t.Size() > 0 && !slices.ContainsFunc(s.layout.Fields, isStored) {
		return nil, errors.New("it has no field with data, so its state is elsewhere; move that into " +
			"exported fields")
	}
	if err := s.findMutex(); err != nil {
		return nil, err
	}
	s.initial, s.initialErr = s.Snapshot()
	return s, s.checkOmitted()
}

// checkOmitted refuses a map or a pointer that the machine starts with, but that would be nil after
// a snapshot of an older version, which cannot be told from one that has omitted it.
func (s *State) checkOmitted() error {
	for i, isPresent := range s.layout.FieldsIn(s.initial) {
		f := s.layout.Fields[i]
		mayBeNil := f.Type.Kind() == reflect.Map || f.Type.Kind() == reflect.Pointer
		if isPresent && f.MayBeOmitted && mayBeNil && !isUntouched(f) {
			return fmt.Errorf("the field %s is set at the start, but its tag makes it nil after a "+
				"snapshot that lacks it; remove the option omitzero or omitempty", f.Path)
		}
	}
	return nil
}

// isUntouched reports whether a field of the machine itself is neither stored nor restored.
func isUntouched(f jsontype.Field) bool {
	failsMarshal := f.IsStored && (f.Type.Kind() == reflect.Func || f.Type.Kind() == reflect.Chan)
	return jsontype.IsTool(f.Type) && !f.IsBehindPointer && !failsMarshal
}

// checkReplaceable checks a struct with its own JSON methods, which a restore replaces as a whole.
func checkReplaceable(t reflect.Type) error {
	for _, f := range jsontype.StructOf(t).Fields {
		if jsontype.IsTool(f.Type) || jsontype.IsIgnored(f.StructField) {
			return fmt.Errorf("it has JSON methods, so a restore would clear the field %s; move the "+
				"state and those methods to the type of an exported field", f.Path)
		}
	}
	return nil
}

// findMutex finds the mutex under which other goroutines read the machine.
func (s *State) findMutex() error {
	for _, f := range s.layout.Fields {
		if !jsontype.IsMutex(f.Type) {
			continue
		}
		if s.mutex != nil {
			return fmt.Errorf("the field %s is a second mutex, and the order of locking is unknown; "+
				"use one mutex", f.Path)
		}
		field := reflect.Indirect(s.machine.Elem().FieldByIndex(f.Index))
		if field.IsValid() {
			// The field is usually unexported, so reflect gives out only its address.
			s.mutex = reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Interface().(sync.Locker)
		}
	}
	return nil
}

// IsCanonical reports whether Snapshot is known to give equal bytes for equal states. It may be
// called at any time.
func (s *State) IsCanonical() bool { return jsontype.IsCanonical(s.machine.Type()) }

func (s *State) lock() (unlock func()) {
	if s.mutex == nil {
		return func() {}
	}
	s.mutex.Lock()
	return s.mutex.Unlock
}

// Snapshot returns what json.Marshal returns for the machine, or an error if that would be restored
// as another state.
func (s *State) Snapshot() (text []byte, err error) {
	defer s.lock()()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic in a JSON method: %v", p)
		}
	}()
	if err := checkReferences(s.machine); err != nil {
		return nil, err
	}
	machine := s.machine.Interface()
	var written bytes.Buffer
	encoder := jsontext.NewEncoder(&written, json.DefaultOptionsV1(),
		jsontext.AllowInvalidUTF8(false), jsontext.AllowDuplicateNames(false))
	if err := jsonv2.MarshalEncode(encoder, machine); err != nil {
		return nil, fmt.Errorf("at or after %.200q: %w", encoder.StackPointer(), err)
	}
	text = bytes.TrimSuffix(written.Bytes(), []byte("\n"))
	return text, utf8json.Check(machine, text) // a type's own method may have replaced a byte
}

// Restore replaces the stored fields of the machine. After an error, it has changed nothing.
func (s *State) Restore(text []byte) error {
	restored, err := s.decode(text)
	if err != nil {
		return err
	}
	if s.layout != nil {
		if err := s.addMissing(restored, text); err != nil {
			return err
		}
	}
	defer s.lock()()
	switch {
	case s.layout != nil:
		for _, f := range s.layout.Fields {
			if !isUntouched(f) {
				s.machine.Elem().FieldByIndex(f.Index).Set(restored.FieldByIndex(f.Index))
			}
		}
	case s.machine.Kind() == reflect.Map:
		s.machine.Clear()
		for key, value := range restored.Seq2() {
			s.machine.SetMapIndex(key, value)
		}
	default:
		s.machine.Elem().Set(restored)
	}
	return nil
}

// decode returns a new value of the machine's type. It fails if that would drop data.
func (s *State) decode(text []byte) (reflect.Value, error) {
	v := reflect.New(reflect.Indirect(s.machine).Type())
	if err := json.Unmarshal(text, v.Interface()); err != nil {
		return v, err
	}
	if path, isDropped := jsontype.FindDropped(text, v.Type(), hasData); isDropped {
		return v, fmt.Errorf("the snapshot has data at %q, for which %v has no field", path, v.Type())
	}
	return v.Elem(), nil
}

// hasData reports whether a value is more than a field that a newer version has not used yet.
func hasData(d jsontype.Dropped) bool {
	return !slices.Contains([]string{"null", "false", "0", `""`, "[]", "{}"}, string(d.Value))
}

// addMissing gives their initial values to the fields that the version which wrote a snapshot did
// not have. A replica that has executed the same commands has those values too.
func (s *State) addMissing(restored reflect.Value, text []byte) error {
	initial := sync.OnceValues(func() (reflect.Value, error) { return s.decode(s.initial) })
	for i, isPresent := range s.layout.FieldsIn(text) {
		f := s.layout.Fields[i]
		if isPresent || f.MayBeOmitted || isUntouched(f) {
			continue
		}
		values, err := initial()
		if err != nil {
			return fmt.Errorf("the snapshot lacks the field %s, and JSON cannot carry the initial "+
				"state: %w", f.Path, cmp.Or(s.initialErr, err))
		}
		restored.FieldByIndex(f.Index).Set(values.FieldByIndex(f.Index))
	}
	return nil
}
