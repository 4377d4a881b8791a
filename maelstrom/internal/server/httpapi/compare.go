package httpapi

import (
	"encoding/json"
	"net/http"
	"time"

	"maelraft/maelstrom/internal/backend"
)

// NewCompareHandler returns the handler of POST /compare, which has an Endpoint's node compare the
// states of the members.
func NewCompareHandler(e *Endpoint) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		node := e.Node()
		comparer, ok := node.(backend.Comparer)
		switch {
		case node == nil:
			http.Error(w, "the node is not running yet", http.StatusServiceUnavailable)
			return
		case !ok:
			http.Error(w, unreadableState, http.StatusNotImplemented)
			return
		}
		if r.ContentLength == 0 { // a body may never arrive
			MarkBusy(r)
		}
		// A large state takes longer than the server allows for a request.
		response := http.NewResponseController(w)
		_ = response.SetReadDeadline(time.Time{})
		_ = response.SetWriteDeadline(time.Time{})
		comparison, err := comparer.Compare(r.Context())
		_ = response.SetReadDeadline(time.Now().Add(BodyTimeout))
		_ = response.SetWriteDeadline(time.Now().Add(BodyTimeout))
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		text, _ := json.Marshal(comparison) // marshaling names and numbers cannot fail
		WriteJSON(w, http.StatusOK, text)
	})
}
