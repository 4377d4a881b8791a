package page

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/stderr"
)

// floodedLog stores a log whose line "mark N" arrives at N ms, with filler after each. The node
// restarts after every line.
func floodedLog(t *testing.T, dir, filler string) {
	var text, times bytes.Buffer
	for i := range 300 {
		log := stderr.Log{To: &text, Times: &times, Limit: 1 << 30, Size: int64(text.Len())}
		fmt.Fprintf(&log, "mark %d\n", i)
		fmt.Fprint(&log, filler)
		time.Sleep(ms)
	}
	if n := len(stderr.ReadArrivals(bytes.NewReader(times.Bytes()))); n != 300 {
		t.Errorf("%d arrivals in 300 ms", n)
	}
	for path, content := range map[string][]byte{
		"node-logs/n0.log": text.Bytes(), "log-times/n0.txt": times.Bytes(),
	} {
		path = filepath.Join(dir, path)
		os.Mkdir(filepath.Dir(path), 0o755)
		if err := os.WriteFile(path, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// The page has the lines at the foci with their times, and a note for each gap, within its limit.
func TestStderrAroundFindings(t *testing.T) {
	t.Parallel()
	for filler, gaps := range map[string]int{
		"": 0, strings.Repeat("y\n", 500): 3, strings.Repeat("<\x00", 5000) + "\n": 3,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := validStory(3, &journal{})
			s.Result.Store = t.TempDir()
			s.Result.Begun = time.Now()
			floodedLog(t, s.Result.Store, filler)
			player := playerData{Marks: []event{{At: 200}, {At: 100, Kind: eventAnomaly}}}
			lines := newStderr(s, stderrFoci(player)).Logs[0].Lines
			for _, at := range []float64{100, 101, 200, 201} {
				if !slices.Contains(lines, stderrLine{At: at, Text: fmt.Sprint("mark ", at)}) {
					t.Errorf("filler %.4q: the line at %v ms is missing", filler, at)
				}
			}
			encoded, _ := json.Marshal(lines)
			notes := bytes.Count(encoded, []byte(`"omitted"`))
			if notes != gaps || len(encoded) > maxStderrBytes/3 {
				t.Errorf("filler %.4q: %d notes, %d bytes", filler, notes, len(encoded))
			}
		})
	}
}
