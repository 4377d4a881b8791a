package history

import (
	"fmt"
	"io"
)

// Limits of the parsers. A Reader returns an error as soon as it meets input beyond one of them.
// Within them, its memory use is linear in the size of the decompressed input.
const (
	// MaxBytes limits the size of a history, after decompression.
	MaxBytes int64 = 4 << 30
	// MaxEventBytes limits the size of an event in any format. In EDN and JSON, it includes the white
	// space before the event.
	MaxEventBytes = 16 << 20
	// MaxEDNNesting limits how deeply EDN forms are nested.
	MaxEDNNesting = 100
	// MaxEDNKeyNesting limits how deeply collections that are map keys are nested in one another.
	// Such a key becomes a JSON string, so each level doubles the escapes of the levels inside it.
	MaxEDNKeyNesting = 1
	// MaxJSONNesting limits how deeply JSON values are nested. It is the limit of encoding/json,
	// which also parses the replies of nodes, so every reply that a test records can be read again.
	MaxJSONNesting = 10_000
)

var (
	errTooLarge    = fmt.Errorf("the history is larger than %d bytes", MaxBytes)
	errLineTooLong = fmt.Errorf("the line is longer than %d bytes", MaxEventBytes)
	errTooDeep     = fmt.Errorf("forms are nested more than %d deep", MaxEDNNesting)
	errKeyTooDeep  = fmt.Errorf("collections that are map keys are nested more than %d deep",
		MaxEDNKeyNesting)
)

// boundedReader fails with errTooLarge where io.LimitedReader would report a normal end.
type boundedReader struct {
	from io.Reader
	left int64
}

func (r *boundedReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if r.left -= int64(n); r.left < 0 {
		return 0, errTooLarge
	}
	return n, err
}
