package stderr

import (
	"io"
	"time"

	"maelraft/internal/base/size"
)

// Log stores a node's stderr as it comes, and says in the log where anything is missing. It is not
// safe for concurrent use.
type Log struct {
	To io.Writer
	// Times, if set, receives a line for each Arrival.
	Times io.Writer
	// Limit is how many bytes are stored. Option names the flag that sets it, if there is one.
	Limit  int64
	Option string
	// Size is how many bytes the log has. Above Limit, it already ends with the note on that.
	Size int64
	// Err is the first error of To or Times, after which nothing is written.
	Err error

	inLine  bool      // the last line has no newline yet
	arrived time.Time // of the last Arrival
}

// Write never fails, because a node blocks unless its stderr is read.
func (l *Log) Write(text []byte) (int, error) {
	switch capacity := l.Limit - l.Size; {
	case capacity < 0:
	case int64(len(text)) <= capacity:
		l.put(text)
	default:
		l.put(text[:capacity])
		limit := size.Format(l.Limit)
		if l.Option != "" {
			limit += ", " + l.Option
		}
		l.Note("here the log reached its limit of " + limit + "; the rest is missing")
	}
	return len(text), nil
}

// Note adds a line of the bench's own.
func (l *Log) Note(text string) {
	if l.inLine {
		l.put([]byte("\n"))
	}
	l.put([]byte("(" + text + ")\n"))
}

// EndLine ends an unfinished line, so that the node's next process starts a new one.
func (l *Log) EndLine() {
	if l.inLine {
		_, _ = l.Write([]byte("\n"))
	}
}

func (l *Log) put(text []byte) {
	if len(text) == 0 || l.Err != nil {
		return
	}
	_, l.Err = l.To.Write(text)
	l.recordArrival()
	l.Size += int64(len(text))
	l.inLine = text[len(text)-1] != '\n'
}
