package history

import (
	"bytes"
	"encoding/json"
)

// Canonical normalizes JSON, so that equal values have equal texts. Numbers are not normalized: 1
// differs from 1.0.
func Canonical(text json.RawMessage) string {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var value any
	if d.Decode(&value) != nil {
		return string(text)
	}
	out, _ := json.Marshal(value) // cannot fail: value was decoded from JSON
	return string(out)
}
