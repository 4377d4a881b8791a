package jsonl

import (
	"bytes"
	"strconv"
)

// Origin is what a node needs to answer a line with an error.
type Origin struct {
	Src, Dest string
	MsgID     int64
	HasMsgID  bool
}

// Salvage finds the origin of a line that Parse has rejected.
func Salvage(line []byte) Origin {
	var s scanner
	s.scan(line)
	return s.Origin
}

// deeperThan reports whether text is nested deeper than limit. The answer for a text that is not
// JSON does not matter.
func deeperThan(text []byte, limit int) bool {
	if len(text) <= limit || bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) <= limit {
		return false // true of nearly all lines, and much faster than a scan
	}
	var s scanner
	s.scan(text)
	return s.maxDepth > limit
}

// maxToken is the length in bytes of the longest name or number that a scanner reads.
const maxToken = 256

// scanner follows the structure of a text that a JSON library must not or cannot be given, because
// it may be too long, too deep or malformed. It takes the text in pieces, uses constant memory and
// skips what it does not understand.
type scanner struct {
	Origin
	depth, maxDepth int
	names           [3]string // of the members being read at depths 1 and 2
	token           []byte    // the last string or scalar, as written
	inString        bool
	escaped         bool
}

func (s *scanner) scan(text []byte) {
	for _, c := range text {
		if s.inString {
			s.scanInString(c)
			continue
		}
		switch c {
		case '"':
			s.inString = true
			s.token = append(s.token[:0], c)
		case ':':
			if s.depth == 1 || s.depth == 2 {
				s.names[s.depth] = s.tokenAsString()
			}
			s.token = s.token[:0]
		case ',':
			s.endMember()
		case '{', '[':
			s.endMember()
			s.depth++
			s.maxDepth = max(s.maxDepth, s.depth)
			if s.depth == 2 {
				s.names[2] = ""
			}
		case '}', ']':
			s.endMember()
			s.depth--
		case ' ', '\t', '\r', '\n':
		default:
			s.keep(c)
		}
	}
}

func (s *scanner) scanInString(c byte) {
	s.keep(c)
	switch {
	case s.escaped:
		s.escaped = false
	case c == '\\':
		s.escaped = true
	case c == '"':
		s.inString = false
	}
}

func (s *scanner) keep(c byte) {
	if len(s.token) <= maxToken {
		s.token = append(s.token, c)
	}
}

// tokenAsString returns the last token if it is a whole, valid string, and "" otherwise.
func (s *scanner) tokenAsString() string {
	if len(s.token) > maxToken || Validate(s.token, maxToken) != nil {
		return ""
	}
	text, _ := Unquote(s.token)
	return text
}

func (s *scanner) endMember() {
	inBody := s.depth == 2 && s.names[1] == "body"
	switch {
	case s.depth == 1 && s.names[1] == "src":
		s.Src = s.tokenAsString()
	case s.depth == 1 && s.names[1] == "dest":
		s.Dest = s.tokenAsString()
	case inBody && s.names[2] == "msg_id" && len(s.token) > 0:
		n, err := strconv.ParseInt(string(s.token), 10, 64)
		s.MsgID, s.HasMsgID = n, err == nil
	}
	s.token = s.token[:0]
}
