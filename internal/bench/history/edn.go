package history

import (
	"bufio"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// ednReader translates EDN, the Clojure data notation in which Maelstrom writes histories, into
// JSON. Vectors and lists become arrays, and sets sorted arrays; maps become objects; keywords,
// symbols and characters become strings; tags are dropped. It keeps at most one form in memory.
type ednReader struct {
	byteSource
	// start is the line on which the current form begins.
	start int
	// enclosing is a stack of the closing brackets of the collections that wrap the top-level
	// forms.
	enclosing []int
	json      []byte // the current form
	// keys is the number of map keys that enclose the next byte.
	keys int
}

// noCloser is a closing bracket that matches no byte. It tells item that a form must follow.
const noCloser = -1

// closers maps each opening bracket to its closing bracket.
var closers = map[byte]int{'[': ']', '(': ')', '{': '}'}

func newEDNReader(r *bufio.Reader) *ednReader {
	return &ednReader{byteSource: newByteSource(r, "a form")}
}

// next returns the next form and the line on which it starts. The text is valid until the next
// call. Brackets that wrap the top-level forms are skipped.
func (d *ednReader) next() (text []byte, line int, err error) {
	for {
		d.left, d.json = d.limit, d.json[:0]
		c, err := d.skip()
		d.start = d.line
		switch last := len(d.enclosing) - 1; {
		case err == io.EOF && last >= 0:
			return nil, d.start, io.ErrUnexpectedEOF
		case err != nil:
			return nil, d.start, err
		case c == '[' || c == '(':
			if len(d.enclosing) == MaxEDNNesting {
				return nil, d.start, errTooDeep
			}
			d.enclosing = append(d.enclosing, closers[c])
		case last >= 0 && int(c) == d.enclosing[last]:
			d.enclosing = d.enclosing[:last]
		default:
			err := d.form(c, 0)
			if err == io.EOF || err == io.ErrUnexpectedEOF {
				return nil, d.start, io.ErrUnexpectedEOF
			}
			if err != nil {
				return nil, d.line, err
			}
			if len(d.json) > 0 {
				return d.json, d.start, nil
			}
		}
	}
}

// unread pushes back the last byte that was read.
func (d *ednReader) unread(c byte) {
	_ = d.r.UnreadByte() // cannot fail right after ReadByte
	d.left++
	if c == '\n' {
		d.line--
	}
}

// skip returns the first byte that is neither blank nor part of a comment.
func (d *ednReader) skip() (byte, error) {
	for comment := false; ; {
		c, err := d.byte()
		switch {
		case err != nil:
			return 0, err
		case comment:
			comment = c != '\n'
		case c == ';':
			comment = true
		case !isEDNBlank(c):
			return c, nil
		}
	}
}

// form translates the form that starts with c. A discarded form (#_) produces no output.
func (d *ednReader) form(c byte, depth int) error {
	if depth > MaxEDNNesting {
		return errTooDeep
	}
	switch c {
	case '[', '(':
		return d.list(closers[c], depth)
	case '{':
		return d.pairs(depth)
	case '"':
		return d.str()
	case '\\':
		return d.char()
	case '#':
		return d.dispatch(depth)
	case ']', ')', '}':
		return fmt.Errorf("unmatched %q", c)
	}
	name, err := d.token(c)
	if err != nil {
		return err
	}
	return d.atom(name)
}

// item translates the next form that is not discarded. It returns end if it reads closer instead.
func (d *ednReader) item(closer, depth int) (end bool, err error) {
	for from := len(d.json); len(d.json) == from; {
		c, err := d.skip()
		if err != nil || int(c) == closer {
			return true, err
		}
		if err := d.form(c, depth+1); err != nil {
			return true, err
		}
	}
	return false, nil
}

// dispatch translates what follows a #: a set, a tagged form, a symbolic number such as ##Inf, a
// discarded form, or a map whose keys share a namespace, which is dropped like a tag.
func (d *ednReader) dispatch(depth int) error {
	c, err := d.byte()
	if err != nil {
		return err
	}
	switch c {
	case '{':
		return d.set(depth)
	case '_':
		from := len(d.json)
		_, err := d.item(noCloser, depth)
		d.json = d.json[:from]
		return err
	}
	tag, err := d.token(c)
	switch {
	case err != nil:
		return err
	case c == ':' && isEDNName(tag[1:]):
	case !isEDNName(strings.TrimPrefix(tag, "#")):
		return fmt.Errorf("%.40q cannot follow #", tag)
	case c == '#':
		d.quote("#" + tag)
		return nil
	}
	_, err = d.item(noCloser, depth)
	return err
}

func (d *ednReader) list(closer, depth int) error {
	d.json = append(d.json, '[')
	for first := true; ; first = false {
		from := len(d.json)
		if !first {
			d.json = append(d.json, ',')
		}
		end, err := d.item(closer, depth)
		if err != nil {
			return err
		}
		if end {
			d.json = append(d.json[:from], ']')
			return nil
		}
	}
}

// set translates a set into a sorted array, so that equal sets have equal texts. Shorter elements
// come first, which sorts natural numbers by size.
func (d *ednReader) set(depth int) error {
	from := len(d.json)
	var elements []string
	for {
		end, err := d.item('}', depth)
		if err != nil {
			return err
		}
		if end {
			break
		}
		elements, d.json = append(elements, Canonical(d.json[from:])), d.json[:from]
	}
	slices.SortFunc(elements, shorterFirst)
	d.json = fmt.Appendf(d.json, "[%s]", strings.Join(elements, ","))
	return nil
}

// pairs translates a map. Keys that are not strings are converted to strings.
func (d *ednReader) pairs(depth int) error {
	d.json = append(d.json, '{')
	seen := map[string]bool{}
	for {
		from := len(d.json)
		if len(seen) > 0 {
			d.json = append(d.json, ',')
		}
		key := len(d.json)
		d.keys++
		end, err := d.item('}', depth)
		d.keys--
		if err != nil {
			return err
		}
		if end {
			d.json = append(d.json[:from], '}')
			return nil
		}
		if isCollection := d.json[key] == '[' || d.json[key] == '{'; isCollection &&
			d.keys >= MaxEDNKeyNesting {
			return errKeyTooDeep
		}
		if d.json[key] != '"' {
			name := Canonical(d.json[key:])
			d.json = d.json[:key]
			d.quote(name)
		}
		name := string(d.json[key:])
		if seen[name] {
			return fmt.Errorf("a map has the key %.40s twice", name)
		}
		seen[name] = true
		d.json = append(d.json, ':')
		if end, err := d.item('}', depth); err != nil {
			return err
		} else if end {
			return errors.New("a map has a key without a value")
		}
	}
}

// quote appends s as a JSON string.
func (d *ednReader) quote(s string) {
	d.json, _ = jsontext.AppendQuote(d.json, s) // it replaces bytes that are not UTF-8
}

// str translates the rest of a string. EDN has the same escapes as JSON, but also allows raw line
// breaks and other control characters. Clojure adds octal escapes.
func (d *ednReader) str() error {
	from := len(d.json)
	d.json = append(d.json, '"')
	for escaped := false; ; {
		c, err := d.byte()
		switch {
		case err != nil:
			return err
		case c < ' ' && !escaped:
			d.json = fmt.Appendf(d.json, `\u%04x`, c)
		case escaped && isOctal(c):
			d.octalEscape(c)
		default:
			d.json = append(d.json, c)
		}
		if c == '"' && !escaped {
			break
		}
		escaped = c == '\\' && !escaped
	}
	switch text := d.json[from:]; {
	case !utf8.Valid(text):
		return errors.New("a string is not valid UTF-8")
	case !json.Valid(text):
		return errors.New("a string has an invalid escape sequence")
	}
	return nil
}

// octalEscape translates an escape of up to three digits, whose backslash is in the output. One
// beyond \377 stays, as an invalid escape.
func (d *ednReader) octalEscape(first byte) {
	digits := []byte{first}
	for len(digits) < 3 {
		if next, err := d.r.Peek(1); err != nil || !isOctal(next[0]) {
			break
		}
		c, _ := d.byte() // the next read repeats an error
		digits = append(digits, c)
	}
	if n, err := strconv.ParseUint(string(digits), 8, 8); err == nil {
		digits = fmt.Appendf(nil, "u%04x", n)
	}
	d.json = append(d.json, digits...)
}

func isOctal(c byte) bool { return '0' <= c && c <= '7' }

// token reads the token that starts with c, up to a delimiter. A token that ends at the end of the
// input counts as truncated.
func (d *ednReader) token(c byte) (string, error) {
	text := []byte{c}
	for {
		c, err := d.byte()
		if err != nil {
			return "", err
		}
		if isEDNDelimiter(c) {
			d.unread(c)
			break
		}
		text = append(text, c)
	}
	if !utf8.Valid(text) {
		return "", fmt.Errorf("%q is not valid UTF-8", text[:min(len(text), 40)])
	}
	return string(text), nil
}

func isEDNBlank(c byte) bool { return c == ' ' || c == ',' || ('\t' <= c && c <= '\r') }

func isEDNDelimiter(c byte) bool {
	return isEDNBlank(c) || strings.IndexByte("()[]{}\";\\", c) >= 0
}
