package rig

import "testing"

// Test is a test with a rig.
type Test struct {
	*testing.T
	Rig *Rig
}

// NewTest gives a test a rig in a temporary directory, which is closed when the test ends.
func NewTest(t *testing.T) Test {
	r := New(t.TempDir())
	t.Cleanup(r.Close)
	return Test{t, r}
}

// Must ends the test if there is an error, and shows the ends of the logs.
func (t Test) Must(err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v\n%s", err, t.Rig.Logs())
	}
}
