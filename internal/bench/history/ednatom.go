package history

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file translates EDN's scalars other than strings and numbers: characters and names.

// atom translates a token.
func (d *ednReader) atom(text string) error {
	switch text {
	case "nil":
		d.json = append(d.json, "null"...)
		return nil
	case "true", "false":
		d.json = append(d.json, text...)
		return nil
	}
	if number, ok := ednNumber(text); ok {
		d.json = append(d.json, number...)
		return nil
	}
	name, isKeyword := strings.CutPrefix(text, ":")
	// Clojure prints the JSON key "1" as the keyword :1.
	isNumbered := isKeyword && name != "" && isEDNName("_"+name) && name[0] != ':'
	if !isEDNName(name) && !isNumbered {
		return fmt.Errorf("%.40q is not EDN", text)
	}
	d.json = append(append(append(d.json, '"'), name...), '"') // names need no escapes
	return nil
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isEDNName reports whether text is a valid symbol, or a valid keyword without its colon. As in
// Clojure, a name may have a prime after its first character.
func isEDNName(text string) bool {
	start := strings.TrimLeft(text, "+-.")
	startsLikeNumber := start != "" && isDigit(start[0])
	if text == "" || startsLikeNumber {
		return false
	}
	if text[0] == ':' || text[0] == '#' || text[0] == '\'' || isEDNDelimiter(text[0]) {
		return false
	}
	isIllegal := func(r rune) bool { return strings.ContainsRune("`~@^", r) || !unicode.IsPrint(r) }
	return !strings.ContainsFunc(text, isIllegal)
}

// ednChars are the characters that have names.
var ednChars = map[string]string{
	"newline": "\n", "return": "\r", "space": " ", "tab": "\t", "formfeed": "\f", "backspace": "\b",
}

// char translates the rest of a character. Its first byte may be anything.
func (d *ednReader) char() error {
	c, err := d.byte()
	if err != nil {
		return err
	}
	name, err := d.token(c)
	if err != nil {
		return err
	}
	if named, ok := ednChars[name]; ok {
		name = named
	} else if hex, ok := strings.CutPrefix(name, "u"); ok && len(hex) == 4 {
		if n, err := strconv.ParseUint(hex, 16, 16); err == nil {
			name = string(rune(n))
		}
	}
	if utf8.RuneCountInString(name) != 1 {
		return fmt.Errorf("invalid character literal \\%.40s", name)
	}
	d.quote(name)
	return nil
}
