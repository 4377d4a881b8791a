package history

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"maelraft/internal/testkit/testbuild"
)

func TestNestingLimits(t *testing.T) {
	t.Parallel()
	nest := func(open, inner, end string, depth int) string {
		return strings.Repeat(open, depth) + inner + strings.Repeat(end, depth)
	}
	edn := func(value string) string { return "{:process :nemesis :value " + value + "}" }
	for _, c := range []struct {
		name  string
		limit int
		text  func(depth int) string
	}{
		{"edn", MaxEDNNesting, func(n int) string { return edn(nest("[", "1", "]", n-1)) }},
		{"map keys", MaxEDNKeyNesting, func(n int) string {
			return edn(nest("{", ":k", " 1}", n+1))
		}},
		{"vector keys", MaxEDNKeyNesting, func(n int) string {
			return edn(nest("{[", ":k", "] 1}", n))
		}},
		{"json", MaxJSONNesting, func(n int) string {
			return `{"process":"nemesis","value":` + nest("[", "1", "]", n-1) + "}\n"
		}},
	} {
		if _, err := readText(c.text(c.limit)); err != nil {
			t.Errorf("%s, at the limit: %v", c.name, err)
		}
		if _, err := readText(c.text(c.limit + 1)); err == nil {
			t.Errorf("%s: the limit is not enforced", c.name)
		}
	}
}

func TestSizeLimitCountsDecompressedBytes(t *testing.T) {
	t.Parallel()
	const limit = 10_000
	for _, line := range []string{ednInvoke, oldInvoke} {
		text := strings.Repeat(line, 1000)
		for _, file := range []string{text, zip(text)} {
			n, err := notationOf(strings.NewReader(file), limit)
			for err == nil {
				_, _, err = n.next()
			}
			if !errors.Is(err, errTooLarge) {
				t.Errorf("%.20q: %v", file, err)
			}
		}
	}
}

// The test is not parallel, because it counts the allocations of the whole process.
func TestMemoryIsLinear(t *testing.T) {
	if testbuild.Has("-race") {
		t.Skip("the test bounds allocations, and the race detector drops the buffers of sync.Pool")
	}
	const bytesPerByte = 200
	for name, item := range map[string]string{
		"keys":    `{{"\"\\" {:a "<"}} 1}`,
		"nesting": strings.Repeat("{1 ", MaxEDNNesting-2) + "1" + strings.Repeat("}", MaxEDNNesting-2),
		"escapes": "\"\x01\x01\x01\"",
	} {
		items := strings.Repeat(item, 50_000/len(item))
		text := fmt.Sprintf("{:process :nemesis :value [%s]}", items)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := readText(text)
		runtime.ReadMemStats(&after)
		used := after.TotalAlloc - before.TotalAlloc
		if err != nil || used > bytesPerByte*uint64(len(text)) {
			t.Errorf("%s: %d bytes for %d of input, %v", name, used, len(text), err)
		}
	}
}
