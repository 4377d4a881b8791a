package faultplan

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
)

var nodes = []string{"n0", "n1", "n2", "n3", "n4"}

// spellings maps what a user may write to the usual form.
var spellings = map[string]string{
	"3 6.5 KILL n0,n1, n2 # why":         "3s 6.5s kill n0 n1 n2",
	"\t500ms\t1m\tPartition\tn0|n1":      "0.5s 60s partition n0 | n1",
	"0 End One-Way n0->n1;n1 -> n2":      "0s end one-way n0 -> n1; n1 -> n2",
	"3 s 4 s loss 5 %":                   "3s 4s loss 5%",
	"3S 4S reorder 0.5%":                 "3s 4s reorder 0.5%",
	"1 2 Power-Cut all":                  "1s 2s power-cut all",
	"1 2 power-cut n0 n1 Keep=Torn":      "1s 2s power-cut n0 n1 keep=torn",
	"1 2 power-cut sync=7 n0 keep=names": "1s 2s power-cut n0 keep=names sync=7",
	"1 2 wipe follower":                  "1s 2s wipe follower",
	"1 end slow-disk leader n1 200":      "1s end slow-disk leader n1 200ms",
	"3s 4s duplicate":                    "3s 4s duplicate",
	"3s 4s slow n3, n4, 200":             "3s 4s slow n3 n4 200ms",
	"3s 4s slow Leader 1.5 s":            "3s 4s slow Leader 1.5s",
	"1 2 slow n0,n1|n2|others 40":        "1s 2s slow n0 n1 | n2 | others 40ms",
	"1 2 slow n0->n1;leader->n2":         "1s 2s slow n0 -> n1; leader -> n2",
	"1 2 slow all; n1|n2 1s":             "1s 2s slow all; n1 | n2 1s",
	"1 2 loss n1->n0 20 %":               "1s 2s loss n1 -> n0 20%",
	"1 2 loss follower|others":           "1s 2s loss follower | others",
	"1 2 loss n2 100%":                   "1s 2s loss n2 100%",
	"1 2 loss +1e1%":                     "1s 2s loss 10%",
	"3s 4s slow n3":                      "3s 4s slow n3",
	"3s\u00a03s pause all":               "3s 3s pause all",
	"1 2 partition follower|follower":    "1s 2s partition follower | follower",
}

