package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// Canonical normalizes JSON, so that equal values have equal texts. Numbers keep all their digits
// and their kind: 1.50 equals 15e-1, but as in Clojure, 1 differs from 1.0.
func Canonical(text json.RawMessage) string {
	if isPlainInteger(text) {
		return string(text)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var value any
	if d.Decode(&value) != nil {
		return string(text)
	}
	return string(marshal(normalizeNumbers(value)))
}

// compact returns a value without white space, and with one spelling of each string. The
// recognition of a history compares such texts.
func compact(value json.RawMessage) json.RawMessage {
	switch {
	case bytes.IndexByte(value, '\\') >= 0:
		return json.RawMessage(Canonical(value))
	case bytes.IndexByte(value, ' ') >= 0, bytes.IndexByte(value, '\t') >= 0:
		return marshal(value)
	}
	return value
}

// isPlainInteger reports whether text is an integer without a sign.
func isPlainInteger(text []byte) bool {
	return len(text) > 0 && len(bytes.TrimLeft(text, "0123456789")) == 0
}

// normalizeNumbers replaces each number in a decoded value with its canonical form.
func normalizeNumbers(value any) any {
	switch v := value.(type) {
	case json.Number:
		return json.Number(canonicalNumber(string(v)))
	case []any:
		for i := range v {
			v[i] = normalizeNumbers(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = normalizeNumbers(v[name])
		}
	}
	return value
}

// maxZeros limits the zeros with which a canonical number avoids an exponent.
const maxZeros = 20

// canonicalNumber returns one text for all spellings of a JSON number. It works on the digits,
// because a float64 would make different numbers equal.
func canonicalNumber(text string) string {
	if text == "-0" {
		return "0"
	}
	if !strings.ContainsAny(text, ".eE") {
		return text
	}
	unsigned := strings.TrimPrefix(text, "-")
	sign := text[:len(text)-len(unsigned)]
	mantissa, power, hasPower := strings.Cut(strings.ToLower(unsigned), "e")
	exponent, err := strconv.ParseInt(power, 10, 30)
	if hasPower && err != nil {
		return text
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	digits := strings.TrimLeft(whole+fraction, "0")
	point := len(digits) - len(fraction) + int(exponent) // the number is 0.digits times 10^point
	switch digits = strings.TrimRight(digits, "0"); {
	case digits == "":
		return "0.0"
	case point < -maxZeros, point > len(digits)+maxZeros:
		return fmt.Sprintf("%s%se%d", sign, digits, point-len(digits))
	case point <= 0:
		return sign + "0." + strings.Repeat("0", -point) + digits
	case point >= len(digits):
		return sign + digits + strings.Repeat("0", point-len(digits)) + ".0"
	}
	return sign + digits[:point] + "." + digits[point:]
}
