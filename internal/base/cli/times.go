package cli

import (
	"fmt"
	"reflect"
	"strconv"
	"time"

	"github.com/alecthomas/kong"
)

// units has the values of the tag "unit". The tag marks a signed or floating-point flag as a time,
// and says what a number without a unit stands for.
var units = map[string]time.Duration{"ms": time.Millisecond, "s": time.Second}

var durationType = reflect.TypeFor[time.Duration]()

func isNumber(text string) bool {
	_, notFloat := strconv.ParseFloat(text, 64)
	_, notInteger := strconv.ParseInt(text, 0, 64)
	return notFloat == nil || notInteger == nil
}

// setTime stores a time such as 1m30s in a numeric flag that counts the given unit.
func setTime(target reflect.Value, text, unit string) error {
	d, err := time.ParseDuration(text)
	switch {
	case err != nil:
		return fmt.Errorf("it must be a time such as 500ms, 20s or 2m, or a number of %s, not %q",
			unit, text)
	case target.CanFloat():
		target.SetFloat(float64(d) / float64(units[unit]))
	case d%units[unit] != 0 || target.OverflowInt(int64(d/units[unit])):
		return fmt.Errorf("it must be a whole number of %s, not %q", unit, text)
	default:
		target.SetInt(int64(d / units[unit]))
	}
	return nil
}

// duration reads a flag of the type time.Duration as kong does. If the flag has the tag "unit", it
// also takes a number without a unit.
func duration(ctx *kong.DecodeContext, target reflect.Value) error {
	unit := ctx.Value.Tag.Get("unit")
	if token := ctx.Scan.Peek(); units[unit] != 0 && isNumber(token.String()) {
		ctx.Scan.Pop()
		ctx.Scan.PushTyped(token.String()+unit, token.Type)
	}
	return kong.NewRegistry().RegisterDefaults().ForType(durationType).Decode(ctx, target)
}
