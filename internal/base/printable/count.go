package printable

import "fmt"

// Count returns a number with the words that agree with it: one after 1, and many otherwise.
func Count[N int | int64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
