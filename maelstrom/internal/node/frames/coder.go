package frames

import (
	"math"

	"maelraft/raft"
)

// coder either encodes or decodes, so that frames.go describes each message once. Encoding only
// reads the values, which it shares with the log.
type coder struct {
	decoding bool
	failed   bool
	bytes    []byte // the frame so far, or the part that has not been decoded
}

// A number has six bits in each byte, the lowest first. The two high bits say whether it goes on,
// and keep the byte from being a newline.
const (
	digitBits = 6
	digitMask = 1<<digitBits - 1
	lastDigit = 0b10 << digitBits
	moreDigit = 0b11 << digitBits
)

// integer codes a number in the range of int64, as raft/wire does.
func integer[T ~int64 | ~uint64](c *coder, value *T) {
	if !c.decoding {
		n := uint64(*value)
		for ; n > digitMask; n >>= digitBits {
			c.bytes = append(c.bytes, moreDigit|byte(n&digitMask))
		}
		c.bytes = append(c.bytes, lastDigit|byte(n))
		return
	}
	n := int64(c.decodeNumber())
	*value = T(n)
	c.failed = c.failed || (*value < 0) != (n < 0)
}

func (c *coder) decodeNumber() (n uint64) {
	for i, digit := range c.bytes {
		if i*digitBits >= 64 || digit < lastDigit {
			break
		}
		n |= uint64(digit&digitMask) << (i * digitBits)
		if digit < moreDigit {
			c.bytes = c.bytes[i+1:]
			return n
		}
	}
	c.failed = true
	return 0
}

func (c *coder) boolean(value *bool) {
	var n uint64
	if *value {
		n = 1
	}
	integer(c, &n)
	if c.decoding {
		*value = n == 1
		c.failed = c.failed || n > 1
	}
}

// size codes the number of bytes or elements that follow. Each takes at least a byte of the frame.
func (c *coder) size(size int) int {
	n := uint64(size)
	integer(c, &n)
	if c.decoding && n > uint64(len(c.bytes)) {
		c.failed = true
		return 0
	}
	return int(n)
}

// maxElements limits the entries or commands of a frame, which take far more memory than bytes of
// the frame. A message with more travels as JSON.
const maxElements = 1 << 14

// length codes the length of a slice. Decoding makes a slice of that length, or nil for 0.
func length[T any](c *coder, values *[]T, limit int) {
	switch n := c.size(len(*values)); {
	case n > limit:
		c.failed = true
	case c.decoding && n > 0:
		*values = make([]T, n)
	}
}

func (c *coder) command(value *[]byte) {
	length(c, value, math.MaxInt)
	if c.decoding {
		c.bytes = c.bytes[copy(*value, c.bytes):]
	} else {
		c.bytes = append(c.bytes, *value...)
	}
}

func (c *coder) node(id *raft.NodeID) {
	n := c.size(len(*id))
	if c.decoding {
		*id, c.bytes = raft.NodeID(c.bytes[:n]), c.bytes[n:]
	} else {
		c.bytes = append(c.bytes, *id...)
	}
}
