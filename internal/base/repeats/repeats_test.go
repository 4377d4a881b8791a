package repeats

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func inLog(t *testing.T, test func(l *Log, wantLines func(count int, text string))) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		handler := slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug})
		test(New(slog.New(handler)), func(count int, text string) {
			t.Helper()
			if got := strings.Count(out.String(), text); got != count {
				t.Errorf("%d lines with %q, want %d:\n%.2000s", got, text, count, &out)
			}
		})
	})
}

// The reminders come after a minute, an hour, and then each day.
func TestLastingFailure(t *testing.T) {
	inLog(t, func(l *Log, wantLines func(int, string)) {
		for i := range 3 * 24 * 60 * 2 {
			l.Warn("n2", "down", "reason", fmt.Errorf("read udp 10.0.0.1:%d: refused", 30000+i))
			l.Warn("n3", "noise", "reason", strings.Repeat("x", i%50))
			time.Sleep(30 * time.Second)
		}
		wantLines(5, "msg=down")
		wantLines(1, `refused" left_out=1`+"\n")
		wantLines(1, `refused" left_out=119`+"\n")
		wantLines(2+4*maxLines, "msg=noise") // the first minute has two reports
	})
}

func TestNewCauseIsLoggedAtOnce(t *testing.T) {
	for _, causes := range [][]string{
		{"n2", "n3"}, {"10.0.0.7:4000", "10.0.0.8:4000"}, {"maelraft-1", "maelraft-2"},
	} {
		inLog(t, func(l *Log, wantLines func(int, string)) {
			for i := range 6 {
				l.Info("", "down", "reason", causes[i%2], "after", time.Duration(i)*time.Second/4)
			}
			wantLines(2, "msg=down")
		})
	}
}

func TestNextFailureIsLoggedAtOnce(t *testing.T) {
	inLog(t, func(l *Log, wantLines func(int, string)) {
		for range 2 * maxLines {
			l.Info("n2", "again")
			l.Info("n3", "lasting")
			l.End("n2")
		}
		wantLines(2*maxLines, "msg=again")
		wantLines(1, "msg=lasting")
		for range 2 * maxLines {
			time.Sleep(endsAfter + 1)
			l.Info("n3", "seldom")
		}
		wantLines(2*maxLines, "msg=seldom")
	})
}

func TestSubjectsAreBounded(t *testing.T) {
	inLog(t, func(l *Log, wantLines func(int, string)) {
		for round := 1; round <= 2; round++ {
			for i := range 10 * maxSubjects {
				l.Info(fmt.Sprint(round, i), "refused", "from", fmt.Sprint("host", i))
			}
			wantLines(round*(maxSubjects+maxLines), "msg=refused")
			time.Sleep(endsAfter + 1)
		}
	})
}

func TestDebugLinesAreAllWritten(t *testing.T) {
	inLog(t, func(l *Log, wantLines func(int, string)) {
		for range 9 {
			l.Report(slog.LevelDebug, "", "detail")
		}
		wantLines(9, "msg=detail")
	})
}
