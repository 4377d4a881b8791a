package virtual

import (
	"fmt"
	"strconv"
	"time"

	"maelraft/internal/base/jsonl"
)

// Tick is the distance between two actions in the journal and the history. These do not use the
// nodes' clock, because most actions take no time on it.
const Tick = 100 * time.Millisecond

func timeOf(position int) time.Duration { return time.Duration(position) * Tick }

// Journal returns the run so far in the format of messages.jsonl, in the order of sending. A
// message has a line for each delivery. One without any is lost half a Tick after its sending.
func (c *Cluster) Journal() []byte {
	var text []byte
	lines := 0
	for _, m := range c.messages {
		if !m.Delivered() {
			text = appendLine(text, m, "lost_ns", timeOf(m.SentAt)+Tick/2)
		}
		for _, at := range m.DeliveredAt {
			text = appendLine(text, m, "received_ns", timeOf(at))
		}
		lines += max(len(m.DeliveredAt), 1)
	}
	return fmt.Appendf(text, `{"note":"%d messages"}`+"\n", lines)
}

func appendLine(text []byte, m *Message, fate string, at time.Duration) []byte {
	text = strconv.AppendInt(append(text, `{"id":`...), int64(m.ID), 10)
	text = jsonl.AppendString(append(text, `,"src":`...), m.Src)
	text = jsonl.AppendString(append(text, `,"dest":`...), m.Dest)
	text = jsonl.AppendString(append(text, `,"type":`...), m.Type)
	text = strconv.AppendInt(append(text, `,"sent_ns":`...), int64(timeOf(m.SentAt)), 10)
	text = jsonl.AppendString(append(text, ','), fate)
	text = strconv.AppendInt(append(text, ':'), int64(at), 10)
	text = append(append(text, `,"body":`...), m.Body...)
	return append(text, "}\n"...)
}
