package mesh

import (
	"errors"
	"net"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/maelstrom/internal/backend"
)

// stalled is a connection after a pause of this process: the deadline has passed, and the bytes
// have arrived.
type stalled struct {
	net.Conn
	reads int
}

func (c *stalled) SetReadDeadline(time.Time) error { return nil }

func (c *stalled) Read([]byte) (int, error) {
	if c.reads++; c.reads == 1 {
		return 0, os.ErrDeadlineExceeded
	}
	return 1, nil
}

// A process that was paused does not take its peers for dead.
func TestOwnPauseIsNotSilence(t *testing.T) {
	t.Parallel()
	paused := &stalled{}
	conn := newSilenceDetector(paused, paused)
	if n, err := conn.Read(make([]byte, 1)); n != 1 || err != nil {
		t.Errorf("%d bytes, %v", n, err)
	}
}

// A peer that resets every connection is logged once.
func TestErrorsOmitLocalPort(t *testing.T) {
	t.Parallel()
	broken := func(port int) string {
		return withoutLocalPort(&net.OpError{Op: "read", Net: "tcp", Source: &net.TCPAddr{Port: port}, Err: errors.New("reset")}).Error()
	}
	if broken(1) != broken(2) {
		t.Errorf("%s, and then %s", broken(1), broken(2))
	}
}

// The node learns at once, and once, that a peer's process has exited. Silence does not prove that.
func TestRefusedConnectionReportsEndedPeer(t *testing.T) {
	var events []backend.PeerEvent
	m := nodeOfFive("n1", nil, ids{})
	m.cfg.PeerChanged = func(_ string, event backend.PeerEvent) { events = append(events, event) }
	refused := &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	for _, err := range []error{errors.New("silent for 500ms"), refused, refused} {
		m.link("n2").setDown("a:1", err)
	}
	m.link("n2").lastGood = "a:1"
	m.link("n2").setDown("former:1", refused)
	if !slices.Equal(events, []backend.PeerEvent{backend.PeerEnded}) {
		t.Errorf("got %q", events)
	}
}

func TestDelayedLinesAreBounded(t *testing.T) {
	d := &direction{overflow: func() {}, delayedBytes: MaxQueue - 10}
	d.current.Store(&Fault{Delay: time.Hour})
	for range 3 {
		d.pass([]byte("1234"))
	}
	if len(d.delayed) != 2 {
		t.Errorf("%d lines are delayed", len(d.delayed))
	}
}

func TestLinkMetricsShowRoundTrip(t *testing.T) {
	m := nodeOfFive("n1", nil, ids{})
	m.link("n2").sender = &sender{}
	for _, l := range m.allLinks() {
		l.roundTrip.Store(int64(time.Second / 4))
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(m)
	families, err := registry.Gather()
	var trips []float64
	for _, family := range families {
		for _, metric := range family.Metric {
			if family.GetName() == "maelraft_link_round_trip_seconds" {
				trips = append(trips, metric.GetGauge().GetValue())
			}
		}
	}
	if err != nil || !slices.Equal(trips, []float64{0.25}) { // only for the link that is up
		t.Errorf("got %v, %v", trips, err)
	}
}
