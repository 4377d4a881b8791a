// Package browse serves a store of test runs over HTTP: a list of the runs with their verdicts, and
// the files of each run. It only reads, and only inside the store.
package browse

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"maelraft/internal/base/sockets"
)

// filesPrefix starts the URL of each file, as in Jepsen's web server.
const filesPrefix = "/files/"

// Server is the web server of one store.
type Server struct {
	store    string
	host     string // as the user named it
	isPublic bool
	results  resultCache
}

// NewServer returns a server for a store, which need not exist yet. The server will listen at
// address, which the user has named host.
func NewServer(store, host string, address net.Addr) *Server {
	tcp, ok := address.(*net.TCPAddr)
	return &Server{store: store, host: host, isPublic: ok && !tcp.IP.IsLoopback()}
}

// IsPublic reports whether other machines can reach the server's address.
func (s *Server) IsPublic() bool { return s.isPublic }

// Serve handles requests until ctx ends.
func (s *Server) Serve(ctx context.Context, listener net.Listener) error {
	server := &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute}
	sockets.CloseInStages(server)
	defer context.AfterFunc(ctx, func() { _ = server.Close() })() // no request changes anything
	if err := server.Serve(sockets.Lingering(listener)); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", pagePolicy)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
	w.Header().Set("Cache-Control", "no-cache") // latest changes, and a running test adds lines
	switch header := sockets.BrowserHeader(r); {
	case header != "" && !s.acceptsHost(r.Host):
		http.Error(w, "A browser must use localhost, a loopback address or the name of --host. "+
			"This client counts as a browser because of its "+header+" header. "+
			"Use --host to serve other machines.", http.StatusForbidden)
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "This server only reads.", http.StatusMethodNotAllowed)
	default:
		s.route(w, r)
	}
}

// acceptsHost reports whether a browser may send a Host header. A page of another site can reach a
// loopback server by pointing its own name to 127.0.0.1 (DNS rebinding), but its requests then
// carry that name. The port is ignored, because a tunnel may change it.
func (s *Server) acceptsHost(header string) bool {
	name := strings.ToLower((&url.URL{Host: header}).Hostname())
	if s.isPublic || name == "localhost" {
		return true
	}
	return name == strings.ToLower(s.host) || net.ParseIP(name).IsLoopback()
}

func (s *Server) route(w http.ResponseWriter, r *http.Request) {
	// Opening the store for each request lets the user delete and refill it while the server runs.
	root, err := os.OpenRoot(s.store)
	if errors.Is(err, fs.ErrNotExist) && r.URL.Path == "/" {
		render(w, "runs", runsPage{Store: s.store, IsMissing: true})
		return
	}
	if err != nil {
		writeError(w, err)
		return
	}
	defer func() { _ = root.Close() }() // it was only read
	if r.URL.Path == "/" {
		err = s.serveRuns(w, r, root.FS())
	} else if name, ok := storePath(r.URL.Path); ok {
		err = serveFile(w, r, root.FS(), name)
	} else {
		err = fs.ErrNotExist
	}
	if err != nil {
		writeError(w, err)
	}
}

// storePath returns the name in the store that the path of a URL refers to.
func storePath(urlPath string) (name string, ok bool) {
	name, ok = strings.CutPrefix(urlPath, filesPrefix)
	if ok && name == "" {
		return ".", true
	}
	name = strings.TrimSuffix(name, "/")
	for segment := range strings.SplitSeq(name, "/") {
		ok = ok && segment != "" && !isHidden(segment)
	}
	return name, ok
}

// isHidden reports whether a name is neither listed nor served. That includes "." and "..".
func isHidden(name string) bool { return strings.HasPrefix(name, ".") }

// fileURL is the inverse of storePath.
func fileURL(name string) string {
	if name == "." {
		return filesPrefix
	}
	return (&url.URL{Path: filesPrefix + name}).EscapedPath()
}

func writeError(w http.ResponseWriter, err error) {
	if errors.Is(err, fs.ErrNotExist) {
		http.Error(w, "The store has no such file.", http.StatusNotFound)
		return
	}
	http.Error(w, fmt.Sprintf("This file is not served: %v.", err), http.StatusForbidden)
}
