// Package options turns what the user has asked for into the description of a test.
//
// A [Request] has the user's [Flags], and the [Additions] of a series or of the Maelstrom mode.
// [Request.Resolve] validates it, reads its files, and returns a [spec.Test].
//
// docs/develop/architecture.md says how to add a flag.
package options
