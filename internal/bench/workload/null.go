package workload

import (
	"encoding/json"
	"reflect"

	"maelraft/internal/bench/history"
)

// This file handles null in place of an empty list or object, which is how Go encodes nil. If it
// made the operation fail, this small mistake would hide worse ones from the checker.

// readNull decodes an empty list or object into place, and tells OnNull. If place takes neither, it
// returns the violation.
func (c *Client) readNull(violation *Malformed, place any) error {
	_, isAnyValue := place.(*json.RawMessage)
	_, isSet := place.(*history.Set)
	switch kind := reflect.Indirect(reflect.ValueOf(place)).Kind(); {
	case isAnyValue, c.OnNull == nil:
	case (isSet || kind == reflect.Slice) && decode([]byte("[]"), place) == nil:
		return c.NullList(violation)
	case kind == reflect.Map && decode([]byte("{}"), place) == nil:
		// Maelstrom rejects this one.
		c.OnNull(history.NullReply{Text: violation.Error(), Rule: violation.Asks})
		return nil
	}
	return violation
}

// NullList passes a null in place of an empty list to OnNull. If that is not set, it returns the
// violation. Call does this for the fields of a reply, but not for the values within them.
func (c *Client) NullList(violation *Malformed) error {
	if c.OnNull == nil {
		return violation
	}
	c.OnNull(history.NullReply{Text: violation.Error(), Rule: violation.Asks, Mild: true})
	return nil
}
