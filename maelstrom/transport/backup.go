package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"
)

// Backup copies a backup from the node to w. It includes every write that was acknowledged before
// the call. Backup fails if the node sends nothing for the time of maxSilence. It does not verify
// the backup's checksum.
func (r *Remote) Backup(ctx context.Context, w io.Writer, maxSilence time.Duration) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(maxSilence, func() {
		cancel(fmt.Errorf("the node has sent nothing for %v", maxSilence))
	})
	defer silence.Stop()
	response, err := r.Open(ctx, http.MethodGet, "/backup", nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return refusalIn(response)
	}
	_, err = io.Copy(w, watchedReader{response.Body, silence, maxSilence})
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("the connection ended before the backup did")
	}
	return err
}

// refusalIn returns the reason in the body of a response that is not a success.
func refusalIn(response *http.Response) error {
	const maxReason = 1 << 10 // bytes
	reason, _ := io.ReadAll(io.LimitReader(response.Body, maxReason))
	return errors.New(string(bytes.TrimSpace(reason)))
}

// watchedReader runs a timer only during its reads, so that a slow destination does not count.
type watchedReader struct {
	from  io.Reader
	timer *time.Timer
	limit time.Duration
}

func (r watchedReader) Read(p []byte) (int, error) {
	r.timer.Reset(r.limit)
	defer r.timer.Stop()
	return r.from.Read(p)
}

// PeerNames returns the sorted names in Peers. It fails if the list is malformed or lacks ID.
func (o Options) PeerNames() ([]string, error) {
	names, _, err := o.parsePeers()
	if err != nil {
		return nil, err
	}
	if !slices.Contains(names, o.ID) {
		return nil, fmt.Errorf("--peers must name all nodes, this one too, and %q is not there", o.ID)
	}
	return slices.Sorted(slices.Values(names)), nil
}
