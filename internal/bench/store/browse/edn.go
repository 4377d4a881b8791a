package browse

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"maelraft/internal/bench/checker"
)

// ednVerdicts translates the values of :valid?.
var ednVerdicts = map[string]string{"true": valid, "false": invalid, ":unknown": unknown}

// JepsenResults summarizes results.edn.
type JepsenResults struct {
	Verdict checker.Verdict
	// Reasons names the checkers whose verdict is not valid.
	Reasons []string
	// Operations is the number of completed operations, or 0 if the file does not count them.
	Operations int64
}

// ReadJepsenResults reads the results.edn at path.
func ReadJepsenResults(path string) (JepsenResults, error) {
	file, err := os.Open(path)
	if err != nil {
		return JepsenResults{}, err
	}
	defer func() { _ = file.Close() }() // it was only read
	r, err := parseEDN(file)
	return JepsenResults{checker.Verdict(r.Verdict), r.Reasons, r.Total}, err
}

// parseEDN reads results.edn. Its map has the verdict, and a map with a verdict for each checker.
//
// The file is what Clojure prints, which is more than EDN: it may have ratios, Java objects and
// keywords such as :value'. So parseEDN does not use the strict reader of histories. It follows the
// brackets, and reads only the tokens after the keywords that it knows.
func parseEDN(file io.Reader) (r result, err error) {
	tokens := bufio.NewScanner(file)
	tokens.Buffer(nil, maxResultBytes)
	tokens.Split(scanToken)
	var previous, checker string // checker is the last keyword of the outermost map
	for depth := 0; tokens.Scan(); previous = tokens.Text() {
		switch token := tokens.Text(); {
		case strings.Contains("{[(", token):
			depth++
		case strings.Contains("}])", token):
			depth--
		case depth == 1 && previous == ":valid?":
			r.Verdict = ednVerdicts[token]
		case depth == 1 && token[0] == ':':
			checker = token
		case depth == 2:
			r.setMember(checker, previous, token)
		}
		if depth <= 0 {
			if r.Verdict == "" {
				err = errNoVerdict
			}
			return r, err
		}
	}
	return r, cmp.Or(tokens.Err(), io.ErrUnexpectedEOF)
}

// setMember records a member of a checker's map, if the pages show it.
func (r *result) setMember(checker, key, value string) {
	switch {
	case key == ":valid?" && ednVerdicts[value] != valid:
		verdict := cmp.Or(ednVerdicts[value], value)
		r.Reasons = append(r.Reasons, fmt.Sprintf("the checker %s says %s", checker, verdict))
	case checker == ":stats" && key == ":count":
		r.Total, _ = strconv.ParseInt(value, 10, 64) // 0 is not shown
	case checker == ":stats" && key == ":ok-count":
		r.OK, _ = strconv.ParseInt(value, 10, 64)
	}
}

// scanToken is a bufio.SplitFunc for brackets, strings and other scalars. It drops a last token
// that may be truncated.
func scanToken(data []byte, _ bool) (advance int, token []byte, err error) {
	const blanks, brackets = " ,\t\r\n", "{[()]}"
	start := len(data) - len(bytes.TrimLeft(data, blanks))
	if start < len(data) && strings.IndexByte(brackets, data[start]) >= 0 {
		return start + 1, data[start : start+1], nil
	}
	inString := false
	for i := start; i < len(data); i++ {
		switch c := data[i]; {
		case c == '\\': // an escape in a string, or a character such as \(
			i++
		case c == '"':
			inString = !inString
		case !inString && strings.IndexByte(blanks+brackets, c) >= 0:
			return i, data[start:i], nil
		}
	}
	return start, nil, nil
}
