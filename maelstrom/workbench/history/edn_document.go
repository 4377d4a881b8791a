package history

import (
	"bufio"
	"io"
)

// EDNToJSON translates the first EDN map of a text, such as Jepsen's results.edn, into JSON.
// Keywords become strings without the colon. A map of more than limit bytes is an error.
func EDNToJSON(r io.Reader, limit int) ([]byte, error) {
	d := newEDNReader(bufio.NewReader(r))
	d.limit = limit
	text, _, err := d.next()
	return text, err
}
