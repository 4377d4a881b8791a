package workload

import (
	"encoding/json"
	"reflect"

	"maelraft/maelstrom/workbench/history"
)

// This file handles null in place of an empty list or object, which is how Go encodes nil. If it
// made the operation fail, this small mistake would hide worse ones from the checker.

// readNull decodes an empty list or object into place, and records the violation. If place takes
// neither, it returns the violation.
func (c *Client) readNull(violation *Malformed, place any) error {
	_, isAnyValue := place.(*json.RawMessage)
	_, isSet := place.(*history.Set)
	switch kind := reflect.Indirect(reflect.ValueOf(place)).Kind(); {
	case isAnyValue:
	case (isSet || kind == reflect.Slice) && decode([]byte("[]"), place) == nil:
		c.RecordNullList(violation)
		return nil
	case kind == reflect.Map && decode([]byte("{}"), place) == nil:
		c.null = &history.NullReply{Text: violation.Error()} // Maelstrom rejects this one
		return nil
	}
	return violation
}

// RecordNullList records a null that the current operation has read as an empty list. Call does so
// for the fields of a reply, but not for the values within them.
func (c *Client) RecordNullList(violation *Malformed) {
	if c.null == nil {
		c.null = &history.NullReply{Text: violation.Error(), Mild: true}
	}
}

// TakeNullReply returns the null that was read as empty since the last call, or nil.
func (c *Client) TakeNullReply() (null *history.NullReply) {
	null, c.null = c.null, nil
	return null
}