// mistakes maps a wrong line to a part of its error.
var mistakes = map[string]string{
	"kill n2":                              `as in "3s 6s kill n2"`,
	"3s kill n2":                           `"kill" is not a time`,
	"-1s 2s loss":                          `"-1s" is not a time`,
	"1,5 2s loss":                          `"1,5" is not a time`,
	"1s 9999h loss":                        "is not a time",
	"1s +2s loss":                          `"+2s" is not a time`,
	"6s 3s loss":                           "ends at 3s, before its start at 6s",
	"1 2 partiton n0":                      "did you mean partition?",
	"1 2 leader-cut":                       `write "partition leader"`,
	"1 2 kill":                             `as in "kill n0 n1"`,
	"1 2 kill n0 | n1":                     `as in "kill n0 n1"`,
	"1 2 powercut all":                     "did you mean power-cut?",
	"1 2 power-cut":                        `"power-cut n0 keep=torn"`,
	"1 2 power-cut keep=torn":              `"power-cut n0 keep=torn"`,
	"1 2 power-cut n0 keep=name":           "did you mean names?",
	"1 2 power-cut n0 sync=0":              "such as sync=3",
	"1 2 power-cut n0 sync=1 sync=2":       "write it once",
	"1 2 power-cut n0 keep=torn keep=torn": "write it once",
	"1 2 wipe":                             `as in "wipe n0"`,
	"1 2 slow-disk n0":                     `needs nodes and a delay, as in "slow-disk n0 200ms"`,
	"1 2 slow-disk n0 2m":                  `"slow-disk n0 200ms"`,
	"1 2 slow-disk n0 | n1 5ms":            `"slow-disk n0 200ms"`,
	"1 2 kill n7":                          "use one of n0, n1, n2, n3, n4, leader",
	"1 2 kill leeder":                      "did you mean leader?",
	"1 2 partition n0 |":                   "partition needs nodes",
	"1 2 partition n0 -> n1":               "partition needs nodes",
	"1 2 one-way n0":                       "one-way needs nodes",
	"1 2 partition n0 n1 | n1":             "n1 is on both sides",
	"1 2 one-way leader -> Leader":         "leader is on both sides",
	"1 2 one-way n0 -> all":                `write "others"`,
	"1 2 partition n0 n1 n2 n3 n4":         "has no link",
	"1 2 kill n0 n1 n2 n3 follower":        "too few followers",
	"1 2 loss 5":                           `"loss 5%"`,
	"1 2 loss 0%":                          `"loss 5%"`,
	"1 2 loss 101%":                        `"loss 5%"`,
	"1 2 loss NaN%":                        `"loss 5%"`,
	"1 2 duplicate n0 5%":                  "affects all links",
	"1 2 slow n0 0.2":                      "not a delay from 1ms to 60s",
	"1 2 loss n0 20":                       `"20" is not a share`,
	"1 2 loss n0 | n1 20ms":                `"20ms" is not a share`,
	"1 2 loss 5% n0":                       "loss needs nodes",
	"1 2 loss n0 5%; n1 9%":                "loss needs nodes",
	"1 2 loss n0 -> 5%":                    "loss needs nodes",
	"1 2 loss n7 5%":                       `unknown node "n7"`,
	"1 2 loss n0 -> n0":                    "n0 is on both sides",
	"1 2 slow n0 | all":                    `write "others"`,
	"1 2 slow n0 | n1 5%":                  "not a delay",
	"1 2 slow n0 <-> n1":                   `"slow n0 n1 | n2 40ms"`,
	"1 2 slow n0 -> n1 -> n2":              "slow needs nodes",
	"1 2 slow n0 -> n1; n2":                "slow needs nodes",
	"1 2 slow n0 -> n1; n2 | n3":           "write a line for each",
	"1 2 slow n0|n1 9ms; n1|n2 5ms":        "one delay, after all its nodes",
	"1 2 slow 40ms":                        "one delay, after all its nodes",
	"1 2 slow n0 2m":                       "not a delay from 1ms to 60s",
	"1 2 partition others":                 "has no link",
	"1 2 one-way n0 n1 n2 n3 n4->others":   "has no link",
}

func parseLine(text string) (Line, error) {
	p, err := Parse("# a comment\n\n" + text)
	if err != nil {
		return Line{}, err
	}
	return p[0], p[0].CheckNodes(nodes)
}

