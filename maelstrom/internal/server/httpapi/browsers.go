package httpapi

import (
	"net"
	"net/http"

	"maelraft/internal/base/sockets"
)

// refuseForeignPages refuses the requests that a browser sends for a foreign web page. Otherwise any
// page could use a node on the machine of its visitor.
//
// A page can also become same-origin, by having its own host name resolve to the node's address
// (DNS rebinding). So browsers may use only an IP address, localhost, or the host name in the
// address of a node. Other clients may use any name.
func refuseForeignPages(isNodeHost func(host string) bool, next http.Handler) http.Handler {
	own := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := sockets.Host(r.Host)
		if mayBePage(r) && host != "localhost" && net.ParseIP(host) == nil && !isNodeHost(host) {
			reason := "a browser must use an IP address, localhost or the host name that a node " +
				"advertises, not " + host + "; this client counts as a browser because of its " +
				sockets.BrowserHeader(r) + " header"
			http.Error(w, reason, http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
	return http.NewCrossOriginProtection().Handler(own)
}

// mayBePage reports whether a request has the headers of a browser.
func mayBePage(r *http.Request) bool {
	isProbe := r.URL.Path == "/livez" || r.URL.Path == "/readyz"
	if isProbe && r.Header.Get("Origin") == "" {
		return false // some health checkers imitate a browser, and these routes reveal no data
	}
	return sockets.BrowserHeader(r) != ""
}
