package main

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"

	"maelraft/kv"
)

// The numbers of writes in flight: as many as a stream takes, and as many as 64 clients have.
const bulkWindow, clientsWindow = 1000, 64

// key and value return JSON strings of 28 and 100 characters.
func key(i int) string   { return padded(i, 28) }
func value(i int) string { return padded(i, 100) }

var zeros = strings.Repeat("0", 100)

func padded(i, length int) string {
	digits := strconv.Itoa(i)
	return `"` + zeros[:length-len(digits)] + digits + `"`
}

// neededLimit returns the limit that the keys need, or 0 if the default one is enough.
func neededLimit() int64 {
	const chargePerKey = 350
	if needed := int64(*keys) * chargePerKey; needed > kv.MaxBytes {
		return needed
	}
	return 0
}

// fill writes all keys, in random order. It repeats the writes that a busy node has rejected.
func fill(n node) error {
	if bytes := neededLimit(); bytes > 0 {
		if err := n.ask(fmt.Sprintf(`{"type":"set_limit","bytes":%d}`, bytes), new(any)); err != nil {
			return err
		}
	}
	for todo := rand.Perm(*keys); len(todo) > 0; {
		sent := 0
		done, err := write(n, bulkWindow, func() (int, bool) {
			if sent++; sent > len(todo) {
				return 0, false
			}
			return todo[sent-1], true
		})
		if err != nil {
			return err
		}
		if done.ok == 0 {
			return fmt.Errorf("%s rejects all writes", n.Name)
		}
		todo = done.retry
	}
	return nil
}

// underLoad writes to random keys while a function runs.
func underLoad(n node, window int, during func() error) (outcomes, error) {
	var finished atomic.Bool
	result := make(chan error)
	go func() {
		err := during()
		finished.Store(true)
		result <- err
	}()
	done, err := write(n, window, func() (int, bool) { return rand.IntN(*keys), !finished.Load() })
	return done, cmp.Or(<-result, err)
}

// outcomes counts the replies to writes.
type outcomes struct {
	ok, failed int
	retry      []int // the keys of those that failed
}

// write writes the keys that next returns over one stream, with a window of requests in flight.
func write(n node, window int, next func() (i int, more bool)) (done outcomes, err error) {
	conn, err := net.Dial("tcp", n.Address)
	if err != nil {
		return done, err
	}
	defer conn.Close()
	in, out := bufio.NewReaderSize(conn, 1<<16), bufio.NewWriterSize(conn, 1<<16)
	const upgrade = "GET /stream HTTP/1.1\r\nHost: n\r\nConnection: Upgrade\r\nUpgrade: maelstrom\r\n\r\n"
	if _, err := io.WriteString(conn, upgrade); err != nil {
		return done, err
	}
	if _, err := http.ReadResponse(in, nil); err != nil {
		return done, err
	}
	inFlight := map[int]int{} // the key of each msg_id
	for id := 1; ; id++ {
		i, more := next()
		if more {
			inFlight[id] = i
			fmt.Fprintf(out, `{"type":"write","msg_id":%d,"key":%s,"value":%s}`+"\n", id, key(i), value(i))
		} else {
			window = 1
		}
		for len(inFlight) >= window {
			if err := done.receive(in, out, inFlight); err != nil {
				return done, err
			}
		}
		if !more {
			return done, nil
		}
	}
}

// receive counts one reply. It sends the buffered requests first if it would have to wait.
func (o *outcomes) receive(in *bufio.Reader, out *bufio.Writer, inFlight map[int]int) error {
	if in.Buffered() == 0 {
		if err := out.Flush(); err != nil {
			return err
		}
	}
	line, err := in.ReadSlice('\n')
	if err != nil {
		return err
	}
	_, rest, _ := bytes.Cut(line, []byte(`"in_reply_to":`))
	id, err := strconv.Atoi(string(rest[:max(0, bytes.IndexAny(rest, ",}"))]))
	if err != nil {
		return fmt.Errorf("unexpected reply %s", line)
	}
	if bytes.Contains(line, []byte(`"write_ok"`)) {
		o.ok++
	} else {
		o.failed++
		o.retry = append(o.retry, inFlight[id])
	}
	delete(inFlight, id)
	return nil
}