func TestSpellings(t *testing.T) {
	for text, want := range spellings {
		l, err := parseLine(text)
		if got := strings.Join(strings.Fields(l.String()), " "); err != nil || got != want {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
}

func TestMistakes(t *testing.T) {
	for text, want := range mistakes {
		_, err := parseLine(text)
		if got := fmt.Sprint(err); !strings.HasPrefix(got, "line 3: ") ||
			!strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestResolve(t *testing.T) {
	for text, want := range map[string]string{
		"partition leader":                 "[[[n1] [n0 n2 n3 n4]]]",
		"partition leader follower":        "[[[n1 n4] [n0 n2 n3]]]",
		"partition leader | n1 n2":         "[[[n1] [n2]]]",
		"partition n0 | follower | others": "[[[n0] [n4] [n1 n2 n3]]]",
		"one-way others -> n0; n1 -> n2":   "[[[n1 n2 n3 n4] [n0]] [[n1] [n2]]]",
		"kill follower follower n0 n0":     "[[[n0 n3 n4]]]",
		"loss leader":                      "[[[n1]]]",
		"slow leader follower -> others":   "[[[n1 n4] [n0 n2 n3]]]",
		"kill all":                         "[[[n0 n1 n2 n3 n4]]]",
	} {
		l, err := parseLine("1 2 " + text)
		got := fmt.Sprint(l.Resolve(nodes, "n1", []string{"n4", "n3"}))
		if err != nil || got != want {
			t.Errorf("%q: got %s, %v", text, got, err)
		}
	}
	if l, _ := parseLine("1 2 kill leader"); l.HasRoles([]string{"leader", "backup"}) {
		t.Error("a node's name is taken for a role")
	}
}

func TestLast(t *testing.T) {
	for _, text := range []string{"1 9 loss\n2 3 loss", "9 end loss\n2 3 loss"} {
		if p, _ := Parse(text); p.Last() != 9*time.Second {
			t.Errorf("%q: %v", text, p.Last())
		}
	}
}

func TestReadFile(t *testing.T) {
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("a\r\nb")
	longest := strings.Repeat("\n", maxLines)
	for i, c := range []struct{ content, text, err string }{
		{"\ufeffa\r\nb\rc\n", "a\nb\nc\n", "<nil>"},
		{wide, "a\nb", "<nil>"},
		{longest, longest, "<nil>"},
		{longest + "#", "", "more than 100000 lines"},
		{strings.Repeat("#", maxMiB<<20+1), "", "larger than 16 MiB"},
		{"\x7fELF\x00", "", "not text"},
	} {
		path := filepath.Join(t.TempDir(), "plan")
		if err := os.WriteFile(path, []byte(c.content), 0o644); err != nil {
			t.Fatal(err)
		}
		text, err := ReadFile(path)
		if text != c.text || !strings.Contains(fmt.Sprint(err), c.err) {
			t.Errorf("case %d: %.20q, %v", i, text, err)
		}
	}
}

func TestLimitsOfALine(t *testing.T) {
	const long = maxLineMiB << 20
	for _, c := range []struct {
		start, unit string
		count       int
		want        string
	}{
		{"1 2 kill ", "x", long, "line 3: it is longer than 5 MiB"},
		{"", "0", long + 1, "line 3: it is longer than 5 MiB"},
		{"1 2 loss #", "x", long, "<nil>"},
		{"1 2 kill", " n0", maxNames, "<nil>"},
		{"1 2 kill", " n0", maxNames + 1, "line 3: it has more than 20000 names"},
		{"1 2 kill n0", ",n0", maxNames, "more than 20000 names"},
		{"1 2 partition n0", ";n0", maxNames, "more than 20000 names"},
		{"1 2 partition n0", "|n1", maxNames, "more than 20000 names"},
	} {
		_, err := parseLine(c.start + strings.Repeat(c.unit, c.count))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %.100v", c, err)
		}
	}
}

// No line that the bench writes is longer than this one.
func TestLineMayCutEachLinkOfTheLargestCluster(t *testing.T) {
	name := strings.Repeat("n", 255)
	l := Line{Fault: OneWay, Targets: slices.Repeat([]Target{{{name}, {name}}}, 100*99)}
	if _, err := Parse(l.String()); err != nil {
		t.Error(err)
	}
}

// A line that fits the cluster is written as it was read, and puts no node on two sides.
func FuzzParse(f *testing.F) {
	for _, lines := range []map[string]string{spellings, mistakes} {
		for text := range lines {
			f.Add(text)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, _ := Parse(text)
		for _, l := range p {
			if l.Number = 1; l.CheckNodes(nodes) != nil {
				continue
			}
			if again, err := Parse(l.String()); !reflect.DeepEqual(again, Plan{l}) {
				t.Fatalf("%q is read as %v, %v", l, again, err)
			}
			for _, cut := range l.Resolve(nodes, "n0", l.Unnamed(nodes[1:])) {
				if all := slices.Concat(cut...); len(all)+len(without(nodes, all)) != len(nodes) {
					t.Fatalf("%q has %v", l, cut)
				}
			}
		}
	})
}

func TestOnlyAKillOfAllStartsAtTheEnd(t *testing.T) {
	for text, isValid := range map[string]bool{
		"end end kill all": true, "END end Power-Cut all": true,
		"end end kill n0": false, "end end pause all": false, "end 3s kill all": false,
	} {
		p, err := Parse("# first\n" + text)
		if (err == nil) != isValid {
			t.Errorf("%s: %v", text, err)
		}
		if err == nil && (p[0].From != End || p[0].Number != 2 || p.Last() != 0) {
			t.Errorf("%s: %+v", text, p)
		}
	}
}
