package sockets

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// net/http removes the deadline from the context of a dial, and a Dialer needs one.
func TestRequestWorksWithDialFrom(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	address := server.Listener.Addr().String()
	dial := DialFrom(&net.TCPAddr{})
	response, err := Request(t.Context(), dial, http.MethodGet, address, "/", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusNotFound {
		t.Errorf("got %s", response.Status)
	}
}
