package rig

import (
	"bytes"
	"net"
	"time"
)

// Proxy returns a new address whose TCP connections reach target over a distance: a link with that
// round trip, but without loss or slow start. It accepts connections until the rig is closed.
func (r *Rig) Proxy(target string, roundTrip time.Duration) (address string, _ error) {
	listener, err := net.Listen("tcp", r.Address())
	if err != nil {
		return "", err
	}
	r.proxies = append(r.proxies, listener)
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				_ = client.Close() // it dials again
				continue
			}
			go copyDelayed(server, client, roundTrip/2)
			go copyDelayed(client, server, roundTrip/2)
		}
	}()
	return listener.Addr().String(), nil
}

// copyDelayed copies each byte after a delay, and closes the destination when the source has ended.
func copyDelayed(to, from net.Conn, delay time.Duration) {
	type segment struct {
		data []byte
		due  time.Time
	}
	inFlight := make(chan segment, 4096) // so many that the link does not limit the sender's window
	go func() {
		defer close(inFlight)
		for buffer := make([]byte, 64<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			inFlight <- segment{bytes.Clone(buffer[:n]), time.Now().Add(delay)}
		}
	}()
	for s := range inFlight {
		time.Sleep(time.Until(s.due))
		_, _ = to.Write(s.data) // after a failure, the opposite direction closes the source
	}
	_ = to.Close()
}
