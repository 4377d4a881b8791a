package session

// The limits of release 1.
//
// Deprecated: [Limits] now bounds the answers of all clients together. Use [DefaultAnswers].
const (
	DefaultClients          = 4096
	DefaultAnswersPerClient = 64
)

// Settle returns what Apply would return, if the command is known to have been executed already.
//
// Deprecated: Use [Machine.Known].
func (m *Machine[C, R]) Settle(c Command[C]) (result Result[R], settled bool) { return m.Known(c) }
