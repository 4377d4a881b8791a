package transport

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"runtime"
	"slices"
	"sync/atomic"
	"time"
	"unicode/utf8"
)

const (
	// headerLimit and bodyLimit are how long a request may take to arrive, and idleLimit how long a
	// client may keep a connection that it does not use.
	headerLimit, bodyLimit, idleLimit = 2 * time.Second, 30 * time.Second, time.Minute
	// maxHeader is the longest header in bytes.
	maxHeader = 4 << 10
	// maxBodies is how many bytes all requests may have that are here at a time, and all answers that
	// are not written yet. The first ones of each, freeBody, do not count, so that a few large and
	// slow ones keep nobody else out.
	maxBodies = 64 * maxBody
	freeBody  = 8 << 10
	// maxUnread is how many bytes a program may have left unread when it gets another request.
	maxUnread = 64 << 10
	// changePatience is how many times the time-out of clients a change of the members may take.
	changePatience = 5
)

// newWeb returns the one server for clients and peers. What it serves ends with the context.
func (c *carrier) newWeb(ctx context.Context) *http.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /{$}", c.handleRequest)
	mux.HandleFunc("GET /{$}", c.handleGuest)
	mux.HandleFunc("GET /link", c.handleLink)
	mux.HandleFunc("GET /stream", c.handleStream)
	mux.HandleFunc("GET /status", c.handleStatus)
	mux.HandleFunc("GET /faults", c.handlePresent)
	mux.HandleFunc("GET /livez", c.handleLive)
	mux.HandleFunc("GET /readyz", c.handleReady)
	mux.HandleFunc("GET /metrics", c.handleMetrics)
	mux.HandleFunc("POST /faults", c.handleFaults)
	if c.services != nil {
		mux.HandleFunc("POST /services", c.services.handleRequest)
	}
	server := &http.Server{
		Handler:     yield(c.makeRoom(c.refusePages(mux))),
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			isWhole := func() { c.connections.note(conn, http.StateActive) }
			return context.WithValue(ctx, wholeKey{}, isWhole)
		},
		ConnState: func(conn net.Conn, state http.ConnState) {
			if state == http.StateActive { // its request may never become whole
				state = http.StateNew
			}
			c.connections.note(conn, state)
		},
		ReadHeaderTimeout: headerLimit,
		ReadTimeout:       bodyLimit,
		WriteTimeout:      bodyLimit + c.patience(),
		IdleTimeout:       idleLimit,
		MaxHeaderBytes:    maxHeader,
		ErrorLog:          log.New(&c.refusals, "", 0),
	}
	server.RegisterOnShutdown(c.leave)
	return server
}

// wholeKey is where the context of a request has the function to call once all of it is here.
type wholeKey struct{}

// perTurn is how many requests are taken in, one after the other, before others may run: with one,
// half of the time would go into that.
const perTurn = 16

// yield lets everybody else run between requests, as is done between the lines of a stream, and
// when a connection ends. Else a client that sends hundreds of requests and does not wait for the
// answers has a processor until its time slice is over, and hundreds of such connections keep our
// node from its work for seconds.
func yield(next http.Handler) http.Handler {
	var requests atomic.Uint64
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1)%perTurn == 0 {
			runtime.Gosched()
		}
		next.ServeHTTP(w, r)
	})
}

// makeRoom ends a connection with its answer while there are many. Its client knows, and makes
// another one for its next request.
func (c *carrier) makeRoom(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c.connections.areMany() {
			w.Header().Set("Connection", "close")
		}
		next.ServeHTTP(w, r)
	})
}

// handleGuest tells people who look at a node in a browser how to ask it something.
func (c *carrier) handleGuest(w http.ResponseWriter, _ *http.Request) {
	curl := "curl"
	if c.credentials != nil {
		curl += " --cacert " + authorityFile + " --cert " + clientFile
	}
	fmt.Fprintf(w, "This is %s, a node of the cluster %s. It takes requests by POST:\n\n"+
		"  %s -d '{\"type\":\"read\",\"key\":\"x\"}' %s%s\n\n"+
		"GET /status shows how it is, and /metrics has numbers for Prometheus.\n",
		c.name, c.cluster, curl, c.credentials.scheme(), c.peers[c.name])
}

