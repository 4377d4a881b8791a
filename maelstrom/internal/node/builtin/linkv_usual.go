package builtin

import (
	"bytes"
	"strconv"

	"maelraft/internal/base/naming"
	"maelraft/kv"
	"maelraft/raft"
)

// Every node decodes every command, and nearly all are exactly as encodeCommand has written them,
// with strings and numbers as values. decodeUsual reads those in one pass. It accepts only texts
// that decodeAny reads as the same command, and leaves all others to that function.
// BenchmarkDecodeCommand and FuzzDecodeUsual compare the two.
func decodeUsual(text []byte) (c kvCommand, ok bool) {
	in := cursor{rest: text}
	c.Client = string(in.until(`{"client":"`, '"'))
	c.ID = in.number(`","id":`)
	c.Seen = raft.Index(in.number(`,"seen":`))
	switch op := in.until(`,"op":"`, '"'); kv.Op(op) {
	case kv.Write:
		c.Op = kv.Command{Op: kv.Write, Key: in.value(`","key":`), Value: in.value(`,"value":`)}
	case kv.CAS:
		c.Op = kv.Command{
			Op: kv.CAS, Key: in.value(`","key":`), From: in.value(`,"from":`), To: in.value(`,"to":`),
		}
	default:
		return c, false
	}
	return c, !in.failed && string(in.rest) == "}" && naming.Valid(c.Client) && !c.IsFormat2()
}

// cursor reads a text from left to right. Each method expects a prefix, and returns what follows it.
type cursor struct {
	rest   []byte
	failed bool
}

func (c *cursor) skip(prefix string) {
	rest, found := bytes.CutPrefix(c.rest, []byte(prefix))
	c.rest, c.failed = rest, c.failed || !found
}

func (c *cursor) take(n int) (part []byte) {
	if c.failed = c.failed || n <= 0; c.failed {
		return nil
	}
	part, c.rest = c.rest[:n], c.rest[n:]
	return part
}

func (c *cursor) until(prefix string, end byte) []byte {
	c.skip(prefix)
	return c.take(bytes.IndexByte(c.rest, end))
}

func (c *cursor) number(prefix string) uint64 {
	digits := c.until(prefix, ',')
	n, err := strconv.ParseUint(string(digits), 10, 63)
	hasLeadingZero := len(digits) > 1 && digits[0] == '0'
	if err != nil || hasLeadingZero {
		c.failed = true
	}
	return n
}

// value guesses where a value ends. If the guess is too early, the part is not valid JSON.
func (c *cursor) value(prefix string) kv.Value {
	c.skip(prefix)
	var size int
	switch {
	case len(c.rest) == 0 || c.rest[0] == '{' || c.rest[0] == '[':
	case c.rest[0] == '"':
		size = bytes.IndexByte(c.rest[1:], '"') + 2
	default:
		size = bytes.IndexAny(c.rest, ",}")
	}
	v, err := kv.ParseValue(c.take(size))
	c.failed = c.failed || err != nil
	return v
}
