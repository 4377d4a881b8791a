// Package repeats logs a failure that lasts or recurs a few times only. Code that retries reports
// every failed attempt to a Log, and keeps no record of what it has logged.
package repeats

import (
	"context"
	"fmt"
	"hash/maphash"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
)

const (
	// maxLines is the number of different lines about one subject in one period.
	maxLines = 5
	// maxSubjects bounds the memory of a Log. Further subjects count as one.
	maxSubjects = 100
	// endsAfter is the time without a report after which a failure has ended.
	endsAfter = 10 * time.Minute
)

// periods follow each other for as long as a failure lasts, and the last one repeats.
var periods = [...]time.Duration{time.Minute, time.Hour, 24 * time.Hour}

// Log limits the lines about each subject, such as a peer. In each period it writes a line once,
// and at most maxLines different ones. The next line reports the number of the others as left_out.
// It is safe for concurrent use.
type Log struct {
	out *slog.Logger

	mu       sync.Mutex
	failures map[string]*failure // by subject
}

// failure is a series of reports about one subject.
type failure struct {
	reportedAt time.Time
	period     int       // the index of the next one in periods
	periodEnd  time.Time // of the current one
	logged     []uint64  // the fingerprints of its lines
	leftOut    int
}

// New returns a Log that writes to out.
func New(out *slog.Logger) *Log { return &Log{out: out, failures: map[string]*failure{}} }

// Info reports a failure at level info. The subject is not a part of the line.
func (l *Log) Info(subject, message string, args ...any) {
	l.Report(slog.LevelInfo, subject, message, args...)
}

// Warn is Info at level warn.
func (l *Log) Warn(subject, message string, args ...any) {
	l.Report(slog.LevelWarn, subject, message, args...)
}

// Report is Info at any level. Debug lines are all written, because the operator has asked for
// them.
func (l *Log) Report(level slog.Level, subject, message string, args ...any) {
	if level >= slog.LevelInfo {
		leftOut, isDue := l.record(subject, fingerprint(message, args))
		if !isDue {
			return
		}
		if leftOut > 0 {
			args = append(slices.Clip(args), "left_out", leftOut)
		}
	}
	l.out.Log(limited, level, message, args...)
}

// End records that a failure has ended, so that the next one is logged at once.
func (l *Log) End(subject string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.failures, subject)
}

// record reports whether a line is to be written, and how many have been left out before it.
func (l *Log) record(subject string, line uint64) (leftOut int, isDue bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	f := l.failureOf(subject, now)
	f.reportedAt = now
	if !now.Before(f.periodEnd) {
		f.periodEnd, f.logged = now.Add(periods[f.period]), nil
		f.period = min(f.period+1, len(periods)-1)
	}
	if len(f.logged) == maxLines || slices.Contains(f.logged, line) {
		f.leftOut++
		return 0, false
	}
	f.logged = append(f.logged, line)
	leftOut, f.leftOut = f.leftOut, 0
	return leftOut, true
}

// failureOf returns the current failure of a subject, which begins now if there is none.
func (l *Log) failureOf(subject string, now time.Time) *failure {
	hasEnded := func(_ string, f *failure) bool { return now.Sub(f.reportedAt) > endsAfter }
	if f := l.failures[subject]; f == nil || hasEnded(subject, f) {
		maps.DeleteFunc(l.failures, hasEnded)
		if len(l.failures) >= maxSubjects {
			subject = ""
		}
	}
	if l.failures[subject] == nil {
		l.failures[subject] = &failure{}
	}
	return l.failures[subject]
}

var seed = maphash.MakeSeed()

// fingerprint is the same for lines that differ only in ports, counts or times. So it omits the
// words that begin with a digit, except for IPv4 addresses.
func fingerprint(message string, args []any) uint64 {
	isSeparator := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '.' && r != '-' && r != '_'
	}
	var hash maphash.Hash
	hash.SetSeed(seed)
	for word := range strings.FieldsFuncSeq(message+" "+fmt.Sprintln(args...), isSeparator) {
		if !unicode.IsDigit(rune(word[0])) || strings.Count(word, ".") == 3 {
			hash.WriteString(word + " ")
		}
	}
	return hash.Sum64()
}

type limitedKey struct{}

var limited = context.WithValue(context.Background(), limitedKey{}, true)

// IsLimited reports whether a slog.Handler has got its context from a Log. Such a line may be the
// only one for a day, so the handler must not drop it for a rate limit of its own.
func IsLimited(ctx context.Context) bool { return ctx.Value(limitedKey{}) != nil }
