package join

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"time"

	"maelraft/internal/base/repeats"
	"maelraft/internal/base/sockets"
)

// retryInterval is the pause after all addresses have been tried.
const retryInterval = 250 * time.Millisecond

// Applicant is a node that was started with --join.
type Applicant struct {
	Self      Request
	Addresses []string       // of members; its own may be among them
	Dial      sockets.Dialer // with TLS, if the cluster has it
	Timeout   time.Duration  // of one request
	Store     Store
	// IsOfCluster reports whether an address belongs to the cluster of the node's data.
	IsOfCluster func(ctx context.Context, address string) bool
	Log         *slog.Logger
}

// Apply asks the addresses in turn until a member admits the node, and stores the Record. It
// returns an error if the cluster refuses the node, if all addresses refuse it for reasons of their
// own, if the Record cannot be stored, or when the context ends.
func (a *Applicant) Apply(ctx context.Context) (*Record, error) {
	failures := repeats.New(a.Log)
	for ; ctx.Err() == nil; sockets.Sleep(ctx, retryInterval) {
		var refusals []error
		for _, address := range a.Addresses {
			admission, err := a.ask(ctx, address, a.Self)
			if err == nil {
				return a.accept(admission)
			}
			if IsPermanent(err) {
				refusals = append(refusals,
					fmt.Errorf("%s cannot join through %s: %w", a.Self.Name, address, err))
			}
			switch {
			case hasStatus(err, statusClusterRefuses):
				return nil, refusals[len(refusals)-1]
			case len(refusals) == len(a.Addresses):
				return nil, errors.Join(refusals...)
			case ctx.Err() == nil:
				failures.Info(address, "not joined yet; retrying",
					"through", address, "reason", err)
			}
		}
	}
	return nil, ctx.Err()
}

func (a *Applicant) accept(admission Admission) (*Record, error) {
	r := &Record{
		Cluster: a.Self.Cluster, Name: a.Self.Name, Incarnation: a.Self.Incarnation,
		Admission: admission,
	}
	if err := r.save(a.Store); err != nil {
		return nil, fmt.Errorf("%s cannot store its admission; the same command goes on: %w",
			a.Self.Name, err)
	}
	a.Log.Info("joined as a learner", "id", a.Self.id())
	return r, nil
}

// removal returns the reason if a member says that the node, which has data, has been removed.
func (a *Applicant) removal(ctx context.Context) error {
	request := a.Self
	request.Returning = true
	for _, address := range a.Addresses {
		if !a.IsOfCluster(ctx, address) { // another cluster does not know the node either
			continue
		}
		_, err := a.ask(ctx, address, request)
		if err == nil || hasStatus(err, http.StatusGone) {
			return err
		}
	}
	return nil
}

// hasStatus reports whether an error is a refusal with an HTTP status.
func hasStatus(err error, status int) bool {
	var refused refusal
	return errors.As(err, &refused) && refused.status == status
}

// IsPermanent reports whether the same request to the same address would fail again.
func IsPermanent(err error) bool {
	return errors.As(err, new(refusal)) || errors.As(err, new(sockets.CertificateError)) ||
		errors.Is(err, sockets.ErrWantsTLS)
}

// ask sends one request.
func (a *Applicant) ask(ctx context.Context, address string, r Request) (Admission, error) {
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	body, _ := json.Marshal(r) // marshaling strings cannot fail
	response, err := sockets.Request(
		ctx, a.Dial, http.MethodPost, address, Path, bytes.NewReader(body))
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return Admission{}, op.Err // the caller names the address
	}
	if err != nil {
		return Admission{}, err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(response.Body, maxBody)); err != nil {
		return Admission{}, err
	}
	return parseResponse(response.StatusCode, bytes.TrimSpace(body))
}

func parseResponse(status int, body []byte) (a Admission, err error) {
	switch {
	case sockets.WantsTLS(body):
		return a, sockets.ErrWantsTLS
	case status == http.StatusOK:
		if err := json.Unmarshal(body, &a); cmp.Or(err, a.validate()) != nil {
			return a, refuse(status, "it is not a node that maelraft serves")
		}
		return a, nil
	case status == http.StatusNotFound || status == http.StatusMethodNotAllowed:
		return a, refuse(status, "it is not a node that maelraft serves")
	case status >= http.StatusInternalServerError:
		return a, fmt.Errorf("%.500s", body)
	}
	return a, refuse(status, "%.500s", body)
}
