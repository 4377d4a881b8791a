package availability

import (
	"bytes"
	"encoding/json"
	"io"
)

// relayFilter is the output of a node that has no relays. It drops each message that the node
// sends through a third node, before the network counts it.
type relayFilter struct {
	out     io.Writer
	partial []byte // the start of a line
}

func (f *relayFilter) Write(b []byte) (int, error) {
	f.partial = append(f.partial, b...)
	for {
		end := bytes.IndexByte(f.partial, '\n') + 1
		if end == 0 {
			return len(b), nil
		}
		line := f.partial[:end]
		f.partial = f.partial[end:]
		if isDetour(line) {
			continue
		}
		if _, err := f.out.Write(line); err != nil {
			return 0, err
		}
	}
}

// isDetour reports whether a line asks its receiver to pass a message on. A node also sends a relay
// directly to a peer that it does not hear, and that is no detour.
func isDetour(line []byte) bool {
	if !bytes.Contains(line, []byte(`"relay"`)) {
		return false
	}
	var m struct {
		Dest string
		Body struct{ Type, To string }
	}
	return json.Unmarshal(line, &m) == nil && m.Body.Type == "relay" && m.Body.To != m.Dest
}
