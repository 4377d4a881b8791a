package service

import (
	"encoding/json"
	"reflect"

	"maelraft/internal/base/strict"
)

// Unmarshal is json.Unmarshal of the body, for a Service.Decode. It fails if the request has a
// field that the value lacks, and would otherwise be executed without. It allows type and msg_id.
// It also allows null, false, zero or an empty value in a field of Maelstrom's messages, and in one
// for which MayBeUnused is true.
func (r Request) Unmarshal(into any) error {
	if err := json.Unmarshal(r.Body, into); err != nil {
		return err
	}
	return strict.Check(r.Type, r.Body, reflect.TypeOf(into), r.MayBeUnused)
}
