// Package replay runs one schedule in virtual time, as package run does a test in real time. [Play]
// takes a stored schedule, and [PlayFinding] the finding of a search. The [Run] that they return
// tells its story, is judged, and is stored.
package replay
