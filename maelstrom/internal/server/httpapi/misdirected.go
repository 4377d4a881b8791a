package httpapi

import (
	"io"
	"net/http"
)

// A client takes status 200 to mean that its write was executed. This file keeps that status from
// a write that arrives as a GET, by mistake or after a redirect with status 301, 302 or 303.

// refuseMisdirected wraps the routes of a server.
func refuseMisdirected(routes *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isMeantForPost(routes, r) {
			w.Header().Set("Allow", http.MethodPost)
			http.Error(w, "not executed: a request with a body needs POST, not "+r.Method,
				http.StatusMethodNotAllowed)
			return
		}
		routes.ServeHTTP(w, r)
	})
}

// isMeantForPost reports whether a request has another method, but a body and a path for POST.
func isMeantForPost(routes *http.ServeMux, r *http.Request) bool {
	if r.Method == http.MethodPost || r.ContentLength == 0 {
		return false
	}
	post := *r
	post.Method = http.MethodPost
	if _, pattern := routes.Handler(&post); pattern == "" {
		return false
	}
	if r.ContentLength > 0 {
		return true
	}
	_, err := io.CopyN(io.Discard, r.Body, 1) // a chunked body may be empty
	return err != io.EOF
}
