package sockets

import (
	"net/http"
	"strings"
)

// BrowserHeader returns the name of a header which shows that a browser may have sent a request, or
// "" for any other client. Guards against DNS rebinding need to refuse only browsers.
func BrowserHeader(r *http.Request) string {
	has := func(name string) bool { return r.Header[name] != nil }
	switch {
	case r.Header.Get("Origin") != "":
		return "Origin"
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		return "" // a browser sends Origin with every other method
	case has("Sec-Fetch-Site"):
		return "Sec-Fetch-Site"
	case has("Sec-Fetch-Mode"):
		// A browser sends both of these or neither, and a page cannot set them. The fetch of
		// Node.js sends only this one; a page could imitate its other headers.
		return ""
	case has("Accept-Language"):
		// A same-origin GET has no Origin, and over plain HTTP no Sec-Fetch-Site either. A page can
		// change the value of Accept-Language, but cannot make the browser omit that header.
		return "Accept-Language"
	case has("Referer"):
		return "Referer"
	case strings.HasPrefix(r.UserAgent(), "Mozilla/"):
		return "User-Agent"
	}
	return ""
}
