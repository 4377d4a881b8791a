package isolation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
)

// Functions of micro-operations.
const (
	Read   = "r"
	Append = "append" // to a list
	Write  = "w"      // to a register
)

// MicroOp is one read or write within a transaction.
type MicroOp struct {
	F   string
	Key int
	// Value is the int that is written, or the result of a read: nil for a key that was never
	// written, an int for a register, or a []int for a list.
	Value any
}

// MarshalJSON writes [f, key, value], the format of the protocol.
func (m MicroOp) MarshalJSON() ([]byte, error) { return json.Marshal([]any{m.F, m.Key, m.Value}) }

var null = []byte("null")

// UnmarshalJSON reads what MarshalJSON writes. It rejects a null that would be decoded as 0.
func (m *MicroOp) UnmarshalJSON(text []byte) error {
	var parts []json.RawMessage
	if err := json.Unmarshal(text, &parts); err != nil || len(parts) != 3 {
		return fmt.Errorf("a micro-operation must be [f, key, value], got %.100s", text)
	}
	hasNullElement := parts[2][0] == '[' && bytes.Contains(parts[2], null)
	if bytes.Contains(parts[1], null) || hasNullElement {
		return fmt.Errorf("a key or an element of a list must be an integer, got %.100s", text)
	}
	if err := json.Unmarshal(parts[0], &m.F); err != nil {
		return err
	}
	if err := readInteger(parts[1], &m.Key); err != nil {
		return err
	}
	value, err := readValue(parts[2])
	m.Value = value
	return err
}

func readValue(text []byte) (any, error) {
	switch text = bytes.TrimSpace(text); {
	case string(text) == "null":
		return nil, nil
	case text[0] == '[':
		list := []int{}
		err := json.Unmarshal(text, &list)
		return list, err
	default:
		var value int
		err := readInteger(text, &value)
		return value, err
	}
}

// readInteger is json.Unmarshal for valid JSON, but faster.
func readInteger(text []byte, into *int) error {
	n, err := strconv.Atoi(string(text))
	if err != nil {
		return json.Unmarshal(text, into)
	}
	*into = n
	return nil
}

// written returns what a micro-operation wrote.
func (m MicroOp) written() int {
	value, _ := m.Value.(int)
	return value
}

// values returns what a micro-operation read, the newest last.
func (m MicroOp) values() []int {
	switch value := m.Value.(type) {
	case int:
		return []int{value}
	case []int:
		return value
	default:
		return nil
	}
}
