package sockets

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

type halfPipe struct{ net.Conn }

func (halfPipe) CloseWrite() error { return nil }

func TestLingeringEnds(t *testing.T) {
	for name, test := range map[string]struct {
		sendsFor, want time.Duration
		state          http.ConnState
		isAborted      bool
	}{
		"silent":   {want: lingerPause, state: http.StateClosed},
		"endless":  {sendsFor: time.Hour, want: maxLinger, state: http.StateClosed},
		"aborted":  {state: http.StateClosed, isAborted: true},
		"upgraded": {state: http.StateHijacked},
	} {
		synctest.Test(t, func(t *testing.T) {
			client, socket := net.Pipe()
			var set connectionSet
			conn := tls.Server(set.add(&lingeringConn{halfCloser: halfPipe{socket}}), nil)
			var s http.Server
			CloseInStages(&s)
			s.ConnState(conn, http.StateNew)
			start := time.Now()
			_ = client.SetDeadline(start.Add(time.Hour))
			go func() {
				for t.Context().Err() == nil && time.Since(start) < test.sendsFor {
					_, _ = client.Write([]byte("x"))
					Sleep(t.Context(), lingerPause/2)
				}
			}()
			if test.isAborted {
				Abort(conn)
			}
			conn.Close()
			go s.ConnState(conn, test.state)
			_, _ = io.Copy(io.Discard, client)
			if took := time.Since(start); took != test.want {
				t.Errorf("%s: closed after %v, want %v", name, took, test.want)
			}
		})
	}
}
