package sockets

import (
	"context"
	"io"
	"net"
	"net/http"
)

// Request sends one HTTP request to a node, on a connection of its own. The Dialer adds TLS if the
// cluster has it.
func Request(
	ctx context.Context, dial Dialer, method, address, path string, body io.Reader,
) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	request.URL.Scheme, request.URL.Host = "http", address
	transport := &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return Hedged(dial)(ctx, address) // which gives the context a deadline
		},
	}
	return transport.RoundTrip(request)
}
