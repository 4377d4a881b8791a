// Package options turns what the user has asked for into the description of a test.
//
// A [Request] has the user's [Flags], and the [Additions] of a series or of the Maelstrom mode.
// [Request.Resolve] validates it, reads its files, and returns a [spec.Test].
//
// To add a flag, add a field to Flags, check it in validate.go, and turn it into a field of
// spec.Test in resolve.go. Then name it in a group of the help, in usage.go of package workbench.
// The command that repeats a test includes it without a further change.
package options
