package history

import "fmt"

// This file words the errors for a history that does not fit its workload. If the Reader has only
// guessed the workload, the history more likely belongs to a model that the bench does not have.

// guess is an inferred workload, with the operation that suggested it.
type guess struct {
	workload string
	clue     string // such as `the read of [0 nil] on line 5`; "" if no single operation did
}

// guessed reports whether the workload is the inferred one.
func (r *Reader) guessed() bool { return r.guess.clue != "" && r.guess.workload == r.Workload }

// checkFunctions rejects an unknown function before the values are interpreted. Transactions may
// have any function.
func (r *Reader) checkFunctions(empty func(f string) Operation) *FileError {
	if isTransactional(r.Workload) {
		return nil
	}
	known := map[string]bool{}
	for _, e := range r.ahead {
		if !e.isCall() || known[e.F] {
			continue
		}
		if known[e.F] = empty(e.F) != nil; !known[e.F] {
			return &FileError{Line: e.line, Err: r.unknownFunction(e.F)}
		}
	}
	return nil
}

func (r *Reader) unknownFunction(f string) error {
	if r.guessed() {
		return fmt.Errorf("%s: none has both the function %.40q and %s", noModel, f, r.guess.clue)
	}
	return fmt.Errorf("f is %q, which is not a function of the workload %s", f, r.Workload)
}

// noModel starts the error for a history of a mutex, a bank, a queue or the like.
const noModel = "check has no model for this history"

// wrongValue adds to the error of a value why the workload was assumed.
func (r *Reader) wrongValue(err error) error {
	if r.guessed() {
		return fmt.Errorf("invalid value: %w (%s suggests %s; if that is wrong, %s)",
			err, r.guess.clue, r.Workload, noModel)
	}
	return fmt.Errorf("invalid value: %w", err)
}
