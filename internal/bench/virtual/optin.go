package virtual

import (
	"context"
	"errors"

	"github.com/tidwall/gjson"
)

const optInRequest = `{"now":0,"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,` +
	`"node_id":"n0","node_ids":["n0","n1","n2"],"virtual_time":{"seed":1}}}` + "\n"

// CheckOptIn returns nil if a program answers init with "virtual_time":true, and a NodeError if it
// does not. Unlike Start, it ignores everything else in that turn, so that a node which opts in and
// then violates the protocol is not taken for one without virtual time.
func CheckOptIn(ctx context.Context, config Config) error {
	const node = "n0"
	d, err := New(ctx, config)
	if err != nil {
		return err
	}
	defer d.Close()
	if err := d.emptyDisk(node); err != nil {
		return err
	}
	if err := d.launch(node); err != nil {
		return err
	}
	optedIn := errors.New("opted in") // ends the turn without a check of the remaining output
	err = d.processes[node].turn([]byte(optInRequest), func(line []byte) (bool, error) {
		switch {
		case gjson.GetBytes(line, "body.virtual_time").Type == gjson.True:
			return true, optedIn
		case gjson.GetBytes(line, "dest").Str == "c0":
			return true, nodeError(NotOptedIn, node, `answered init without "virtual_time":true`)
		}
		return false, nil
	})
	if errors.Is(err, optedIn) {
		return nil
	}
	return err
}
