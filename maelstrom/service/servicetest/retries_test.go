package servicetest

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/service"
)

// stamped returns a sound service, unless stamp makes it otherwise. Its Decode puts a stamp into
// each command, which Apply copies into the result, and which Digest leaves out.
func stamped(stamp func(command) (int64, error)) testService {
	s := withApply(func(_ *pool, c command, r *result) { r.N = c.Now })
	s.Decode = func(r service.Request) (c command, err error) {
		_ = json.Unmarshal(r.Body, &c)
		c.Now, err = stamp(c)
		return c, err
	}
	s.Digest = func(c command) uint64 { return uint64(len(c.Key)) }
	return s
}

func counting() testService {
	var token int64
	return stamped(func(command) (int64, error) { token++; return token, nil })
}

// limited returns a service whose Decode accepts only some values of the request's field "now".
func limited(accepts func(limit int64) bool) testService {
	return stamped(func(c command) (int64, error) {
		if c.Type == "put" && !accepts(c.Now) {
			return 0, errors.New("refused")
		}
		return 0, nil
	})
}

// stderrOf returns what f writes to stderr.
func stderrOf(t *testing.T, f func()) string {
	file, err := os.CreateTemp(t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	defer func(old *os.File) { os.Stderr = old }(os.Stderr)
	os.Stderr = file
	f()
	text, _ := os.ReadFile(file.Name())
	return string(text)
}

func TestRetriesOnlyWarn(t *testing.T) {
	limit := time.Now().Add(time.Hour).UnixMilli()
	put := fmt.Sprintf(`{"type":"put","key":"a","data":"QUFB","now":%d}`, limit)

	noDigest := counting()
	noDigest.Digest = nil
	fromCommand, replyPanics, namesNode := counting(), counting(), with(hooks{})
	fromCommand.Reply = func(c command, _ result) (any, error) { return result{N: c.Now}, nil }
	replyPanics.Reply = func(command, result) (any, error) { panic("always") }
	namesNode.Decode = func(r service.Request) (command, error) {
		return command{Type: "put", Key: r.Node}, nil
	}
	calls, tokens, last := 0, []int64{1, 2}, time.Now()

	for name, c := range map[string]struct {
		service testService
		want    string // empty if there must be no warning
	}{
		"sound":                  {counting(), ""},
		"a stamp without Digest": {noDigest, adviceDigest},
		"names its node":         {namesNode, adviceDigest},
		"reply from the command": {fromCommand, adviceReply},
		"reply panics":           {replyPanics, ""},
		"accepts only once": {
			limited(func(int64) bool { calls++; return calls == 1 }), "refused\n" + adviceDecode,
		},
		"expires": {
			limited(func(ms int64) bool { return time.Now().UnixMilli() < ms }),
			"refused\n" + adviceDecode,
		},
		"checks a signature": {limited(func(ms int64) bool { return ms == limit }), ""},
		"checks a range":     {limited(func(n int64) bool { return n > limit-1e6 }), ""},
		"must be recent": {
			limited(func(ms int64) bool { return time.Since(time.UnixMilli(ms)) < time.Hour }),
			"refused\n" + adviceDecode,
		},
		"runs out of tokens": {stamped(func(command) (token int64, err error) {
			token, tokens = tokens[0], tokens[1:]
			return token, nil
		}), ""},
		"clock must not jump": {stamped(func(command) (int64, error) {
			if time.Since(last).Abs() > time.Hour {
				t.Error("Decode sees another clock")
			}
			return 0, nil
		}), ""},
	} {
		t.Run(name, func(t *testing.T) {
			got := stderrOf(t, func() { Check(t, c.service, put, requests[3]) })
			if !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("want %q, got %q", c.want, got)
			}
			t.Log(got)
		})
	}
}

func TestRetriesOfABlockedService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan string)
		defer close(release)
		if _, err := contained(retriesTimeout, func() string { return <-release }); err == nil {
			t.Error("no error")
		}
	})
}

func TestMovedTo(t *testing.T) {
	since := time.Unix(1_700_000_000, 5) // 2023-11-14T22:13:20Z
	for text, want := range map[string]string{
		`[9999999999,1800000000,1800000000]`: `[1700000003,1700000001,1700000001]`,
		`[1800000000123,1800000000.5]`:       `[1700000001123,1700000001.5]`,
		`"1800000000123456"`:                 `"1700000001123456"`,
		`1800000000123456789`:                `1700000001123456789`,
		`"2040-01-01T00:00:00.5+01:00"`:      `"2023-11-14T23:13:21+01:00"`,

		// These are old, or no times.
		`[1600000000,18000000000,9999999999999999999,"a1800000000","2020-01-01T00:00:00Z"]`: "",
	} {
		if want == "" {
			want = text
		}
		if got := movedTo(text, since, since); got != want {
			t.Errorf("%s becomes %s, want %s", text, got, want)
		}
	}
}

// A request stays valid JSON.
func FuzzMovedTo(f *testing.F) {
	f.Add(`{"until":1800000000123,"at":"2040-01-01T00:00:00Z"}`)
	f.Fuzz(func(t *testing.T, text string) {
		got := movedTo(text, time.Unix(1_700_000_000, 0), time.Unix(1_800_000_000, 0))
		if json.Valid([]byte(text)) && !json.Valid([]byte(got)) {
			t.Errorf("%s becomes %s", text, got)
		}
	})
}
