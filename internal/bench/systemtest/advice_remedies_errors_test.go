package systemtest

import "testing"

// Neither node could follow the advice for the error that it passes on.
func TestRemedyFitsTheError(t *testing.T) {
	testAdvice(t, "echo", []mistake{
		{
			name: "cas from a value that was not read", options: oneClient,
			node: onEcho(func(n *sketch, m letter) {
				n.call("lin-kv", "write", fields{"key": 1, "value": 1}, nil)
				n.call("lin-kv", "read", fields{"key": 1}, func(letter) {
					cas := fields{"key": 1, "from": 2, "to": 1}
					n.call("lin-kv", "cas", cas, func(letter) { n.fail(m, 22) })
				})
			}),
			mendedNode: echoing,
			evidence:   `read_ok: value 1(?s:.*)from 2`,
		},
		{
			name: "peer fails for its own reason",
			node: func(n *sketch) {
				n.on["copy"] = func(m letter) { n.fail(m, 13) }
				n.on["echo"] = func(m letter) {
					n.call(n.peers[0], "copy", nil, func(letter) { n.fail(m, 13) })
				}
			},
			mendedNode: echoing,
			evidence:   `copy => error: code 13`,
		},
	})
}
