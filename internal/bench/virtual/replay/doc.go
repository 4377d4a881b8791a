// Package replay runs one schedule in virtual time, as package run does a test in real time. [Play]
// takes a stored schedule, and [PlayFinding] the finding of a search. The [Run] that they return
// tells its story. The caller then calls Assess if the schedule was stored, Judge, and Store.
package replay