// handleRequest takes the body of a Maelstrom request, and answers with the body of the reply.
func (c *carrier) handleRequest(w http.ResponseWriter, r *http.Request) {
	room := &room{all: &c.bodies}
	defer room.release()
	in := &bodyReader{http.MaxBytesReader(w, r.Body, maxBody), room, func() {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now())
	}}
	text, err := in.readAll(r.ContentLength)
	if err != nil {
		refuse(w, err)
		return
	}
	runtime.Gosched() // so that the server sees whether the client is still there
	if r.Context().Err() != nil {
		refuse(w, errHungUp) // and do nothing: else those who have gone keep out those who come
		return
	}
	if isWhole, ok := r.Context().Value(wholeKey{}).(func()); ok {
		isWhole()
	}
	began := time.Now()
	body, end, err := c.letIn(r.Context(), text)
	if err != nil {
		refuse(w, err)
		return
	}
	select {
	case c.alone <- struct{}{}:
	case <-r.Context().Done():
		end()
		refuse(w, errHungUp)
		return
	case <-time.After(c.timeout - time.Since(began)): // sooner, and many would only ask again
		end()
		refuse(w, errBusy)
		return
	}
	answers := make(chan []byte, 1)
	c.ask(r.URL.Query().Get("client"), body, func(answer []byte) {
		<-c.alone // also if its client has gone
		end()
		answers <- answer
	})
	answer := await(r.Context(), answers)
	c.noteRequest(body, answer, time.Since(began))
	if !room.take(len(answer)) {
		refuse(w, errNoReply) // its client may never read it
		return
	}
	reply(w, statusOf(answer), answer)
}

// answer has our node answer a request, and waits for that as long as the context lasts.
func (c *carrier) answer(ctx context.Context, client string, body []byte) []byte {
	answers := make(chan []byte, 1)
	c.ask(client, body, func(answer []byte) { answers <- answer })
	return await(ctx, answers)
}

// await waits for an answer as long as the context lasts.
func await(ctx context.Context, answers <-chan []byte) []byte {
	select {
	case answer := <-answers:
		return answer
	case <-ctx.Done():
		_, answer := refusal(errNoReply)
		return answer
	}
}

// ask has our node answer a request. Take gets the answer, once, or what has gone wrong as one. It
// must wait for nobody. A client that gives its name also gives the numbers of its requests. So it
// can ask again, here or at another node, and is served once.
func (c *carrier) ask(client string, body []byte, take func(answer []byte)) {
	send := func(client string, body []byte) bool {
		line := formatMessage(message{client, c.name, body})
		if c.program != "" { // behind more it would be answered when its client has gone
			return c.host.send(line, len(line)+maxUnread)
		}
		return c.host.send(line, maxLine)
	}
	done := func(reply []byte, err error) {
		if err != nil {
			reply = refusalOf(body, err)
		}
		take(reply)
	}
	if err := c.checkMembers(body); err != nil {
		done(nil, err)
		return
	}
	if client == "" {
		c.clients.ask(body, send, done)
		return
	}
	id, ok := integer(find(body, "msg_id"))
	switch {
	case !ok:
		done(nil, badRequest("a client with a name must number its requests: "+
			"msg_id is missing, or no integer"))
	case !isName(client) || c.peers[client] != "" || slices.Contains(serviceNames, client):
		done(nil, badRequest("client is the name of a node or of a service, "+
			"or has characters other than A-Z a-z 0-9 . _ -"))
	default:
		c.clients.askAs(request{client, id}, body, send, done)
	}
}

// badRequest is what is wrong with a request.
type badRequest string

func (e badRequest) Error() string { return string(e) }

const (
	errNoObject = badRequest(`the body is not like {"type":"read","key":"x"}`)
	errNoText   = badRequest("the body is not valid UTF-8")
	errCrowded  = badRequest("the body has more than a hundred members")
)

var (
	errBusy   = errors.New("too many requests are waiting")
	errSlow   = errors.New("not done: the request came too slowly")
	errHungUp = errors.New("not done: the client has shut down its end, which only a stream allows")
)

// room is what a request and its answer, or those of a stream, take up of what all may have.
type room struct {
	all   *atomic.Int64
	taken atomic.Int64
	total atomic.Int64 // bytes taken so far, with those that have been given back
}

// take reports whether there is room for some more bytes. With fewer than none it gives some back.
// Nobody may have more than is left for others, who so always find some.
func (r *room) take(n int) bool {
	r.total.Add(int64(max(n, 0)))
	taken := r.taken.Add(int64(n))
	counted := max(taken-freeBody, 0)
	more := counted - max(taken-int64(n)-freeBody, 0)
	return more == 0 || counted <= maxBodies-r.all.Add(more)
}

func (r *room) release() { r.take(-int(r.taken.Load())) }

// minRate is how many bytes of a request have to come in a second while more than half of all room
// is taken: so many that the longest one comes in bodyLimit.
const minRate = int64(maxBody / (bodyLimit / time.Second))

