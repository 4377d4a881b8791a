package options

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"maelraft/internal/bench/faults"
)

func plain() Request { return Request{Flags: Default()} }

// writeFile returns the path of a new executable file.
func writeFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestResolveDrawsASeedAndLeavesTheRequestAlone(t *testing.T) {
	t.Parallel()
	more := Flags{Bin: writeFile(t, "#!/bin/sh\n"), NemesisPlan: writeFile(t, "1 2 kill n0")}
	o := plain().With(more)
	one, err := o.Resolve()
	two, _ := o.Resolve()
	if err != nil || one.Seed == 0 || one.Seed == two.Seed || !one.Faults.Has(faults.Kill) {
		t.Errorf("seeds %d and %d, with %v: %v", one.Seed, two.Seed, one.Faults.Names(), err)
	}
	if !reflect.DeepEqual(o, plain().With(more)) {
		t.Errorf("the request has become %+v", o)
	}
}
