package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// This file rewrites the values of other tools into the form that the workloads expect.

// keyNumbers assigns a number to each key that is a name, because the checkers' keys are numbers.
type keyNumbers struct {
	taken  map[int64]bool // the keys that are numbers in the file
	byName map[string]int64
	names  []string // in order of appearance
	next   int64
}

// newKeyNumbers reserves the numbers that the events of a workload use as keys.
func newKeyNumbers(workload string, all []*lineEvent) *keyNumbers {
	k := &keyNumbers{taken: map[int64]bool{}, byName: map[string]int64{}}
	reserve := func(tuple json.RawMessage, position int) {
		if elements := parts(tuple); len(elements) > position {
			if n, isWhole := wholeNumber(elements[position]); isWhole {
				k.taken[n] = true
			}
		}
	}
	for _, e := range all {
		if workload == registers {
			reserve(e.Value, 0)
			continue
		}
		for _, microOp := range parts(e.Value) {
			reserve(microOp, 1)
		}
	}
	return k
}

// number returns the number that stands for a key.
func (k *keyNumbers) number(key json.RawMessage) json.RawMessage {
	n, known := wholeNumber(key)
	if !known {
		n, known = k.byName[string(key)]
	}
	if !known { // it is new, or has another spelling
		key = json.RawMessage(Canonical(key))
		n, known = k.byName[string(key)]
	}
	if !known {
		for k.taken[k.next] {
			k.next++
		}
		n, k.next = k.next, k.next+1
		k.byName[string(key)], k.names = n, append(k.names, string(key))
	}
	return strconv.AppendInt(nil, n, 10)
}

// maxListedKeys limits the keys in a remark.
const maxListedKeys = 20

// remark lists the numbers of the names, or returns "" if there are none.
func (k *keyNumbers) remark() string {
	if len(k.names) == 0 {
		return ""
	}
	var list []string
	for _, name := range k.names[:min(len(k.names), maxListedKeys)] {
		list = append(list, fmt.Sprintf("%.40s is key %d", name, k.byName[name]))
	}
	if len(k.names) > maxListedKeys {
		list = append(list, "and so on")
	}
	return "keys are numbered in order of appearance: " + strings.Join(list, ", ")
}

// translate rewrites the events of registers, transactions and logs in place. It leaves other
// malformed values to the workload, which rejects them.
func (d dialect) translate(workload string, all []*lineEvent) (remark string, _ *FileError) {
	if workload == "kafka" {
		quoteAssignedKeys(all)
	}
	if workload != registers && !isTransactional(workload) {
		return "", nil
	}
	keys := newKeyNumbers(workload, all)
	if workload == registers {
		err := d.translateAccesses(all, keys)
		return keys.remark(), err
	}
	for _, e := range all {
		if e.Process == Nemesis {
			continue
		}
		if err := d.translateTransaction(e, keys); err != nil {
			return "", &FileError{Line: e.line, Err: err}
		}
	}
	return keys.remark(), nil
}

// quoteAssignedKeys turns the keys of each assign into strings. Maelstrom's final phase records
// them as numbers, although its sends and polls have strings.
func quoteAssignedKeys(all []*lineEvent) {
	for _, e := range all {
		if e.F != "assign" {
			continue
		}
		keys := parts(e.Value)
		for i, key := range keys {
			if !isName(key) {
				keys[i] = marshal(string(key))
			}
		}
		if len(keys) > 0 {
			e.Value = marshal(keys)
		}
	}
}

// zeroFraction matches the end of a whole number that was saved as a floating-point number.
var zeroFraction = regexp.MustCompile(`\.0([,\]]|$)`)

// translateTransaction gives a transaction the function txn, and numbers as keys.
func (d dialect) translateTransaction(e *lineEvent, keys *keyNumbers) error {
	if e.F == "" || isTransaction(e.Value) {
		e.F = "txn"
	}
	microOps := parts(e.Value)
	for i, text := range microOps {
		m := parts(text)
		if len(m) == 2 && string(m[0]) == `"r"` && e.Type != string(OK) {
			m = append(m, json.RawMessage("null")) // a read that has no result yet
		}
		if len(m) != 3 {
			return nil
		}
		if !isMicroFunction(m[0]) && e.Type == Invocation {
			return fmt.Errorf("%s: a micro-operation must be r, w or append, got %s",
				noModel, d.show(m[0]))
		}
		if bytes.ContainsAny(m[2], ".eE") {
			m[2] = zeroFraction.ReplaceAll([]byte(Canonical(m[2])), []byte("$1"))
		}
		microOps[i] = fmt.Appendf(nil, "[%s,%s,%s]", m[0], keys.number(m[1]), m[2])
	}
	if len(microOps) > 0 {
		e.Value = marshal(microOps)
	}
	return nil
}

func isMicroFunction(f []byte) bool {
	return string(f) == `"r"` || string(f) == `"w"` || string(f) == `"append"`
}

// isTransaction reports whether a compact value starts with a micro-operation.
func isTransaction(value []byte) bool {
	rest, nested := bytes.CutPrefix(value, []byte("[["))
	f, _, _ := bytes.Cut(rest, []byte(","))
	return nested && isMicroFunction(f)
}
