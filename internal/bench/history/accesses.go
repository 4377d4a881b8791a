package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// This file rewrites the operations on registers, as people write them, into Maelstrom's form.

// functionByAlias has the names that histories give to the functions of a register.
var functionByAlias = map[string]string{
	"read": "read", "get": "read", "r": "read",
	"write": "write", "put": "write", "set": "write", "w": "write",
	"cas": "cas", "compare-and-set": "cas", "compare-and-swap": "cas",
}

// renameFunctions replaces the aliases of read, write and cas, in any case.
func (d *dialect) renameFunctions(all []*lineEvent) {
	for _, e := range all {
		alias := strings.ReplaceAll(plainName(e.F), "_", "-")
		if f := functionByAlias[alias]; f != "" && f != e.F && e.Process != Nemesis {
			d.addEvidence("the %s on line %d is called %q", f, e.line, e.F)
			e.F = f
		}
	}
}

// isFlatCAS reports whether an event is a cas of [key, from, to], given the parts of its value.
func isFlatCAS(e *lineEvent, elements []json.RawMessage) bool {
	return e.F == "cas" && len(elements) == 3
}

// access is the key and the value of an event.
type access struct {
	key, value json.RawMessage
	line       int
}

// translateAccesses gives each operation on a register the value [number, value].
func (d dialect) translateAccesses(all []*lineEvent, keys *keyNumbers) *FileError {
	open := map[Process]access{}
	for _, e := range all {
		if e.Process == Nemesis {
			continue
		}
		a, err := d.accessOf(e, keys)
		if call, isOpen := open[e.Process]; err == nil && isOpen && !e.isCall() {
			a, err = d.completed(call, a, e)
			delete(open, e.Process)
		}
		if err != nil {
			return &FileError{Line: e.line, Err: err}
		}
		if a.key == nil {
			continue // the workload rejects the value, or the Reader ignores it
		}
		e.Value = fmt.Appendf(nil, "[%s,%s]", a.key, a.value)
		if e.isCall() {
			open[e.Process] = a
		}
	}
	return nil
}

// accessOf splits the value of an event. The key is nil if the value lacks it.
func (d dialect) accessOf(e *lineEvent, keys *keyNumbers) (access, error) {
	a, elements := access{value: e.Value, line: e.line}, parts(e.Value)
	switch {
	case d.keyless && e.F == "cas" && e.isCall() && len(elements) != 2:
		return a, d.wrongCAS(e)
	case d.keyless:
		a.key = json.RawMessage("0")
	case isFlatCAS(e, elements):
		a.key, a.value = keys.number(elements[0]), marshal(elements[1:])
	case len(elements) == 2:
		a.key, a.value = keys.number(elements[0]), elements[1]
	}
	return a, nil
}

func (d dialect) wrongCAS(e *lineEvent) error {
	return fmt.Errorf("the value of a cas must be [from to], [key from to] or [key [from to]], "+
		"got %s", d.show(e.Value))
}

// completed returns what a completion says, given its invocation. The completion of an update may
// have null for its value. Another value, such as false, cannot be interpreted.
func (d dialect) completed(call, done access, e *lineEvent) (access, error) {
	isUpdate := e.F == "write" || e.F == "cas"
	switch {
	case done.key != nil && string(done.key) != string(call.key) && e.Type == string(OK):
		return done, fmt.Errorf("the completion has another key than its invocation on line %d",
			call.line)
	case !isUpdate:
		return done, nil
	case string(done.value) == "null":
		return call, nil
	case e.Type != string(OK), done.key == nil, string(call.value) == "null":
		return done, nil
	case string(done.value) != string(call.value) && Canonical(done.value) != Canonical(call.value):
		return done, fmt.Errorf("the %s completes with %s, but line %d invokes it with %s: repeat "+
			"that value, and give the outcome as the type", e.F, d.show(done.value), call.line,
			d.show(call.value))
	}
	return done, nil
}

// requireValues rejects a history that keeps the values of its updates, or the results of its
// reads, in an unknown field. They would all be taken for null.
func (r *Reader) requireValues() *FileError {
	if r.Workload != registers {
		return nil
	}
	keys := []string{"key", "k", strings.ToLower(r.KeyField)}
	for _, kind := range [][2]string{{"write", Invocation}, {"cas", Invocation}, {"read", "ok"}} {
		e := firstIfNoneHasValue(r.ahead, kind[0], kind[1])
		if e == nil {
			continue
		}
		var others []string
		uses := fieldUses(r.ahead)
		e.eachField(func(name, _ string) {
			if e.F == "read" && uses[name].isLabel() {
				return // it was known before the result
			}
			if !slices.Contains(keys, name) && !notAKey.MatchString(name) {
				others = append(others, name)
			}
		})
		if len(others) > 0 {
			return &FileError{Line: e.line, Err: fmt.Errorf(
				"no %s has the field \"value\": if its value is in %.80q, move it there",
				e.F, strings.Join(others, ", "))}
		}
	}
	return nil
}

// firstIfNoneHasValue returns the first event of a function and a type, or nil if any such event
// has a value, or a successful completion supplies one.
func firstIfNoneHasValue(all []*lineEvent, f, eventType string) (first *lineEvent) {
	for _, e := range all {
		switch {
		case e.Process == Nemesis || e.F != f:
		case e.Type == string(OK) && !isNull(e.Value):
			return nil
		case e.Type != eventType:
		case e.hasValue:
			return nil
		case first == nil:
			first = e
		}
	}
	return first
}

// isNull reports whether a compact value is null, with or without a key.
func isNull(value []byte) bool {
	return string(value) == "null" || bytes.HasSuffix(value, []byte(",null]"))
}
