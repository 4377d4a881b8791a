package machinecheck

import (
	"bytes"
	"io"
	"slices"
	"testing/iotest"
	"testing/synctest"
	"time"

	"maelraft/raft/driver"
)

// These limit the number of copies, so that a long list of requests stays quick.
const (
	repeatedRequests = 512 // executed by all plain copies of a pass together
	restoredRequests = 128 // executed by all copies of a group that restore once
	minCopies        = 3
	maxCopies        = 64
)

// variant is the respect in which a copy is treated differently from the first one.
type variant[C, R any] struct {
	cause          string // of a difference
	isPlain        bool   // there is no variation
	skipsReads     bool
	skipsSnapshots bool // except for the last
	comparesReads  bool
	before         func()               // runs before New
	then           func(*replica[C, R]) // runs at each position
}

// variants returns groups of variants. Each group is run only if those before it have found
// nothing, which makes their causes unlikely.
func (p *pass[C, R]) variants() [][]variant[C, R] {
	groups := [][]variant[C, R]{
		slices.Repeat([]variant[C, R]{p.plain()}, p.copies(repeatedRequests)),
		{{cause: causeSnapshotWrites, skipsSnapshots: true}},
		{{cause: causeCommandAliased, then: (*replica[C, R]).decodeAnother}},
		{{cause: causeQuery, skipsReads: true}},
	}
	groups = append(groups, p.restoring(restoreBytes[C, R], "Restore", causeForgets)...)
	groups = append(groups, p.atOnePosition(causeKeepsBytes, (*replica[C, R]).restoreAndClear))

	machine := p.New()
	if _, ok := driver.Optional[driver.Capturer](machine); ok {
		groups = append(groups, p.capturing("Capture", captureBytes[C, R]))
	}
	if _, ok := driver.Optional[driver.Streamer](machine); ok {
		groups = append(groups, p.capturing("CaptureStream", captureStream[C, R]))
		groups = append(groups, p.restoring(restoreStream[C, R], "RestoreStream", causeStream)...)
	}
	if p.ownsClock {
		groups = append(groups, p.atOtherTimes()) // last, because the clock cannot go back
	}
	return groups
}

// plain returns a copy that is treated like the first one.
func (p *pass[C, R]) plain() variant[C, R] {
	if !p.ownsClock {
		return variant[C, R]{cause: causeRandomOrClock, isPlain: true}
	}
	return variant[C, R]{cause: causeRandom, isPlain: true}
}

func (p *pass[C, R]) copies(requests int) int {
	return min(max(requests/len(p.order), minCopies), maxCopies)
}

// decodeAnother decodes a command without executing it, as a node does with one that it proposes.
func (r *replica[C, R]) decodeAnother() {
	r.decode(r.order[r.position%len(r.order)])
	r.compareSnapshot()
}

// atOtherTimes returns copies that start years later, and pause between requests. The virtual clock
// starts in the year 2000, so the copies are on both sides of any date in a request.
// Each copy's times are fixed here, so that it can be repeated on a new clock.
func (p *pass[C, R]) atOtherTimes() (variants []variant[C, R]) {
	const year = 365 * 24 * time.Hour
	now := time.Now()
	advance := func(least time.Duration) time.Time {
		now = now.Add(least + time.Duration(p.random.Int64N(int64(least))))
		return now
	}
	sleepUntil := func(t time.Time) {
		time.Sleep(time.Until(t))
		synctest.Wait() // for the machine's timers
	}
	longest := year / time.Duration(len(p.order)+1)
	for _, pause := range []time.Duration{time.Millisecond, time.Second, time.Hour, longest} {
		start := advance(25 * year)
		times := make([]time.Time, len(p.order)+1) // by position
		for i := range times {
			times[i] = advance(min(pause, longest))
		}
		variants = append(variants, variant[C, R]{
			cause:  causeClock,
			before: func() { sleepUntil(start) },
			then:   func(r *replica[C, R]) { sleepUntil(times[r.position]) },
		})
	}
	return variants
}

// restoreFunc is one of the two ways to restore a machine.
type restoreFunc[C, R any] func(r *replica[C, R], snapshot []byte) error

func restoreBytes[C, R any](r *replica[C, R], snapshot []byte) error {
	return r.state.Restore(snapshot)
}

func restoreStream[C, R any](r *replica[C, R], snapshot []byte) error {
	return r.machine.(driver.Streamer).RestoreStream(iotest.HalfReader(bytes.NewReader(snapshot)))
}

