package transport

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
)

// Administer is Ask for an operator's request. It waits as long as a membership change may take.
func (r *Remote) Administer(ctx context.Context, body []byte) (answer []byte) {
	ctx, cancel := context.WithTimeout(ctx, (backend.ChangeTimeoutFactor+2)*r.Timeout())
	defer cancel()
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
	})
	answer, err := r.post(ctx, body)
	switch {
	case err == nil:
		return answer
	case !connected.Load():
		return errorBody(official.TemporarilyUnavailable, fmt.Sprintf("not done: %v", err))
	}
	return errorBody(official.Crash, fmt.Sprintf("there is no reply: %v", err))
}

func (r *Remote) post(ctx context.Context, body []byte) ([]byte, error) {
	response, err := r.Open(ctx, http.MethodPost, "", body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(response.Body, backend.MaxLine))
	if err != nil {
		return nil, err
	}
	if reply, err := jsonl.ParseObject(answer); err != nil || reply.Type() == "" {
		return nil, responseError(r.url, response.Status, answer)
	}
	return answer, nil
}
