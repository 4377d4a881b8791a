package naming

import "strings"

// anonymousSuffix is the number of random characters that end the name of an anonymous client.
const anonymousSuffix = 12

// IsAnonymous reports whether a name is of the kind that a server makes up for requests without
// one: c, a number, a hyphen, and random characters of base 32 in lower case.
func IsAnonymous(name string) bool {
	rest, hasPrefix := strings.CutPrefix(name, "c")
	number, suffix, _ := strings.Cut(rest, "-")
	if !hasPrefix || number == "" || len(suffix) != anonymousSuffix {
		return false
	}
	isNoDigit := func(c rune) bool { return c < '0' || c > '9' }
	isNotBase32 := func(c rune) bool { return (c < 'a' || c > 'z') && (c < '2' || c > '7') }
	return !strings.ContainsFunc(number, isNoDigit) && !strings.ContainsFunc(suffix, isNotBase32)
}
