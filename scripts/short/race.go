//go:build race || short

package short

// Step is 20 in a short run: tests perform one in 20 iterations. The race detector or the build tag
// "short" selects it.
const Step = 20
