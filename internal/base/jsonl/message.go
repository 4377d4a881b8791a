package jsonl

import "errors"

// Message is one line of the protocol: {"src":"c1","dest":"n1","body":{"type":"read",...}}.
type Message struct {
	Src, Dest string
	Body      Object
	// Envelope has the members of the line itself.
	Envelope Object
}

// ErrEnvelope is the error for a line that is JSON, but not a message.
var ErrEnvelope = errors.New("the line is not an object with the string dest and the object body")

// Parse reads a message. Body and Envelope refer to line. Src is empty if the line has none that is
// a string; unknown members of the envelope are ignored.
func Parse(line []byte) (Message, error) {
	if m, ok := parseUsual(line); ok {
		return m, nil
	}
	return parseAny(line)
}

func parseAny(line []byte) (Message, error) {
	envelope, err := parseAnyObject(line)
	if errors.Is(err, ErrNotObject) {
		return Message{}, ErrEnvelope
	}
	if err != nil {
		return Message{}, err
	}
	m := Message{Envelope: envelope}
	m.Src, _ = envelope.String("src")
	m.Dest, _ = envelope.String("dest")
	m.Body, err = Split(envelope.Get("body"))
	if m.Dest == "" || errors.Is(err, ErrNotObject) {
		return Message{}, ErrEnvelope
	}
	return m, err
}

// IsReply reports whether the message answers another one. Some clients write an in_reply_to of
// null or 0 in every request, and the official Go client takes neither for a reply.
func (m Message) IsReply() bool {
	switch string(m.Body.Get("in_reply_to")) {
	case "", "null", "0":
		return false
	}
	return true
}

// Origin returns the addresses and the msg_id of the message.
func (m Message) Origin() Origin {
	id, ok := m.Body.Int("msg_id")
	return Origin{Src: m.Src, Dest: m.Dest, MsgID: id, HasMsgID: ok}
}
