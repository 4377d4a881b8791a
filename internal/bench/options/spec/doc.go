// Package spec describes one test, with everything decided that can be decided before it starts.
// Package options makes a [Test], and nothing changes it afterwards. The packages that run, judge
// and store a test see only this description.
package spec
