package service

import (
	"encoding/json"
	"reflect"

	"maelraft/internal/base/strict"
)

// Unmarshal is json.Unmarshal of the body, for a Service.Decode. It fails if the request sets a
// field that the value lacks, and would otherwise be executed without. It allows type, msg_id, and
// unknown fields that are null, false, zero or empty.
func (r Request) Unmarshal(into any) error {
	if err := json.Unmarshal(r.Body, into); err != nil {
		return err
	}
	return strict.Check(r.Type, r.Body, reflect.TypeOf(into))
}
