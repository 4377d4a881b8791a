package linkv

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

const (
	// revisitEvery is the mean number of reads and CAS operations per one on a key that has been
	// retired and read back.
	revisitEvery = 4
	// informedEvery is the mean number of CAS operations per one that expects the value which a
	// client has seen last. The others guess, and rarely match.
	informedEvery = 2
)

// underKills is the workload of a test with kills. It keeps a lost update visible in three ways:
//
//   - No value is written to a key twice. So neither an equal value nor an update of unknown
//     outcome can explain why a key has an older value.
//   - A kill retires the keys, and a retired key gets no write. It may get a CAS, which shows the
//     value that it replaces.
//   - Clients read the retired keys back, so that the next kill or repair cannot hide a loss.
type underKills struct {
	*Workload
	drawn   map[int]int // by key, the latest value that has been drawn: 1, 2, 3 and so on
	seen    map[int]int // by key, the value that a client has written or read last
	updated []*key      // the keys with an update since the last kill
	retired []*key      // those of the latest kill that had any
	// unread has the retired keys of which no node has served a read since their retirement.
	unread    []*key
	turn      int                        // rotates over unread
	readBacks map[history.Operation]*key // the reads of unread keys that are in flight
}

// ForKills implements workload.KillAware.
func (w *Workload) ForKills() workload.Workload {
	return &underKills{
		Workload: w, drawn: map[int]int{}, seen: map[int]int{},
		readBacks: map[history.Operation]*key{},
	}
}

// Next draws the functions in the same proportions as without kills.
func (w *underKills) Next(draws *rand.Rand) workload.Operation {
	switch {
	case draws.IntN(2) == 0:
		return w.read(draws)
	case draws.IntN(3) == 0:
		k := w.drawActive(draws)
		return &Write{Pair{k.number, fmt.Append(nil, w.newValue(k))}}
	default:
		return w.cas(draws)
	}
}

func (w *underKills) read(draws *rand.Rand) *Read {
	if len(w.unread) == 0 {
		return &Read{Pair{Key: w.drawAny(draws).number}}
	}
	k := w.nextUnread()
	read := &Read{Pair{Key: k.number}}
	w.readBacks[read] = k
	return read
}

func (w *underKills) cas(draws *rand.Rand) *CAS {
	k := w.drawAny(draws)
	from := w.seen[k.number]
	if draws.IntN(informedEvery) > 0 {
		from = max(w.drawn[k.number]-draws.IntN(values), 0)
	}
	return &CAS{Pair{k.number, fmt.Appendf(nil, "[%d,%d]", from, w.newValue(k))}}
}

// drawAny returns an active or a retired key, and counts an operation on it. A retired key keeps
// its limit, which bounds the cost of its check.
func (w *underKills) drawAny(draws *rand.Rand) *key {
	var k *key
	if len(w.unread) > 0 {
		k = w.nextUnread()
	} else if len(w.retired) > 0 && draws.IntN(revisitEvery) == 0 {
		k = w.retired[draws.IntN(len(w.retired))]
	}
	if k == nil || k.operations >= w.perKey {
		return w.drawActive(draws)
	}
	k.operations++
	return k
}

func (w *underKills) nextUnread() *key {
	w.turn++
	return w.unread[w.turn%len(w.unread)]
}

// newValue returns the value for an update of a key.
func (w *underKills) newValue(k *key) int {
	if !slices.Contains(w.updated, k) {
		w.updated = append(w.updated, k)
	}
	w.drawn[k.number]++
	return w.drawn[k.number]
}

// Retire implements workload.Retirer.
func (w *underKills) Retire() {
	clear(w.readBacks) // their replies may precede the kill
	if len(w.updated) == 0 {
		return
	}
	for _, k := range w.updated {
		if !slices.Contains(w.unread, k) {
			w.unread = append(w.unread, k)
		}
		if i := slices.Index(w.active, k); i >= 0 {
			w.replace(i)
		}
	}
	w.retired, w.updated = w.updated, nil
}

// Observe implements workload.Observer.
func (w *underKills) Observe(op *history.Op) {
	k := w.readBacks[op.Operation]
	delete(w.readBacks, op.Operation)
	if i := slices.Index(w.unread, k); i >= 0 && op.Served() {
		w.unread = slices.Delete(w.unread, i, i+1)
	}
	if op.Outcome != history.OK {
		return
	}
	pair := op.Entry().Value.(*Pair)
	text := pair.Value
	if cas, ok := op.Operation.(*CAS); ok {
		_, text = cas.values()
	}
	// A node may return any value, and the later CAS must not expect one that is yet to be drawn.
	if value, err := strconv.Atoi(string(text)); err == nil && value <= w.drawn[pair.Key] {
		w.seen[pair.Key] = value
	}
}
