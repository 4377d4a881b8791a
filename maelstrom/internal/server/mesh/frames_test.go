package mesh

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A peer gets frames only on a connection on which it has offered to take them.
func TestSendsFramesOnlyWhereOffered(t *testing.T) {
	response, _ := transcript(t, "receiver.txt")
	cfg := newReleasedNode(t, "n2")
	synctest.Test(t, func(t *testing.T) {
		connections := make(chan net.Conn, 1)
		cfg.Dial = func(context.Context, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			connections <- theirs
			return ours, nil
		}
		m := New(cfg)
		go m.Run(t.Context())
		for _, offer := range []string{"", framesLine, "frames 2"} {
			theirs := <-connections
			in := bufio.NewReader(theirs)
			if _, err := http.ReadRequest(in); err != nil {
				t.Fatal(err)
			}
			fmt.Fprint(theirs, response+offer+"\n")
			synctest.Wait()
			sent := m.SendFrame("n1", "propose", []byte("xyz"))
			if sent != (offer == framesLine) {
				t.Errorf("after %q, SendFrame returns %v", offer, sent)
			}
			for line := ""; sent && line != "\x00xyz\n"; {
				line, _ = in.ReadString('\n')
			}
			theirs.Close()
		}
	})
}

func TestOffersAndReceivesFrames(t *testing.T) {
	request, _ := transcript(t, "sender.txt")
	response, _ := transcript(t, "receiver.txt")
	cfg := newReleasedNode(t, "n1")
	synctest.Test(t, func(t *testing.T) {
		received := make(chan string)
		cfg.ReceiveFrame = func(from string, frame []byte) { received <- from + " " + string(frame) }
		r, _ := http.ReadRequest(bufio.NewReader(strings.NewReader(request)))
		ours, theirs := net.Pipe()
		go New(cfg).ServeHTTP(hijackable{httptest.NewRecorder(), ours}, r)
		expect(t, bufio.NewReader(theirs), response+"frames 1\n")
		fmt.Fprint(theirs, "\x00xyz\n")
		if got := <-received; got != "n2 xyz" {
			t.Errorf("received %q", got)
		}
		theirs.Close()
		time.Sleep(time.Second) // for the link's goroutines, in virtual time
	})
}
