package history

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// This file handles the fields of an event that Jepsen does not define. One of them may be the key.
// To ignore it merges all keys into one, which can give either wrong verdict, so it gets a remark.

// noKeyField is the Reader.KeyField that declares that no field is the key.
const noKeyField = "none"

// definedFields are those that the Reader decodes, and those that Jepsen adds to an error.
var definedFields = []string{
	"index", "time", "process", "type", "f", "value", "error", "code", "text", "node", "phase",
	"client", "msg_id", "final?", "exception", "null_reply", "broken_rule",
}

// otherFields returns the remaining fields of an event as a JSON object, or "" if there are none.
// Their names are in lower case, because the defined fields match in any case too.
func otherFields(event []byte) string {
	var object []byte
	gjson.ParseBytes(event).ForEach(func(name, value gjson.Result) bool {
		if lower := strings.ToLower(name.Str); !slices.Contains(definedFields, lower) {
			object = fmt.Appendf(object, ",%s:%s", marshal(lower), compact([]byte(value.Raw)))
		}
		return true
	})
	if object == nil {
		return ""
	}
	return "{" + string(object[1:]) + "}"
}

// eachField calls visit with the name and the JSON of each of the event's other fields.
func (e *lineEvent) eachField(visit func(name, value string)) {
	gjson.Parse(e.fields).ForEach(func(name, value gjson.Result) bool {
		visit(name.Str, value.Raw)
		return true
	})
}

// field returns the JSON of one of the event's other fields, or "".
func (e *lineEvent) field(wanted string) (text string) {
	e.eachField(func(name, value string) {
		if name == wanted {
			text = value
		}
	})
	return text
}

// isCall reports whether the event is the invocation of a client.
func (e *lineEvent) isCall() bool { return e.Process != Nemesis && e.Type == Invocation }

// hasField reports whether a client's event has one of the other fields.
func hasField(all []*lineEvent, name string) bool {
	return slices.ContainsFunc(all, func(e *lineEvent) bool {
		return e.Process != Nemesis && e.field(name) != ""
	})
}

// takeShortValues takes the values from the field v. If an event has it beside a value, it means
// something else, such as a version.
func takeShortValues(all []*lineEvent) {
	hasBoth := func(e *lineEvent) bool { return e.hasValue && e.field("v") != "" }
	if slices.ContainsFunc(all, hasBoth) {
		return
	}
	for _, e := range all {
		if v := e.field("v"); v != "" {
			e.Value, e.hasValue = json.RawMessage(v), true
		}
	}
}

// takeKeys turns each value into [key, value], with the key from the named field. A completion may
// omit the field.
func takeKeys(all []*lineEvent, name string) *FileError {
	if !hasField(all, name) || repeatsKeys(all, name) {
		return nil
	}
	invoked := map[Process]string{}
	for _, e := range all {
		key := e.field(name)
		switch before, isOpen := invoked[e.Process]; {
		case e.Process == Nemesis:
			continue
		case e.isCall() && e.F == "read" && key != "" && hasKey(e):
			return &FileError{Line: e.line, Err: fmt.Errorf(
				"the read has one key in its field %q, and another in its value", name)}
		case e.isCall():
			invoked[e.Process] = key
		case key == "":
			key = before
		case isOpen && before == "":
			return &FileError{Line: e.line, Err: fmt.Errorf(
				"the completion has the field %q, unlike its invocation", name)}
		}
		if key != "" {
			e.Value = fmt.Appendf(nil, "[%s,%s]", key, e.Value)
		}
	}
	return nil
}

// repeatsKeys reports whether the value of every invocation already starts with the named field.
func repeatsKeys(all []*lineEvent, name string) bool {
	return !slices.ContainsFunc(all, func(e *lineEvent) bool {
		if !e.isCall() {
			return false
		}
		return !hasKey(e) || Canonical(parts(e.Value)[0]) != Canonical([]byte(e.field(name)))
	})
}

// notAKey matches the names of fields that say when, by whom or how an operation was performed.
var notAKey = regexp.MustCompile(`(^|[-_])(time|timestamp|ts|start|end|latency|duration|elapsed|` +
	`index|seq|thread|client|worker|session|node|server|host|term|op|request|trace|attempt)` +
	`([-_]?(id|ns|us|ms))?$`)

// minSerial is the number of operations from which a field that never repeats is a serial number.
const minSerial = 8

// fieldUse is what the operations do with one of the other fields.
type fieldUse struct {
	calls  int             // the invocations that have it
	always bool            // all invocations have it
	values map[string]bool // on invocations
	// changes is set if a successful completion has another value than its invocation.
	changes bool
}

// isLabel reports whether each operation has one value of the field throughout. u may be nil.
func (u *fieldUse) isLabel() bool { return u != nil && u.always && !u.changes }

