package stdio

import (
	"bytes"
	"io"
	"log"
	"sync"
)

// The official client logs every message through the standard logger, in Send while it holds its
// mutex. A stderr that is read slowly would then block Raft. Turning the logger off would also
// silence a user's service, so only the client's lines are dropped.

var clientLogMutex sync.Mutex

// dropClientLog puts a filter in front of the standard logger's output, once.
func dropClientLog() {
	clientLogMutex.Lock()
	defer clientLogMutex.Unlock()
	out := log.Writer()
	if _, isFiltered := out.(clientLogFilter); !isFiltered && out != io.Discard {
		log.SetOutput(clientLogFilter{out})
	}
}

type clientLogFilter struct{ out io.Writer }

// Write takes one line of the logger.
func (f clientLogFilter) Write(line []byte) (int, error) {
	const longestHeader = 256 // the date, the time, a prefix and perhaps a path
	head := line[:min(len(line), longestHeader)]
	isSent := bytes.Contains(head, []byte(`Sent {"src":`))
	isReceived := bytes.Contains(head, []byte("Received {")) &&
		bytes.HasSuffix(line, []byte("}}\n"))
	isInit := bytes.Contains(head, []byte("Node ")) && bytes.HasSuffix(line, []byte(" initialized\n"))
	if isSent || isReceived || isInit {
		return len(line), nil
	}
	return f.out.Write(line)
}