// restore gives the machine the first copy's snapshot at the current position, and returns it.
func (r *replica[C, R]) restore(restore restoreFunc[C, R], method string) []byte {
	snapshot := []byte(r.want[r.position].snapshot)
	r.calling = method
	if err := restore(r, snapshot); err != nil {
		panic(r.finding(method+" rejects the snapshot", "", clip(err.Error())))
	}
	r.compareSnapshot()
	return snapshot
}

func (r *replica[C, R]) restoreAndClear() {
	clear(r.restore(restoreBytes, "Restore"))
	r.compareSnapshot()
}

// restoring returns two groups of copies: those that restore into a new machine, as after a
// restart, and those that restore into one with another state, as when a node has fallen behind.
func (p *pass[C, R]) restoring(
	restore restoreFunc[C, R], method, cause string,
) [][]variant[C, R] {
	restart := func(r *replica[C, R]) {
		r.renew()
		r.restore(restore, method)
	}
	overwrite := func(r *replica[C, R], executed []Request) {
		for _, request := range executed {
			r.execute(request)
		}
		r.restore(restore, method)
	}
	oneAhead := func(r *replica[C, R]) {
		overwrite(r, r.order[r.position:min(r.position+1, len(r.order))])
	}
	farAhead := func(r *replica[C, R]) { overwrite(r, r.order[r.position:]) }
	behind := func(r *replica[C, R]) {
		r.renew()
		overwrite(r, r.order[:r.position/2])
	}
	merges := method + causeMerges
	return [][]variant[C, R]{
		append(p.atOnePosition(cause, restart), p.restored(cause, restart)),
		slices.Concat(p.atOnePosition(merges, farAhead), p.atOnePosition(merges, behind),
			[]variant[C, R]{p.restored(merges, oneAhead)}),
	}
}

// restored returns a copy that calls restore at each position.
func (p *pass[C, R]) restored(cause string, restore func(*replica[C, R])) variant[C, R] {
	return variant[C, R]{cause: cause, then: restore, comparesReads: p.ownsClock}
}

// atOnePosition returns copies that call then at one position each. One does so at the start.
func (p *pass[C, R]) atOnePosition(
	cause string, then func(*replica[C, R]),
) (variants []variant[C, R]) {
	positions := []int{0}
	for _, i := range p.random.Perm(len(p.order))[:min(len(p.order), p.copies(restoredRequests))] {
		positions = append(positions, i+1)
	}
	for _, position := range positions {
		variants = append(variants, p.restored(cause, func(r *replica[C, R]) {
			if r.position == position {
				then(r)
			}
		}))
	}
	return variants
}

// captureFunc captures a machine's state in one of the two ways. Its result serializes that state.
type captureFunc[C, R any] func(r *replica[C, R]) func(io.Writer) error

func captureBytes[C, R any](r *replica[C, R]) func(io.Writer) error {
	const prefix = "sessions:" // a node passes its own part of the snapshot
	appendTo := r.machine.(driver.Capturer).Capture()
	return func(w io.Writer) error {
		all := appendTo([]byte(prefix))
		state, ok := bytes.CutPrefix(all, []byte(prefix))
		if !ok {
			panic(r.finding("Capture's function does not append to its argument", ""))
		}
		_, err := w.Write(state)
		return err
	}
}

func captureStream[C, R any](r *replica[C, R]) func(io.Writer) error {
	return r.machine.(driver.Streamer).CaptureStream()
}

// capturing returns copies that capture their state. The first serializes each capture at once, and
// the others after the next or the last request. As in a node, no other capture or snapshot begins
// meanwhile.
func (p *pass[C, R]) capturing(method string, capture captureFunc[C, R]) []variant[C, R] {
	begin := func(r *replica[C, R], cause string) (finish func()) {
		r.calling = method
		write, want := capture(r), r.want[r.position].snapshot
		return func() {
			var got bytes.Buffer
			r.calling = method
			if err := write(&got); err != nil {
				panic(r.finding(method+" fails", "", clip(err.Error())))
			}
			r.requireEqual(method+" disagrees with Snapshot", cause,
				side{"Snapshot", want}, side{method, got.String()})
		}
	}
	cause := method + " changes the state."
	atOnce := func(r *replica[C, R]) { begin(r, causeCaptureEncoding)() }
	untilSnapshot := func(r *replica[C, R]) {
		if r.position < len(r.order) {
			r.finishCapture = begin(r, causeCaptureAliased)
		}
	}
	variants := []variant[C, R]{{cause: cause, then: atOnce}, {cause: cause, then: untilSnapshot}}
	for _, once := range p.atOnePosition(cause, untilSnapshot) {
		once.skipsSnapshots, once.comparesReads = true, false
		variants = append(variants, once)
	}
	return variants
}
