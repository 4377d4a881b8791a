package history

import (
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// This file translates numbers as Clojure reads them.

var (
	// ednInteger captures the sign, and then decimal, hexadecimal or octal digits with their prefix.
	ednInteger = regexp.MustCompile(`^([-+]?)([1-9]\d*|0[xX][[:xdigit:]]+|0[0-7]*)N?$`)
	// ednRadix captures the sign, the base and the digits of an integer such as 2r101.
	ednRadix = regexp.MustCompile(`^([-+]?)([1-9]\d?)[rR]([[:alnum:]]+)$`)
	// ednRatio captures the sign, the numerator and the denominator, without leading zeros.
	ednRatio = regexp.MustCompile(`^([-+]?)0*(\d+)/0*([1-9]\d*)$`)
	// ednDecimal captures the sign, the whole part, the fraction, the exponent and the suffix.
	ednDecimal = regexp.MustCompile(`^(?:\+|(-))?0*(\d+)(\.\d*)?([eE][-+]?\d+)?(M?)$`)
)

// maxConverted limits the length of a number that needs arithmetic, whose cost is not linear.
const maxConverted = 1000

// ednNumber returns the JSON of a token, if it is a number.
func ednNumber(text string) (string, bool) {
	unsigned := strings.TrimLeft(text, "+-")
	if unsigned == "" || !isDigit(unsigned[0]) {
		return "", false
	}
	hasLeadingZero := text[0] == '0' && text != "0"
	if !hasLeadingZero && isPlainInteger([]byte(text)) {
		return text, true
	}
	if m := ednDecimal.FindStringSubmatch(text); m != nil && m[3]+m[4]+m[5] != "" {
		if m[3] == "." {
			m[3] = ".0"
		}
		return m[1] + m[2] + m[3] + m[4], true
	}
	if m := ednInteger.FindStringSubmatch(text); m != nil {
		return inDecimal(m[1], m[2], 0)
	}
	if m := ednRadix.FindStringSubmatch(text); m != nil {
		base, _ := strconv.Atoi(m[2]) // it has one or two digits
		if base < 2 || base > 36 {
			return "", false
		}
		return inDecimal(m[1], m[3], base)
	}
	return reducedRatio(text)
}

// inDecimal converts an integer. With base 0, the prefix of the digits gives the base.
func inDecimal(sign, digits string, base int) (string, bool) {
	if base == 0 && digits[0] != '0' {
		return strings.TrimPrefix(sign, "+") + digits, true
	}
	if len(digits) > maxConverted {
		return "", false
	}
	n, ok := new(big.Int).SetString(sign+digits, base)
	return n.String(), ok
}

// reducedRatio returns a ratio in its lowest terms. Unless it is whole, it becomes a string,
// because JSON has no such number.
func reducedRatio(text string) (string, bool) {
	m := ednRatio.FindStringSubmatch(text)
	if m == nil || len(text) > maxConverted {
		return "", false
	}
	ratio, _ := new(big.Rat).SetString(m[1] + m[2] + "/" + m[3]) // the pattern admits no error
	if ratio.IsInt() {
		return ratio.RatString(), true
	}
	return strconv.Quote(ratio.String()), true
}