// hurry ends a request that comes too slowly while others want its room. The function that it
// returns has to be called when the request is whole.
func (r *room) hurry(end func()) (whole func()) {
	ctx, whole := context.WithCancel(context.Background())
	go func() {
		for before := r.total.Load(); ctx.Err() == nil; before = r.total.Load() {
			sleep(ctx, time.Second)
			if ctx.Err() == nil && r.total.Load() < before+minRate && r.all.Load() > maxBodies/2 {
				end()
				return
			}
		}
	}()
	return whole
}

// pressReaders takes back the room of answers that nobody reads, while others want it.
func (c *carrier) pressReaders(ctx context.Context) {
	for ; ctx.Err() == nil; sleep(ctx, 2*time.Second) { // when the second that they have is over
		if c.bodies.Load() > maxBodies/2 {
			c.connections.press()
		}
	}
}

// bodyReader reads the body of a request while there is room for it.
type bodyReader struct {
	r    io.Reader
	room *room
	end  func() // reads no more
}

func (b *bodyReader) Read(p []byte) (int, error) {
	n, err := b.r.Read(p)
	switch {
	case !b.room.take(n):
		return n, errBusy
	case errors.Is(err, os.ErrDeadlineExceeded):
		return n, errSlow
	}
	return n, err
}

// readAll returns the body as it came.
func (b *bodyReader) readAll(length int64) ([]byte, error) {
	if length > maxBody { // no need to read it
		return nil, &http.MaxBytesError{Limit: maxBody}
	}
	if length < 0 || length > freeBody {
		defer b.room.hurry(b.end)()
	}
	return io.ReadAll(b)
}

// compact returns the JSON object that a text is, in one line. Some programs end at what is not
// UTF-8, and take white space like a lone carriage return for the end of a line.
func compact(text []byte) ([]byte, error) {
	if !utf8.Valid(text) {
		return nil, errNoText
	}
	var line bytes.Buffer
	line.Grow(len(text))
	if err := json.Compact(&line, text); err != nil || !isObject(line.Bytes()) {
		return nil, errNoObject
	}
	if line.Len() > maxBody {
		return nil, &http.MaxBytesError{Limit: maxBody}
	}
	return line.Bytes(), nil
}

// refuse says why there is no answer from a node.
func refuse(w http.ResponseWriter, err error) {
	status, answer := refusal(err)
	reply(w, status, answer)
}

// refusalOf says the same to the client of a request that has a number, as far as that can be read.
func refusalOf(request []byte, err error) []byte {
	_, why := refusal(err)
	var id bytes.Buffer
	if json.Compact(&id, find(bytes.TrimSpace(request), "msg_id")) != nil {
		return why
	}
	return set(why, "in_reply_to", id.Bytes())
}

func refusal(err error) (status int, answer []byte) {
	status, code, why := http.StatusBadRequest, 12, err.Error()
	switch {
	case errors.Is(err, errNoReply):
		status, code = http.StatusGatewayTimeout, 0
		why = "there is no reply; it may have been done or not"
	case errors.Is(err, errNotSent):
		status, code = http.StatusServiceUnavailable, 11
		why = "not done: the node is down or overloaded"
	case errors.Is(err, errBusy), errors.Is(err, errSlow), errors.Is(err, errHungUp):
		status, code = http.StatusServiceUnavailable, 11
	case errors.As(err, new(*http.MaxBytesError)):
		status = http.StatusRequestEntityTooLarge
		why = fmt.Sprintf("the body is longer than %d bytes", maxBody)
	}
	return status, formatError(code, why)
}

func reply(w http.ResponseWriter, status int, body []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	late := time.Now().Add(bodyLimit)
	for part := range slices.Chunk(body, int(minRate)) {
		_ = http.NewResponseController(w).SetWriteDeadline(late) // which press may have changed
		_, _ = w.Write(part)
	}
	_, _ = io.WriteString(w, "\n")
}

// statuses are those of Maelstrom's error codes. All others, and those that leave open what has
// happened, are errors of the server.
var statuses = map[int64]int{
	0:  http.StatusGatewayTimeout,
	10: http.StatusNotImplemented,
	11: http.StatusServiceUnavailable,
	12: http.StatusBadRequest,
	14: http.StatusConflict, // given up
	20: http.StatusNotFound, // the key does not exist
	21: http.StatusConflict, // the key exists
	22: http.StatusConflict, // the value is not the expected one
	30: http.StatusConflict, // between transactions
}

func statusOf(answer []byte) int {
	if text(find(answer, "type")) != "error" {
		return http.StatusOK
	}
	code, _ := integer(find(answer, "code"))
	return cmp.Or(statuses[code], http.StatusInternalServerError)
}
