package checker

import "time"

// Chart is a plot of values over the duration of a test.
type Chart struct {
	Title string
	Note  string // how to read it
	Axis  string // label of the y-axis
	Lines []Line
}

// Line is a named series of a Chart, usually of one node.
type Line struct {
	Name string
	// Apart draws the points without connecting them.
	Apart  bool
	Points []Point // in order of time
}

// Point is a value, or a range of values, at one time.
type Point struct {
	At        time.Duration
	Low, High float64
}

// Add adds a value.
func (l *Line) Add(at time.Duration, value float64) {
	l.Points = append(l.Points, Point{at, value, value})
}
