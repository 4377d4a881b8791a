package history

import (
	"fmt"
	"regexp"
	"strings"
)

// uncaught starts the error that Jepsen records if a client throws an exception.
const uncaught = "indeterminate: "

// maxExceptionText limits the characters that an operation keeps of each part of an exception.
const maxExceptionText = 200

var (
	// rpcError matches an error reply, and captures its code.
	rpcError = regexp.MustCompile(`^throw\+: \{:type :rpc-error, :code (\d+)`)
	// rpcErrorText captures the text of an error reply.
	rpcErrorText = regexp.MustCompile(`:text "((?:[^"\\]|\\.)*)"`)
	// rejectedReply captures a malformed reply and its defect.
	rejectedReply = regexp.MustCompile(`(?s)instead received\n\n(.*?)\n\n.*?because:\n\n(.*?)\n\n`)
)

// causeOfException interprets the message of an exception. Several of Maelstrom's clients do not
// catch timeouts, error replies or malformed replies, so their histories have no name for these.
func causeOfException(message string) cause {
	if message == "Client read timeout" {
		return cause{code: Timeout, maelstrom: true}
	}
	if strings.HasPrefix(message, "Malformed RPC response") {
		c := cause{code: Malformed, text: "Maelstrom rejected the reply", maelstrom: true}
		if m := rejectedReply.FindStringSubmatch(message); m != nil {
			c.text += fmt.Sprintf(" %s because of %s", shortLine(m[1]), shortLine(m[2]))
		}
		return c
	}
	if m := rpcError.FindStringSubmatch(message); m != nil {
		c := cause{code: ZeroError, maelstrom: true}
		if m[1] != "0" {
			c.code = CodeOf("code-" + m[1])
		}
		if text := rpcErrorText.FindStringSubmatch(message); text != nil {
			c.text = shortLine(text[1])
		}
		return c
	}
	return cause{code: UnknownError, text: shortLine(message)}
}

// shortLine joins the lines of a text, and cuts it to maxExceptionText.
func shortLine(text string) string {
	return fmt.Sprintf("%.*s", maxExceptionText, strings.Join(strings.Fields(text), " "))
}
