package transport

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestSameOriginGetUnderForeignName(t *testing.T) {
	c := &carrier{config: config{peers: map[string]string{"n1": "peer.test:4000"}}}
	handler := c.refusePages(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	const browser = "Mozilla/5.0 (X11; Linux x86_64)"
	for _, test := range []struct {
		method, url, header, value string
		status                     int
	}{
		{"GET", "other.test/status", "User-Agent", browser, 403},
		{"GET", "other.test/status", "Accept-Language", "", 403},
		{"GET", "other.test/metrics", "Sec-Fetch-Site", "same-origin", 403},
		{"HEAD", "other.test/faults", "Referer", "http://other.test/", 403},
		{"GET", "peer.test:4000/status", "User-Agent", browser, 200},
		{"GET", "localhost/status", "User-Agent", browser, 200},
		{"GET", "127.0.0.11:4000/status", "User-Agent", browser, 200},
		{"GET", "other.test/status", "User-Agent", "curl/8.0", 200},
		{"GET", "other.test/metrics", "User-Agent", "Prometheus/3.0", 200},
		{"GET", "other.test/livez", "User-Agent", browser, 200},
		{"GET", "other.test/readyz", "Accept-Language", "en", 200},
		{"POST", "other.test/", "Accept-Language", "*", 200}, // fetch in Node.js
	} {
		r := httptest.NewRequest(test.method, "http://"+test.url, nil)
		r.Header.Set(test.header, test.value)
		w := httptest.NewRecorder()
		if handler.ServeHTTP(w, r); w.Code != test.status {
			t.Errorf("%+v: got status %d", test, w.Code)
		}
	}
}
