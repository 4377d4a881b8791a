package jsonl

// Nearly all lines are ASCII without escapes, white space or fractions. The functions of this file
// validate and split those in one pass, where gjson needs one to validate and one for each object
// that it splits. They accept only texts that the plain parser reads alike, and leave all others to
// it. BenchmarkParse and FuzzParseUsual compare the two.

const (
	// unusual is what the following functions return in place of the end of a value.
	unusual = -1
	// usualDepth is how deep a usual text is nested at most.
	usualDepth = 16
	// usualEnvelope and usualBody are how many members most envelopes and bodies have at most.
	usualEnvelope, usualBody = 4, 6
)

// parseUsual is Parse for a usual line.
func parseUsual(line []byte) (m Message, ok bool) {
	fields := make([]field, usualEnvelope+usualBody)
	envelope, body := fields[:0:usualEnvelope], fields[usualEnvelope:usualEnvelope]
	if endOfObject(line, 0, usualDepth, &envelope, &body) != len(line) {
		return Message{}, false
	}
	m.Envelope = newObject(line, envelope)
	m.Src, _ = m.Envelope.String("src")
	m.Dest, _ = m.Envelope.String("dest")
	text := m.Envelope.Get("body")
	if m.Dest == "" || at(text, 0) != '{' {
		return Message{}, false
	}
	m.Body = newObject(text, body)
	return m, true
}

// parseUsualObject is ParseObject for a usual text.
func parseUsualObject(text []byte) (Object, bool) {
	fields := make([]field, 0, usualBody)
	if endOfObject(text, 0, usualDepth, &fields, nil) != len(text) {
		return Object{}, false
	}
	return newObject(text, fields), true
}

// at returns the byte at i, or 0 if there is none.
func at(text []byte, i int) byte {
	if uint(i) < uint(len(text)) {
		return text[i]
	}
	return 0
}

// endOfObject returns the end of the object at i, which may nest as many levels as depth says. It
// adds the members to fields, and sets body to those of the member "body". Either may be nil.
func endOfObject(text []byte, i, depth int, fields, body *[]field) int {
	if at(text, i) == '{' && at(text, i+1) == '}' {
		return i + 2
	}
	for separator := byte('{'); at(text, i) == separator; separator = ',' {
		name := span{i + 1, endOfString(text, i+1)}
		if at(text, name.end) != ':' {
			return unusual
		}
		start := name.end + 1
		if body != nil && string(text[name.start:name.end]) == `"body"` {
			i = endOfBody(text, start, depth-1, body)
		} else {
			i = endOfValue(text, start, depth-1)
		}
		if fields != nil {
			if len(*fields) == MaxFields {
				return unusual
			}
			*fields = append(*fields, field{name: name, value: span{start, i}})
		}
		if at(text, i) == '}' {
			return i + 1
		}
	}
	return unusual
}

// endOfBody splits the object at i. The offsets of its fields count from there.
func endOfBody(text []byte, i, depth int, fields *[]field) int {
	*fields = (*fields)[:0] // of duplicates, the last one counts
	size := endOfObject(text[i:], 0, depth, fields, nil)
	if size == unusual {
		return unusual
	}
	return i + size
}

func endOfArray(text []byte, i, depth int) int {
	if at(text, i+1) == ']' {
		return i + 2
	}
	for separator := byte('['); at(text, i) == separator; separator = ',' {
		if i = endOfValue(text, i+1, depth-1); at(text, i) == ']' {
			return i + 1
		}
	}
	return unusual
}

func endOfValue(text []byte, i, depth int) int {
	switch c := at(text, i); {
	case c == '"':
		return endOfString(text, i)
	case isDigit(c):
		return endOfDigits(text, i)
	case c == '-':
		return endOfDigits(text, i+1)
	case c == '{' && depth > 0:
		return endOfObject(text, i, depth, nil, nil)
	case c == '[' && depth > 0:
		return endOfArray(text, i, depth)
	}
	for _, literal := range [...]string{"true", "false", "null"} {
		if end := i + len(literal); end <= len(text) && string(text[i:end]) == literal {
			return end
		}
	}
	return unusual
}

func endOfDigits(text []byte, i int) int {
	switch c := at(text, i); {
	case c == '0': // no digit may follow
		return i + 1
	case !isDigit(c):
		return unusual
	}
	for isDigit(at(text, i)) {
		i++
	}
	return i
}

func endOfString(text []byte, i int) int {
	if at(text, i) != '"' {
		return unusual
	}
	for i++; isPlain[at(text, i)]; i++ {
	}
	if at(text, i) != '"' {
		return unusual
	}
	return i + 1
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isPlain says which bytes are printable ASCII, and need no escape in a string.
var isPlain = func() (is [256]bool) {
	for c := ' '; c <= '~'; c++ {
		is[c] = c != '"' && c != '\\'
	}
	return is
}()
