package jsonl

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestReaderReturnsLinesOfAnyLength(t *testing.T) {
	const limit = keepBuffer + 5
	lengths := []int{
		0, 1, readBuffer - 2, readBuffer - 1, readBuffer, readBuffer + 1, 3 * readBuffer, limit, 10,
	}
	var input strings.Builder
	for _, n := range lengths {
		input.WriteString(strings.Repeat("x", n) + "\n")
	}
	r := NewReader(iotest.HalfReader(strings.NewReader(input.String()+"end")), limit)
	for _, n := range lengths {
		if line, err := r.Next(); string(line) != strings.Repeat("x", n) || err != nil {
			t.Fatalf("a line of %d bytes: got %d, %v", n, len(line), err)
		}
	}
	if line, err := r.Next(); string(line) != "end" || err != nil {
		t.Errorf("the last line: %q, %v", line, err)
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("after the last line: %v", err)
	}
}

func TestReaderSkipsLongLineAndFindsItsOrigin(t *testing.T) {
	long := `{"src":"c1","dest":"n1","body":{"value":"` + strings.Repeat(`\"`, 3*readBuffer) +
		`","msg_id":77}}`
	for _, limit := range []int{10, 2 * readBuffer, len(long) - 1} {
		r := NewReader(strings.NewReader(long+"\nnext\n"), limit)
		_, err := r.Next()
		var tooLong *TooLongError
		if !errors.As(err, &tooLong) || tooLong.Origin != (Origin{"c1", "n1", 77, true}) {
			t.Errorf("limit %d: got %#v", limit, err)
		}
		if line, err := r.Next(); string(line) != "next" || err != nil {
			t.Errorf("limit %d, the next line: %q, %v", limit, line, err)
		}
	}
}

func TestReaderDropsInterruptedLine(t *testing.T) {
	broken := errors.New("broken")
	r := NewReader(io.MultiReader(strings.NewReader("half"), iotest.ErrReader(broken)), 100)
	for range 2 {
		if line, err := r.Next(); line != nil || !errors.Is(err, broken) {
			t.Errorf("got %q, %v", line, err)
		}
	}
}

// FuzzReader compares a Reader with bytes.Lines.
func FuzzReader(f *testing.F) {
	f.Add([]byte("a\n\nlonger line\r\nend"), uint16(5))
	f.Fuzz(func(t *testing.T, input []byte, limit uint16) {
		r := NewReader(bytes.NewReader(input), int(limit))
		for want := range bytes.Lines(input) {
			want = bytes.TrimSuffix(want, []byte("\n"))
			got, err := r.Next()
			isTooLong := errors.As(err, new(*TooLongError))
			if isTooLong != (len(want) > int(limit)) || !isTooLong && !bytes.Equal(got, want) {
				t.Fatalf("got %q, %v; want %q", got, err, want)
			}
		}
		if _, err := r.Next(); !errors.Is(err, io.EOF) {
			t.Fatalf("at the end: %v", err)
		}
	})
}
