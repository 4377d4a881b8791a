package cli

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strconv"

	"github.com/alecthomas/kong"
)

// leadingZeros matches the zeros that would make strconv read an integer as octal.
var leadingZeros = regexp.MustCompile(`^([+-]?)0[0_]*([0-9])`)

// number reads the value of a numeric flag. Unlike kong's own mappers, it reads 010 as ten, and
// its errors say what to type. An explicit base, as in 0x10, is accepted. A flag with the tag
// "unit" also takes a time such as 20s.
func number(ctx *kong.DecodeContext, target reflect.Value) error {
	token := ctx.Scan.Pop()
	if token.IsEOL() {
		return errors.New("it needs a number")
	}
	text := token.String()
	if unit := ctx.Value.Tag.Get("unit"); units[unit] != 0 && !target.CanUint() && !isNumber(text) {
		return setTime(target, text, unit)
	}
	integer, bits := leadingZeros.ReplaceAllString(text, "$1$2"), target.Type().Bits()
	switch {
	case target.CanInt():
		n, err := strconv.ParseInt(integer, 0, bits)
		if err != nil {
			return fmt.Errorf("it must be a whole number, not %q", text)
		}
		target.SetInt(n)
	case target.CanUint():
		n, err := strconv.ParseUint(integer, 0, bits)
		if err != nil {
			return fmt.Errorf("it must be a whole number from 0 to 2^%d-1, not %q", bits, text)
		}
		target.SetUint(n)
	default:
		x, err := strconv.ParseFloat(text, bits)
		if err != nil {
			return fmt.Errorf("it must be a number, such as 20 or 0.5, not %q", text)
		}
		target.SetFloat(x)
	}
	return nil
}
