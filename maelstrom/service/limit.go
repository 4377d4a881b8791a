package service

// LimitError is what Reply returns for a write that a [Sized] machine has refused because of its
// limit. The client gets code 12 with this text, and status reports that writes are refused.
type LimitError string

// Error implements error.
func (e LimitError) Error() string { return e.Unwrap().Error() }

// Unwrap returns the *Error for the client.
func (e LimitError) Unwrap() error { return NewError(MalformedRequest, string(e)) }
