// Package testseed gives random tests a fixed seed, so that they do not fail by chance. The
// environment variable MAELRAFT_TEST_SEED selects another one, as `make long` does.
package testseed

import (
	"flag"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

const variable = "MAELRAFT_TEST_SEED"

// Get returns the seed, which is 1 by default. It is never 0, for which rapid, the node and the
// bench would draw their own. With a seed from the environment, Get logs how to repeat the test.
func Get(t testing.TB) uint64 {
	t.Helper()
	text := os.Getenv(variable) // read during the test, so that Go's test cache depends on it
	if text == "" {
		return 1
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil || seed == 0 {
		t.Fatalf("%s must be a positive integer, got %q", variable, text)
	}
	t.Logf("repeat: %s=%d %s", variable, seed, command(t))
	return seed
}

// Text returns the result of [Get] as the value of a flag.
func Text(t testing.TB) string {
	t.Helper()
	return strconv.FormatUint(Get(t), 10)
}

// command returns the command that runs the top-level test of t.
func command(t testing.TB) string {
	words := []string{"go", "test"}
	if info, ok := debug.ReadBuildInfo(); ok {
		words = append(words, strings.TrimSuffix(info.Path, ".test"))
	}
	if testing.Short() {
		words = append(words, "-short")
	}
	test, _, _ := strings.Cut(t.Name(), "/")
	return strings.Join(append(words, "-run", "'^"+test+"$'"), " ")
}

var seedRapid sync.Once

// Check is [rapid.Check] with the seed of [Get], unless the flag -rapid.seed gives one.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	seed := Text(t)
	seedRapid.Do(func() {
		if value := flag.Lookup("rapid.seed").Value; value.String() == "0" {
			_ = value.Set(seed) // Get has parsed it
		}
	})
	rapid.Check(t, property)
}