func (u *fieldUse) isSerial() bool {
	return u.always && len(u.values) == u.calls && u.calls >= minSerial
}

// divides reports whether the field may divide the operations among several keys.
func (u *fieldUse) divides() bool {
	constant := u.always && len(u.values) == 1
	return !constant && !u.isSerial() && !u.changes
}

// fieldUses describes the other fields of the invocations, by name.
func fieldUses(all []*lineEvent) map[string]*fieldUse {
	uses, open, calls := map[string]*fieldUse{}, map[Process]*lineEvent{}, 0
	for _, e := range all {
		if e.isCall() {
			calls++
			open[e.Process] = e
			countFields(e, uses)
		} else if call := open[e.Process]; call != nil && e.Type == string(OK) {
			markChanges(call, e, uses)
		}
	}
	for _, u := range uses {
		u.always = u.calls == calls
	}
	return uses
}

func countFields(call *lineEvent, uses map[string]*fieldUse) {
	call.eachField(func(name, value string) {
		if uses[name] == nil {
			uses[name] = &fieldUse{values: map[string]bool{}}
		}
		uses[name].calls++
		uses[name].values[value] = true
	})
}

// markChanges marks the fields to which a completion gives a new value.
func markChanges(call, completion *lineEvent, uses map[string]*fieldUse) {
	if call.fields == completion.fields {
		return
	}
	before := map[string]string{}
	call.eachField(func(name, value string) { before[name] = value })
	completion.eachField(func(name, value string) {
		if old, had := before[name]; had && old != value && value != "null" {
			uses[name].changes = true
		}
	})
}

// keylessWorkloads have one object, so they cannot use a key.
var keylessWorkloads = []string{"broadcast", "g-set", "g-counter", "pn-counter"}

// applyKeyField takes the keys of registers from Reader.KeyField, or from the field k. Otherwise it
// remarks on the fields that may be the key.
func (r *Reader) applyKeyField() *FileError {
	name, isRegisters := strings.ToLower(r.KeyField), r.Workload == registers
	if name == "" && isRegisters && r.isKeyedByK() {
		name = "k"
		r.remarkOnKeys(`the field "k" is taken as the key; if it is not, use --key-field ` + noKeyField)
	}
	switch {
	case name == noKeyField:
		return nil
	case name == "":
		r.remarkOnPossibleKeys()
		return nil
	case !isRegisters:
		return &FileError{Err: fmt.Errorf("--key-field applies to registers, not to %s", r.Workload)}
	case !hasField(r.ahead, name):
		return &FileError{Err: fmt.Errorf("no operation has a field %.40q that can be the key", name)}
	case name == "key": // NewReader has taken it
		return nil
	}
	if err := takeKeys(r.ahead, name); err != nil {
		return err
	}
	r.dialect.foreign = fmt.Sprintf("its keys are in the field %.40q", name)
	r.dialect.recognizeRegisters(r.ahead)
	return nil
}

// isKeyedByK reports whether the registers lack keys, and the field k is used like one.
func (r *Reader) isKeyedByK() bool {
	if !r.dialect.keyless || !hasField(r.ahead, "k") {
		return false
	}
	if r.dialect.mixed != nil {
		return true // the history cannot be read without it
	}
	u := fieldUses(r.ahead)["k"]
	return u.isLabel() && !u.isSerial()
}

// maxListedFields limits the fields that a remark names.
const maxListedFields = 5

// possibleKeys returns the quoted names of the ignored fields that may be a key.
func (r *Reader) possibleKeys(oneObject bool) (names []string) {
	if hasField(r.ahead, "k") && !repeatsKeys(r.ahead, "k") {
		names = append(names, `"k"`)
	}
	if !oneObject {
		return names
	}
	for name, u := range fieldUses(r.ahead) {
		isKnown := name == "k" || name == "v" || notAKey.MatchString(name)
		if u.divides() && !isKnown {
			names = append(names, fmt.Sprintf("%.40q", name))
		}
	}
	slices.Sort(names)
	return names
}

// remarkOnKeys says how the keys of the registers were chosen.
func (r *Reader) remarkOnKeys(text string) {
	r.remarks, r.keyRemarks = append(r.remarks, text), append(r.keyRemarks, text)
}

func (r *Reader) remarkOnPossibleKeys() {
	oneRegister := r.Workload == registers && r.dialect.keyless
	names := r.possibleKeys(oneRegister || slices.Contains(keylessWorkloads, r.Workload))
	if len(names) == 0 {
		return
	}
	ifSo := "check each key's operations in a file of their own " +
		"(if not, use --key-field " + noKeyField + ")"
	if oneRegister {
		ifSo = "name it with --key-field"
	}
	r.remarkOnKeys(fmt.Sprintf(
		"further fields are ignored; if %s is a key, the verdict does not hold: %s",
		strings.Join(names[:min(len(names), maxListedFields)], " or "), ifSo))
}
