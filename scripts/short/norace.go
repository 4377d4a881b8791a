//go:build !race && !short

package short

// Step is 1 in a full run: tests perform all their iterations. See race.go.
const Step = 1
