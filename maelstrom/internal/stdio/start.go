package stdio

import (
	"strconv"
	"strings"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
)

// classifyStart tells from its init whether one of n nodes has run before in this test.
//
// Maelstrom gives each message an id, and sends each init from a new client. It counts both from 0
// in each test. The first n clients start the n nodes, and no fault comes before their n inits and
// n replies. The id alone would not do, because the first nodes send messages while others start.
func classifyStart(init jsonl.Message, n int) backend.Start {
	id, hasID := init.Envelope.Int("id")
	digits, isClient := strings.CutPrefix(init.Src, "c")
	client, err := strconv.ParseUint(digits, 10, 64)
	switch {
	case !hasID, !isClient, err != nil:
		return backend.UnknownStart
	case client >= uint64(n) && id >= int64(2*n):
		return backend.Restart
	}
	return backend.FirstStart
}
