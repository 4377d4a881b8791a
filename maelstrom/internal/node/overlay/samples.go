package overlay

import (
	"slices"
	"time"
)

const (
	// Samples are at least sampleInterval apart, so that the messages of one backlog count once.
	sampleInterval = 20 * time.Millisecond
	// Up to keptSamples are kept, each for keptTimeouts times the timeout of lin-kv. That outlasts a
	// streak of long delays, and still follows a network that has changed.
	keptSamples, keptTimeouts = 1024, 20
	// A sample of more than outlierFactor times the lower quartile is an outlier, which mostly shows
	// a fault. The bench's slow nemesis multiplies the latency by six.
	outlierFactor = 5
)

// samples holds the latest samples of the latency.
type samples struct {
	kept   []sample        // oldest first
	sorted []time.Duration // their delays, shortest first
}

type sample struct{ at, delay time.Duration }

// add records a sample, and reports whether it counts.
func (s *samples) add(now, delay time.Duration) bool {
	if n := len(s.kept); n > 0 && now-s.kept[n-1].at < sampleInterval {
		return false
	}
	s.dropBefore(now - keptTimeouts*LinKVTimeout.at(s.median()))
	if len(s.kept) == keptSamples {
		s.dropBefore(s.kept[1].at)
	}
	i, _ := slices.BinarySearch(s.sorted, delay)
	s.kept, s.sorted = append(s.kept, sample{now, delay}), slices.Insert(s.sorted, i, delay)
	return true
}

// dropBefore drops the samples that precede the given time.
func (s *samples) dropBefore(since time.Duration) {
	for len(s.kept) > 0 && s.kept[0].at < since {
		i, _ := slices.BinarySearch(s.sorted, s.kept[0].delay)
		s.kept, s.sorted = s.kept[1:], slices.Delete(s.sorted, i, i+1)
	}
}

func (s *samples) isEmpty() bool { return len(s.kept) == 0 }

// quantile returns the sample up to which the given part of all samples reaches, without the
// outliers, or zero if there is none. It rounds down, because a few samples may be long by chance.
func (s *samples) quantile(part float64) time.Duration {
	if s.isEmpty() {
		return 0
	}
	n, _ := slices.BinarySearch(s.sorted, outlierFactor*s.sorted[len(s.sorted)/4]+1)
	return s.sorted[max(int(part*float64(n))-1, 0)]
}

func (s *samples) median() time.Duration { return s.quantile(0.5) }

// latest returns the delays of up to n latest samples, shortest first, and the time of the oldest.
// There must be a sample.
func (s *samples) latest(n int) (sorted []time.Duration, since time.Duration) {
	kept := s.kept[max(len(s.kept)-n, 0):]
	sorted = make([]time.Duration, len(kept))
	for i := range kept {
		sorted[i] = kept[i].delay
	}
	slices.Sort(sorted)
	return sorted, kept[0].at
}
