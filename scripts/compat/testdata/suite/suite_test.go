// These files stand in for a release in the test of the behavior check itself.
package suite_test

import "testing"

func TestPanics(*testing.T) { panic("changed") }

func TestPasses(*testing.T) {}

func TestPassesNoLonger(t *testing.T) { t.Fail() }

func TestCases(t *testing.T) {
	t.Run("a", func(*testing.T) {})
	t.Run("a+b", (*testing.T).Fail)
}
