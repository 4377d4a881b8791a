package bounded

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

// Add itself writes a line that arrives alone, as far as that is possible without blocking. WriteTo
// writes the rest, and the lines of a burst. The order is kept.
func TestQueueTryWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var written strings.Builder
		byWriter, room := 0, 100
		q := NewQueue()
		q.TryWrite = func(text []byte) int {
			n, _ := written.Write(text[:min(room, len(text))])
			return n
		}
		go func() {
			_, _ = q.WriteTo(writerFunc(func(p []byte) (int, error) {
				byWriter += len(p)
				time.Sleep(time.Millisecond)
				return written.Write(p)
			}))
		}()
		for _, step := range []struct {
			room     int
			lines    string
			byWriter int
		}{
			{100, "a", 0},
			{100, "b,c", 2},    // c comes too soon
			{3, "defgh", 3},    // the connection takes the beginning
			{0, "i", 2},        // or nothing
			{100, "j,k,l", 4},  // and goes on as before
			{100, "m,n,-o", 4}, // o comes while WriteTo still writes
			{100, "p", 0},
		} {
			time.Sleep(time.Second)
			room, byWriter = step.room, 0
			for line := range strings.SplitSeq(step.lines, ",") {
				line, isLater := strings.CutPrefix(line, "-")
				if isLater {
					time.Sleep(2 * batchWindow)
				}
				q.Add([]byte(line), 1000)
			}
			time.Sleep(10 * time.Millisecond)
			synctest.Wait()
			if byWriter != step.byWriter {
				t.Errorf("%s: WriteTo wrote %d bytes, want %d",
					step.lines, byWriter, step.byWriter)
			}
		}
		want := strings.ReplaceAll("a b c defgh i j k l m n o p ", " ", "\n")
		if written.String() != want {
			t.Errorf("written: %q", written.String())
		}
		q.Close()
	})
}

type writerFunc func(p []byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// A line that does not fit is dropped whole. Read returns the others, and then io.EOF.
func TestQueueDropsWholeLines(t *testing.T) {
	q := NewQueue()
	for line, fits := range map[string]bool{"1234": true, "much too long": false} {
		if q.Add([]byte(line), 10) != fits {
			t.Errorf("%q fits: want %v", line, fits)
		}
	}
	if q.Add([]byte("12345"), 10) || !q.Add([]byte("abcd"), 10) || q.Len() != 10 {
		t.Errorf("the limit is not exact: the queue has %d bytes", q.Len())
	}
	q.Close()
	text, err := io.ReadAll(iotest.OneByteReader(q))
	if string(text) != "1234\nabcd\n" || err != nil || q.Add(nil, 10) {
		t.Errorf("got %q, %v", text, err)
	}
}

// Bytes count until they are written. A failed write closes the queue and wakes WaitBelow.
func TestQueueAfterFailedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, start := NewQueue(), time.Now()
		q.Add([]byte("1234"), 8)
		go q.WriteTo(writerFunc(func([]byte) (int, error) {
			time.Sleep(time.Second)
			return 0, io.ErrClosedPipe
		}))
		synctest.Wait()
		if q.Add([]byte("1234"), 8) {
			t.Error("the bytes being written do not count")
		}
		q.WaitBelow(t.Context(), 1)
		if time.Since(start) != time.Second || q.Add(nil, 8) {
			t.Errorf("WaitBelow took %v, or the queue is still open", time.Since(start))
		}
	})
}
