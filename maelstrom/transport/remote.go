// Package transport is the client of a running cluster. [FindRemotes] returns a [Remote] for each
// node, and [Attach] lets a test bench use them in place of nodes of its own.
package transport

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
)

// RequestTimeout limits a request for the status, the metrics or the faults, including the dial.
const RequestTimeout = 2 * sockets.DialTimeout

// Remote is a node of a running cluster, as a client sees it.
type Remote struct {
	Address string
	Status  Status // at the time of FindRemotes
	Err     error  // why there is no Status
	url     string
	http    *http.Client

	mu     sync.Mutex
	stream *remoteStream // the current one, or nil
}

// FindRemotes fetches the status of the nodes at some addresses, written like 10.0.0.1:4000 or as
// serve prints them. For nodes with TLS, tlsDir is the directory of a client's certificate. If an
// argument is invalid, it returns an error and no nodes. If no node answers, it returns both.
func FindRemotes(ctx context.Context, addresses []string, tlsDir string) ([]*Remote, error) {
	dial := sockets.DialFrom(&net.TCPAddr{})
	return DialRemotes(ctx, addresses, sockets.ClientCredentials(tlsDir), dial)
}

// DialRemotes is FindRemotes with the caller's own credentials and connections.
func DialRemotes(
	ctx context.Context, addresses []string, own *sockets.Credentials, dial sockets.Dialer,
) ([]*Remote, error) {
	if own != nil {
		if _, err := own.Config(); err != nil {
			return nil, err
		}
	}
	dial = sockets.Hedged(own.Dial(dial))
	connect := func(ctx context.Context, _, address string) (net.Conn, error) {
		return dial(ctx, address)
	}
	client := &http.Client{CheckRedirect: checkRedirect, Transport: &http.Transport{
		MaxIdleConnsPerHost: backend.MaxConnections / 2, // or most requests would reconnect
		DialContext:         connect,
		DialTLSContext:      connect,
	}}
	remotes := make([]*Remote, len(addresses))
	var all sync.WaitGroup
	for i, address := range addresses {
		address = address[strings.Index(address, "=")+1:] // as in the list of --peers
		plain := strings.TrimPrefix(strings.TrimPrefix(address, "http://"), "https://")
		plain = strings.TrimSuffix(plain, "/")
		if host, port, err := net.SplitHostPort(plain); err != nil || host == "" || port == "" {
			return nil, fmt.Errorf("%q is not an address like 127.0.0.1:4000", address)
		}
		r := &Remote{Address: plain, url: own.Scheme() + plain, http: client}
		remotes[i] = r
		all.Go(func() { r.Err = r.FetchStatus(ctx) })
	}
	all.Wait()
	for _, r := range remotes {
		if r.Err == nil {
			return remotes, nil
		}
	}
	return remotes, fmt.Errorf("no node answers: %w", remotes[0].Err)
}

// checkRedirect refuses a redirect that would drop the body of a POST. The response to the GET in
// its place would pass for a success.
func checkRedirect(next *http.Request, earlier []*http.Request) error {
	const maxRedirects = 10 // as in net/http
	if method := earlier[0].Method; next.Method != method {
		return fmt.Errorf("the redirect to %s (%s) would turn the %s into a %s: use that address",
			next.URL, next.Response.Status, method, next.Method)
	}
	if len(earlier) >= maxRedirects {
		return fmt.Errorf("stopped after %d redirects", maxRedirects)
	}
	return nil
}

// FetchStatus sets r.Status.
func (r *Remote) FetchStatus(ctx context.Context) error {
	answer, err := r.do(ctx, http.MethodGet, "/status", nil)
	deadline := time.Now().Add(sockets.LookupTimeout)
	for errors.Is(err, sockets.ErrLookupPending) && time.Now().Before(deadline) {
		answer, err = r.do(ctx, http.MethodGet, "/status", nil)
	}
	if err != nil {
		return err
	}
	if json.Unmarshal(answer, &r.Status) != nil || r.Status.Node == "" {
		return fmt.Errorf("%s is not a node that maelraft serves", r.Address)
	}
	return nil
}

// Timeout returns how long the node's clients wait for a reply.
func (r *Remote) Timeout() time.Duration {
	return max(time.Duration(r.Status.Timeout)*time.Millisecond, time.Second)
}

