package stderr

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"time"
)

// The directories of a run that contain each node's log, and the arrival times of its lines.
const (
	LogsDir  = "node-logs"
	TimesDir = "log-times"
)

// resolution is the shortest time between two arrivals. It bounds the cost of a flood.
const resolution = time.Millisecond

// Arrival is the time at which the bytes of a log arrived, from Offset up to the next Arrival.
type Arrival struct {
	Offset   int64
	UnixNano int64
}

// recordArrival records that the bytes from Size on have arrived now.
func (l *Log) recordArrival() {
	if l.Times == nil || time.Since(l.arrived) < resolution {
		return
	}
	l.arrived = time.Now()
	_, err := fmt.Fprintln(l.Times, l.Size, l.arrived.UnixNano())
	l.Err = cmp.Or(l.Err, err)
}

// ReadArrivals reads what a Log has written to Times, up to the first error. The times never
// decrease, even if the machine's clock was set back.
func ReadArrivals(times io.Reader) (all []Arrival) {
	r := bufio.NewReader(times)
	var a Arrival
	for {
		previous := a.UnixNano
		if _, err := fmt.Fscanln(r, &a.Offset, &a.UnixNano); err != nil {
			return all
		}
		a.UnixNano = max(a.UnixNano, previous)
		all = append(all, a)
	}
}
