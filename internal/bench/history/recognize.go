package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file recognizes whose history a file without a header is. Other Jepsen tests write the same
// formats as Maelstrom, so a file is Maelstrom's unless it has something that Maelstrom never
// writes.

// The workloads whose histories may come from other tools.
const (
	registers  = "lin-kv"
	listAppend = "txn-list-append"
	rwRegister = "txn-rw-register"
)

func isTransactional(workload string) bool { return strings.HasPrefix(workload, "txn-") }

// dialect describes how the events of a file differ from Maelstrom's.
type dialect struct {
	edn             bool // the values are written in EDN, not in JSON
	keyless         bool // the operations concern one register, and name no key
	completionsOnly bool // transactions have no invocations, as in Elle's examples
	untimed         bool // no event has a time
	// mixed is the error if only some operations on registers have keys.
	mixed *FileError
	// foreign is the evidence that Maelstrom did not write the file, or "".
	foreign string
	// ambiguity is a remark for a file whose origin is unclear and affects the verdict, or "".
	ambiguity string
}

// recognize finds the dialect of all events of a file. Text lines never have times.
func (d *dialect) recognize(workload string, all []*lineEvent, isText bool) {
	timed := slices.ContainsFunc(all, func(e *lineEvent) bool { return e.hasTime })
	d.untimed = len(all) > 0 && !timed
	switch {
	case isTransactional(workload):
		d.recognizeTransactions(all)
	case workload == registers, workload == "":
		d.recognizeRegisters(all)
	default:
		return
	}
	if nilRead := firstNilRead(all); nilRead != nil {
		d.ambiguity = fmt.Sprintf("line %d reads nil, which Maelstrom's protocol does not allow; "+
			"if another tool wrote the file and nil is an empty register, use "+
			"--conventions jepsen", nilRead.line)
	}
	if d.untimed && !isText {
		d.addEvidence("its events have no time")
	}
	if !slices.ContainsFunc(all, func(e *lineEvent) bool { return e.maelstromError }) {
		d.recognizeOutcomes(all)
	}
}

// addEvidence records that the file is foreign. It keeps the first evidence.
func (d *dialect) addEvidence(format string, args ...any) {
	if d.foreign == "" {
		d.foreign = fmt.Sprintf(format, args...)
	}
}

// recognizeRegisters decides whether the operations have keys. All of them must agree.
func (d *dialect) recognizeRegisters(all []*lineEvent) {
	first := map[bool]*lineEvent{} // by whether the invocation has a key
	for _, e := range all {
		if !e.isCall() || !isRegisterFunction(e.F) {
			continue
		}
		keyed := hasKey(e)
		if first[keyed] == nil {
			first[keyed] = e
		}
		switch elements := parts(e.Value); {
		case keyed && isName(elements[0]):
			d.addEvidence("the key on line %d is not a number", e.line)
		case isFlatCAS(e, elements):
			d.addEvidence("the cas on line %d is [key from to]", e.line)
		}
	}
	d.keyless, d.mixed = first[false] != nil, nil
	if d.keyless {
		d.addEvidence("its operations have no keys")
	}
	if d.keyless && first[true] != nil {
		d.mixed = d.mixedKeys(first[true], first[false])
	}
}

func isRegisterFunction(f string) bool { return f == "read" || f == "write" || f == "cas" }

// hasKey reports whether the value of an invocation is [key, value], or for a cas [key, [from, to]]
// or [key, from, to].
func hasKey(e *lineEvent) bool {
	pair := parts(e.Value)
	if isFlatCAS(e, pair) {
		return true
	}
	return len(pair) == 2 && (e.F != "cas" || len(parts(pair[1])) == 2)
}

// mixedKeys describes two invocations, of which only the first has a key.
func (d *dialect) mixedKeys(keyed, keyless *lineEvent) *FileError {
	with := fmt.Sprintf("the %s of %s looks like [key value]", keyed.F, d.show(keyed.Value))
	without := fmt.Sprintf("the %s of %s has no key", keyless.F, d.show(keyless.Value))
	const format = "cannot tell one register from many: %s, but on line %d %s"
	switch {
	case keyless.F == "cas" && keyless.field("key")+keyless.field("k") != "":
		return &FileError{Line: keyless.line, Err: errors.New(
			"the value of a cas must be [from to] if a field has its key")}
	case keyless.F == "cas" && len(parts(keyless.Value)) != 2:
		return &FileError{Line: keyless.line, Err: d.wrongCAS(keyless)}
	case keyless.F == "cas":
		without += " (write [key from to] or [key [from to]])"
	}
	if keyed.line > keyless.line {
		return &FileError{Line: keyed.line, Err: fmt.Errorf(format, with, keyless.line, without)}
	}
	return &FileError{Line: keyless.line, Err: fmt.Errorf(format, without, keyed.line, with)}
}

// recognizeTransactions looks for the liberties that Elle allows and Maelstrom does not take.
func (d *dialect) recognizeTransactions(all []*lineEvent) {
	d.completionsOnly = !slices.ContainsFunc(all, (*lineEvent).isCall)
	for _, e := range all {
		if e.Process == Nemesis {
			continue
		}
		if e.F != "txn" {
			d.addEvidence("the transaction on line %d does not have the f txn", e.line)
		}
		if hasNamedKey(e.Value) {
			d.addEvidence("a key on line %d is not a number", e.line)
		}
	}
}

// hasNamedKey reports whether the key of a micro-operation is a string.
func hasNamedKey(transaction []byte) bool { return bytes.Contains(transaction, []byte(`","`)) }

// recognizeOutcomes examines a file that has none of Maelstrom's errors. Maelstrom gives one of
// them for each failure, and one of them or an exception's text for each unknown outcome.
func (d *dialect) recognizeOutcomes(all []*lineEvent) {
	for _, e := range all {
		switch outcome := Outcome(e.Type); {
		case e.Process == Nemesis:
		case outcome == Fail, outcome == Info && (e.Code == 0 || e.Text == ""):
			d.addEvidence("the %s on line %d has none of Maelstrom's errors", outcome, e.line)
		}
	}
}

// firstNilRead returns the first read of nil, whose meaning depends on the origin of the file.
func firstNilRead(all []*lineEvent) *lineEvent {
	for _, e := range all {
		if e.Process != Nemesis && Outcome(e.Type) == OK && e.F == "read" &&
			bytes.HasSuffix(e.Value, []byte(",null]")) {
			return e
		}
	}
	return nil
}

// parts returns the elements of a JSON array, or nil for any other value.
func parts(value json.RawMessage) (elements []json.RawMessage) {
	if len(value) > 0 && value[0] == '[' {
		_ = json.Unmarshal(value, &elements) // the value was validated with its event
	}
	return elements
}

// isName reports whether a key is anything but a whole number.
func isName(key json.RawMessage) bool {
	_, isWhole := wholeNumber(key)
	return !isWhole
}
