// Package exit turns the verdict or the error of a command into its exit code, and writes the
// document that ends a command with --json.
package exit

import (
	"encoding/json"
	"errors"
	"io"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/history"
)

// The exit codes, which are the same as Maelstrom's.
const (
	Valid        = 0
	Invalid      = 1
	Unknown      = 2
	BadArguments = 254
	Crashed      = 255
)

// Code returns the exit code for a verdict.
func Code(v checker.Verdict) int {
	switch v {
	case checker.Valid:
		return Valid
	case checker.Invalid:
		return Invalid
	default:
		return Unknown
	}
}

// Error returns what ends the process: an error, or the exit code of a verdict that is not
// valid and has already been printed.
func Error(v checker.Verdict, err error) error {
	if err == nil && v != checker.Valid {
		return &cli.ExitError{Code: Code(v)}
	}
	return WithCode(err)
}

// WithCode gives an error about an option or a file, and a node's refusal to start, the exit code
// for bad arguments.
func WithCode(err error) error {
	if file, ok := errors.AsType[*history.FileError](err); ok {
		return cli.BadArguments(file)
	}
	if option, ok := errors.AsType[*members.OptionError](err); ok {
		return cli.BadArguments(option)
	}
	if crash, ok := errors.AsType[*process.CrashError](err); ok && crash.IsRefusal {
		return cli.BadArguments(err)
	}
	return err
}

// Describe returns the exit code of a command that ends with an error or nil, and its message.
func Describe(end error) (code int, message string) {
	if end == nil {
		return Valid, ""
	}
	exit := &cli.ExitError{Code: Crashed, Err: end}
	errors.As(end, &exit)
	if exit.Err == nil {
		return exit.Code, ""
	}
	return exit.Code, exit.Err.Error()
}

// WriteJSON writes the document of --json.
func WriteJSON(w io.Writer, document any) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false)
	return encoder.Encode(document)
}
