package workbench

import (
	"slices"
	"sync"

	"maelraft/maelstrom/workbench/internal/wording"
	"maelraft/maelstrom/workbench/report"
)

// storeErrors collects what could not be written to the store. Such an error does not change the
// verdict, but the user must learn of it. It is safe for concurrent use.
type storeErrors struct {
	mu    sync.Mutex
	texts []string
	shown int // how many of them warn has printed
}

// add records the error of writing a file, if there is one.
func (s *storeErrors) add(file string, err error) {
	if err == nil {
		return
	}
	text := wording.StoreError(file, err)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.texts, text) {
		s.texts = append(s.texts, text)
	}
}

func (s *storeErrors) list() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.texts)
}

// warn prints the errors that it has not printed before.
func (s *storeErrors) warn(out *report.Printer) {
	s.mu.Lock()
	texts := s.texts[s.shown:]
	s.shown = len(s.texts)
	s.mu.Unlock() // printing writes jepsen.log, which may add an error
	for _, text := range texts {
		out.Alert("WARN " + text)
	}
}
