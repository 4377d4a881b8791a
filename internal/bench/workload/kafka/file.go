package kafka

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Histories encode sends and polls as Jepsen does, as transactions with one micro-operation:
// [["send", key, message]], [["send", key, [offset, message]]] when the offset is known, [["poll"]]
// and [["poll", {key: [[offset, message], ...]}]]. A third element of a poll lists the keys whose
// offsets the client has not committed.

func (s *Send) MarshalJSON() ([]byte, error) {
	message := any(s.Message)
	if s.Offset != nil {
		message = []any{*s.Offset, s.Message}
	}
	return json.Marshal([][]any{{"send", s.Key, message}})
}

func (s *Send) UnmarshalJSON(text []byte) error {
	part, err := readPart(text, 3)
	if err != nil {
		return err
	}
	s.Message = part[2]
	var pair []json.RawMessage
	if json.Unmarshal(part[2], &pair) == nil && len(pair) == 2 {
		s.Message, s.Offset = pair[1], new(int64)
		err = json.Unmarshal(pair[0], (*offset)(s.Offset))
	}
	return errors.Join(err, json.Unmarshal(part[1], &s.Key))
}

func (p *Poll) MarshalJSON() ([]byte, error) {
	if p.Messages == nil {
		return []byte(`[["poll"]]`), nil
	}
	part := []any{"poll", p.Messages}
	if len(p.uncommitted) > 0 {
		part = append(part, p.uncommitted)
	}
	return json.Marshal([][]any{part})
}

func (p *Poll) UnmarshalJSON(text []byte) error {
	part, err := readPart(text, 1, 2, 3)
	if err == nil && len(part) >= 2 {
		err = json.Unmarshal(part[1], &p.Messages)
	}
	if err == nil && len(part) == 3 {
		err = json.Unmarshal(part[2], &p.uncommitted)
	}
	return err
}

// readPart returns the only micro-operation of a transaction, which must have one of the given
// lengths.
func readPart(text []byte, lengths ...int) ([]json.RawMessage, error) {
	var parts [][]json.RawMessage
	if err := json.Unmarshal(text, &parts); err != nil {
		return nil, err
	}
	if len(parts) != 1 || !slices.Contains(lengths, len(parts[0])) {
		return nil, fmt.Errorf("%.50s is neither a send nor a poll", text)
	}
	return parts[0], nil
}
