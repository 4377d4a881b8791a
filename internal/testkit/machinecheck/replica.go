package machinecheck

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"maelraft/internal/base/capture"
)

// retries is how often a call is repeated to see whether its result varies. The order of a Go map
// with two keys changes in one of eight iterations.
const retries = 200

// observation is what a copy shows at a position.
type observation struct {
	digest, result string // of the last request
	snapshot       string
}

// replica is one copy of the machine on its way through a pass. Its methods panic with a *finding,
// which run recovers.
type replica[C, R any] struct {
	*pass[C, R]
	variant[C, R]
	machine       Machine[C, R]
	state         capture.Snapshotter // of the machine
	position      int
	calling       string        // the subject's function that was called last
	seen          []observation // by position
	finishCapture func()        // of the one that is alive, or nil
	deferred      []func()      // checks to run after the last request
}

// run executes all requests, and compares the copy with the first one, if there is one yet.
func (r *replica[C, R]) run() (f *finding) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case *finding:
			f = p
		default:
			f = r.finding(r.calling+" panics", r.cause, clip(fmt.Sprint(p)), panicSite())
			if err, ok := p.(error); ok && errors.Is(err, capture.ErrLoss) {
				f = r.finding("a snapshot fails", "", wrapped(err)...)
			}
		}
	}()
	if r.before != nil {
		r.before()
	}
	r.renew()
	r.observe(observation{})
	for _, request := range r.order {
		r.position++
		r.observe(r.execute(request))
	}
	for _, check := range r.deferred {
		check()
	}
	return nil
}

func (r *replica[C, R]) renew() {
	r.calling = "New"
	r.machine = r.New()
	var err error
	if r.state, err = capture.SnapshotterOf(r.machine); err != nil {
		panic(r.finding("a node would refuse the machine", "", wrapped(err)...))
	}
}

// decode returns a command that shares no memory with those of other copies, and its entry.
func (r *replica[C, R]) decode(request Request) (command C, entry []byte) {
	r.calling, entry = "Codec.Decode", bytes.Clone(request.Entry)
	command, err := r.Decode(entry)
	if err != nil {
		panic(r.finding("Codec.Decode fails", r.cause, clip(err.Error())))
	}
	return command, entry
}

// execute returns the digest and the result of a request.
func (r *replica[C, R]) execute(request Request) (o observation) {
	if request.IsRead && r.skipsReads {
		return o
	}
	command, entry := r.decode(request)
	if request.IsRead {
		r.calling = "Query"
		return observation{result: resultText(r.machine.Query(command))}
	}
	if r.Digest != nil {
		r.calling = "Digest"
		o.digest = fmt.Sprint(r.Digest(command))
	}
	r.calling = "Apply"
	o.result = resultText(r.machine.Apply(command))
	r.later(func() {
		r.requireEqual("Apply changes the log", causeEntry,
			side{"entry before", string(request.Entry)}, side{"entry after", string(entry)})
	})
	return o
}

// resultText returns a result as a node stores it.
func resultText(result any) string {
	text, err := json.Marshal(result)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

func (r *replica[C, R]) snapshot() []byte {
	if finish := r.finishCapture; finish != nil {
		r.finishCapture = nil
		finish()
	}
	r.calling = "Snapshot"
	return r.state.Snapshot()
}

// observe completes and checks the observation at the current position.
func (r *replica[C, R]) observe(o observation) {
	if r.want == nil {
		r.recordSnapshot(o)
		return
	}
	r.compareResult(o)
	if !r.skipsSnapshots || r.position == len(r.order) {
		r.compareSnapshot()
	}
	if r.then != nil {
		r.then(r)
	}
}

func (r *replica[C, R]) recordSnapshot(o observation) {
	o.snapshot = string(r.snapshot())
	r.seen = append(r.seen, o)
	if o.snapshot == "" {
		r.later(func() {
			r.renew()
			r.calling = "Restore"
			if r.state.Restore([]byte{}) != nil {
				panic(r.finding("Snapshot returns no bytes", causeEmpty))
			}
		})
	}
	if r.position == 0 {
		r.later(func() {
			r.renew()
			r.requireSnapshot(o.snapshot, causeNew)
		})
	}
}

func (r *replica[C, R]) compareResult(got observation) {
	if r.position == 0 {
		return
	}
	want, request := r.want[r.position], r.order[r.position-1]
	if request.IsRead && r.skipsReads {
		return
	}
	if got.digest != want.digest {
		panic(r.difference("digests", causeDigest, want.digest, got.digest))
	}
	if got.result == want.result {
		return
	}
	// Query need not be deterministic, so a read counts only if nothing else explains it.
	read := func() string { return r.execute(request).result }
	if request.IsRead && (!r.comparesReads || varies(read)) {
		return
	}
	panic(r.difference("results", r.cause, want.result, got.result))
}

func (r *replica[C, R]) compareSnapshot() {
	r.requireSnapshot(r.want[r.position].snapshot, r.cause)
}

func (r *replica[C, R]) requireSnapshot(want, cause string) {
	snapshot := func() string { return string(r.snapshot()) }
	got := snapshot()
	if got == want {
		return
	}
	if varies(snapshot) || snapshot() != got {
		cause = causeSnapshotVaries
	}
	panic(r.difference("snapshots", cause, want, got))
}

func varies(call func() string) bool {
	first := call()
	for range retries {
		if call() != first {
			return true
		}
	}
	return false
}

// later runs a check after the last request. A finding names the current position.
func (r *replica[C, R]) later(check func()) {
	position := r.position
	r.deferred = append(r.deferred, func() {
		r.position = position
		check()
	})
}

func (r *replica[C, R]) requireEqual(what, cause string, a, b side) {
	if a.text != b.text {
		panic(r.finding(what, cause, excerpts(a, b)...))
	}
}

func (r *replica[C, R]) difference(of, cause, want, got string) *finding {
	return r.finding("the "+of+" of two copies differ", cause,
		excerpts(side{"first copy", want}, side{"other copy", got})...)
}

func (r *replica[C, R]) finding(what, cause string, evidence ...string) *finding {
	return &finding{
		what: what, cause: cause, evidence: evidence,
		position: r.position, order: r.order, isShuffled: r.isShuffled,
		isInRead: r.calling == "Query",
	}
}
