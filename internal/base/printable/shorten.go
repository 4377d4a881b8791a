package printable

// Shorten returns text if it has at most limit characters, and otherwise that many and mark.
func Shorten(text string, limit int, mark string) string {
	for i := range text {
		if limit == 0 {
			return text[:i] + mark
		}
		limit--
	}
	return text
}
