package monitor

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

func TestRefusalReachesSendingClient(t *testing.T) {
	l, err := Listen(":0", 0)
	if err != nil {
		t.Fatal(err)
	}
	defer Serve(l, prometheus.NewRegistry(), Probes{}, nil)()
	body := make([]byte, 16<<20) // more than the kernel buffers
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "PUT /metrics HTTP/1.0\r\nContent-Length: %d\r\n\r\n", len(body))
	if _, err := conn.Write(body); err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(conn); !strings.HasPrefix(string(text), "HTTP/1.0 405") {
		t.Errorf("got %q, %v", text, err)
	}
}
