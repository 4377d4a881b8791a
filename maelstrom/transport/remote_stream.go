package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
)

// notSentError is why a request has certainly not been sent.
type notSentError struct{ error }

func (e notSentError) Unwrap() error { return e.error }

// remoteStream is the client's end of a stream. It numbers the requests, because their replies come
// in any order.
type remoteStream struct {
	remote   *Remote
	opening  sync.Once
	requests *bounded.Queue

	mu       sync.Mutex
	conn     io.Closer
	lastID   int64
	pending  map[int64]pendingCall // until the reply comes, even if the caller has given up
	progress time.Time             // of the last reply, or of the first request since then
	err      error                 // why the stream has ended

	// All calls have the same timeout, so they expire in the order of their IDs, and share a timer.
	expiry    *time.Timer // nil while no call waits
	expiredID int64       // the calls up to this one have a reply, or have expired
}

type pendingCall struct {
	msgID    []byte // the caller's own
	deadline time.Time
	// reply gets nil at the deadline, and is closed with the stream. It is nil after the deadline.
	reply chan []byte
}

func newRemoteStream(r *Remote) *remoteStream {
	return &remoteStream{remote: r, requests: bounded.NewQueue(), pending: map[int64]pendingCall{}}
}

// call sends a request, and returns the reply. It waits at most twice the clients' timeout.
func (s *remoteStream) call(ctx context.Context, body jsonl.Object) ([]byte, error) {
	deadline := time.Now().Add(2 * s.remote.Timeout())
	s.opening.Do(s.open) // concurrent callers wait for it
	// The ID is copied, because the caller may reuse the body's memory before a late reply arrives.
	call := pendingCall{
		msgID: slices.Clone(body.Get("msg_id")), deadline: deadline, reply: make(chan []byte, 1),
	}
	id, err := s.register(call)
	if err != nil {
		return nil, notSentError{err}
	}
	s.requests.Add(body.With("msg_id", strconv.AppendInt(nil, id, 10)), math.MaxInt)
	select {
	case reply, ok := <-call.reply:
		if !ok {
			return nil, s.err
		}
		if reply == nil {
			s.closeIfDead()
			return nil, context.DeadlineExceeded
		}
		return reply, nil
	case <-ctx.Done():
		s.closeIfDead()
		return nil, ctx.Err()
	}
}

// open connects, or gives up early enough for the callers to learn that nothing was sent.
func (s *remoteStream) open() {
	ctx, cancel := context.WithTimeout(context.Background(), s.remote.Timeout()/2)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.remote.url+"/stream", nil)
	if err != nil {
		s.close(err)
		return
	}
	request.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {backend.StreamProtocol}}
	response, err := s.remote.send(request)
	if err != nil {
		s.close(err)
		return
	}
	conn, isStream := response.Body.(io.ReadWriteCloser)
	if !isStream {
		response.Body.Close()
		s.close(fmt.Errorf("%s is not a node: it responds with %s", request.URL, response.Status))
		return
	}
	s.mu.Lock()
	s.conn = conn
	s.mu.Unlock()
	go func() {
		if _, err := s.requests.WriteTo(conn); err != nil {
			s.close(err)
		}
	}()
	go func() { s.close(s.readReplies(conn)) }()
}

// register returns the msg_id for a request.
func (s *remoteStream) register(call pendingCall) (id int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return 0, s.err
	}
	if len(s.pending) == 0 {
		s.progress = time.Now()
	}
	s.lastID++
	s.pending[s.lastID] = call
	if s.expiry == nil {
		s.expiry = time.AfterFunc(time.Until(call.deadline), s.expire)
	}
	return s.lastID, nil
}

// expire wakes the callers whose deadline has passed, and sets the timer for the next one.
func (s *remoteStream) expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ; s.expiredID < s.lastID; s.expiredID++ {
		id := s.expiredID + 1
		call, ok := s.pending[id]
		if !ok {
			continue
		}
		if left := time.Until(call.deadline); left > 0 {
			s.expiry.Reset(left)
			return
		}
		call.reply <- nil
		s.pending[id] = pendingCall{}
	}
	s.expiry = nil
}

// readReplies delivers replies until the connection breaks.
func (s *remoteStream) readReplies(conn io.Reader) error {
	for lines := jsonl.NewReader(conn, backend.MaxLine); ; {
		line, err := lines.Next()
		switch {
		case jsonl.IsTooLong(err):
		case errors.Is(err, io.EOF):
			return errors.New("closed by the other end")
		case err != nil:
			return err
		default:
			if reply, err := jsonl.ParseObject(line); err == nil {
				s.deliver(reply)
			}
		}
	}
}

func (s *remoteStream) deliver(reply jsonl.Object) {
	id, _ := reply.Int("in_reply_to")
	s.mu.Lock()
	defer s.mu.Unlock()
	call, ok := s.pending[id]
	if !ok {
		return
	}
	if call.reply != nil {
		call.reply <- reply.With("in_reply_to", call.msgID)
	}
	delete(s.pending, id)
	s.progress = time.Now()
}

// closeIfDead closes the stream if no reply has come for so long that its connection must be dead.
func (s *remoteStream) closeIfDead() {
	s.mu.Lock()
	isDead := time.Since(s.progress) >= s.remote.Timeout()
	s.mu.Unlock()
	if isDead {
		s.close(errors.New("no answer"))
	}
}

// close fails all pending and future calls. The first reason counts.
func (s *remoteStream) close(reason error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return
	}
	s.err = reason
	for _, call := range s.pending {
		if call.reply != nil {
			close(call.reply)
		}
	}
	if s.expiry != nil {
		s.expiry.Stop()
	}
	s.pending = nil
	s.requests.Close()
	if s.conn != nil {
		s.conn.Close()
	}
}

func (s *remoteStream) isClosed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err != nil
}
