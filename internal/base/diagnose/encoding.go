package diagnose

import "bytes"

// Encoding names what an editor or a terminal hides at the start of a text that should be plain
// UTF-8, or returns "". The result completes a sentence whose subject is the text.
func Encoding(text []byte) string {
	switch {
	case bytes.HasPrefix(text, []byte("\xef\xbb\xbf")):
		return "starts with a byte order mark (EF BB BF)"
	case bytes.HasPrefix(text, []byte("\xff\xfe")), bytes.HasPrefix(text, []byte("\xfe\xff")):
		return "starts with the byte order mark of UTF-16"
	case alternatesWithZeros(text):
		return "has a zero in every other byte, as UTF-16 does"
	}
	return ""
}

// alternatesWithZeros reports whether text starts like ASCII in UTF-16 of either byte order.
func alternatesWithZeros(text []byte) bool {
	const sample = 8
	if len(text) < sample {
		return false
	}
	for i := 1; i < sample; i++ {
		if (text[i] == 0) == (text[i-1] == 0) {
			return false
		}
	}
	return true
}