// Ask sends a request, a JSON object like {"type":"read","key":"x"}, and returns the reply. If there
// is none within twice the clients' timeout, it returns a Maelstrom error: 11 if the request has not
// been sent, and 13 if its outcome is unknown.
//
// Ask is safe for concurrent use. All requests share one connection, which the next request
// reopens if it has broken.
//
// Each call is a new request, whatever its msg_id, so a write that is sent again may be executed
// twice. A client that retries needs a name; docs/cluster/cluster.md has one.
func (r *Remote) Ask(ctx context.Context, body []byte) (answer []byte) {
	request, err := backend.ParseRequest(body)
	if err != nil {
		return errorBody(official.MalformedRequest, err.Error())
	}
	answer, err = r.currentStream().call(ctx, request)
	switch {
	case err == nil:
		return answer
	case errors.As(err, new(notSentError)):
		return errorBody(official.TemporarilyUnavailable, fmt.Sprintf("not done: %v", err))
	}
	return errorBody(official.Crash, fmt.Sprintf("it may have been done or not: %v", err))
}

func errorBody(code int, text string) []byte { return backend.Error(code, text).Append(nil, nil) }

// Close closes the connections. A later request opens new ones.
func (r *Remote) Close() error {
	s := r.currentStream()
	s.opening.Do(func() {}) // prevents it from opening, or waits until it has
	s.close(net.ErrClosed)
	r.http.CloseIdleConnections()
	return nil
}

// currentStream returns the stream, or a new one if that has been closed.
func (r *Remote) currentStream() *remoteStream {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stream == nil || r.stream.isClosed() {
		r.stream = newRemoteStream(r)
	}
	return r.stream
}

// Cause replaces the faults of the node's links.
func (r *Remote) Cause(ctx context.Context, f Faults) error {
	body, err := json.Marshal(f)
	if err != nil {
		return err
	}
	_, err = r.do(ctx, http.MethodPost, "/faults", body)
	return err
}

// Faults returns the active faults of the node's links.
func (r *Remote) Faults(ctx context.Context) (f Faults, err error) {
	answer, err := r.do(ctx, http.MethodGet, "/faults", nil)
	if err != nil {
		return f, err
	}
	err = json.Unmarshal(answer, &f)
	return f, err
}

// do returns the JSON object with which the node responds.
func (r *Remote) do(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	answer, status, err := r.Request(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	if _, err := jsonl.ParseObject(answer); err != nil || !strings.HasPrefix(status, "200") {
		return nil, responseError(r.url+path, status, answer)
	}
	return answer, nil
}

// Request returns the body and the status line of a response, within a few seconds.
func (r *Remote) Request(
	ctx context.Context, method, path string, body []byte,
) (answer []byte, status string, err error) {
	ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
	defer cancel()
	response, err := r.Open(ctx, method, path, body)
	if err != nil {
		return nil, "", err
	}
	defer response.Body.Close()
	answer, err = io.ReadAll(io.LimitReader(response.Body, backend.MaxLine))
	if answer = bytes.TrimSpace(answer); err == nil && sockets.WantsTLS(answer) {
		err = sockets.ErrWantsTLS
	}
	return answer, response.Status, err
}

// responseError describes a response that is not a success. It may be a proxy's.
func responseError(url, status string, body []byte) error {
	if reply, err := jsonl.ParseObject(body); err == nil {
		if text, ok := reply.String("text"); ok {
			return errors.New(text)
		}
	}
	return fmt.Errorf("%s is not a node: it responds with %s", url, status)
}

// Open sends an HTTP request to a path of the node, without a timeout. The caller reads and closes
// the body of the response.
func (r *Remote) Open(
	ctx context.Context, method, path string, body []byte,
) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, r.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return r.send(request)
}

func (r *Remote) send(request *http.Request) (*http.Response, error) {
	response, err := r.http.Do(request)
	if rejection := sockets.CertificateError(""); errors.As(err, &rejection) {
		return nil, rejection
	}
	if err != nil {
		err = errors.Unwrap(err) // from a *url.Error, which begins with the address
	}
	return response, err
}

// Sibling returns a Remote for another address, with the same credentials and no status yet.
func (r *Remote) Sibling(address string) *Remote {
	scheme := strings.TrimSuffix(r.url, r.Address)
	return &Remote{Address: address, url: scheme + address, http: r.http}
}

// RefusalIn returns the reason in the body of a response that is not a success.
func RefusalIn(response *http.Response) error {
	const maxReason = 1 << 10 // bytes
	reason, _ := io.ReadAll(io.LimitReader(response.Body, maxReason))
	return errors.New(string(bytes.TrimSpace(reason)))
}
