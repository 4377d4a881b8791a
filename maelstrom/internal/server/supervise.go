package server

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/transport"
)

// failureInterval is the time between the checks of --exit-on-failure.
const failureInterval = time.Second

// restartCheckWait is how long GET /status waits for the certificate files and the peers' answers.
const restartCheckWait = transport.RequestTimeout / 4

// supervision is how a member works with the process manager that runs it.
type supervision struct {
	reload        <-chan os.Signal // see Options.Reload
	exitOnFailure bool
}

// supervise watches the member's certificates, and with --exit-on-failure its node, until the
// context ends.
func (m *member) supervise(ctx context.Context, fail func(error)) {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	if m.supervision.exitOnFailure {
		watchers.Go(func() { m.watchForFailure(ctx, fail) })
		if m.services != nil {
			failServices := func(err error) { fail(servicesError(err)) }
			watchers.Go(func() { m.services.watchForFailure(ctx, failServices) })
		}
	}
	m.credentials.Watch(ctx, m.holder(), m.supervision.reload, m.log)
}

func (m *member) holder() sockets.Holder {
	return sockets.Holder{
		Name: m.name, Address: m.addresses[m.name],
		IsAlone: m.mesh.IsOnlyMember, Peers: m.mesh.PeerAddresses, Dial: m.dial,
	}
}

// watchForFailure calls fail when the liveness probe fails. Neither systemd nor Docker restarts a
// process because of an HTTP probe, but both restart one that exits.
func (m *member) watchForFailure(ctx context.Context, fail func(error)) {
	for ; ctx.Err() == nil; sockets.Sleep(ctx, failureInterval) {
		if err := m.probes().CheckAlive(ctx); err != nil && !m.mayHoldLastCopy(ctx) {
			fail(err)
		}
	}
}

// mayHoldLastCopy reports whether a sole voter may have lost its log. An exit would close the last
// copy of that. If the whole directory is gone, the next process would also serve an empty state.
func (m *member) mayHoldLastCopy(ctx context.Context) bool {
	if !m.isSoleVoter() {
		return false
	}
	s := m.probes().Status(ctx)
	return s.LogLost || !s.Failed // in the second case, no status has come in time
}

// checkCertificate returns an error if clients must reject the node's certificate.
func (m *member) checkCertificate() error {
	err := m.credentials.Check(m.name, m.addresses[m.name])
	if err != nil || m.mesh.IsOnlyMember() {
		return err
	}
	return m.credentials.CheckAsCaller() // which only peers require
}

// restartError returns Status.RestartError.
func (m *member) restartError() string {
	if m.restartCheck == nil {
		return ""
	}
	switch isKnown, err := m.restartCheck.Fresh(restartCheckWait); {
	case !isKnown:
		return sockets.ErrRestartUnknown.Error() +
			": the check of its certificate files is in progress; run status again"
	case err != nil:
		return err.Error()
	}
	return ""
}

// registerExpiry adds the metrics of the certificates, if there are any.
func (m *member) registerExpiry() {
	if m.credentials == nil {
		return
	}
	register := func(certificate string, expiry func() time.Time) {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "maelraft_certificate_expiry_timestamp_seconds",
			Help:        "When a certificate that is in use expires, in seconds since 1970.",
			ConstLabels: prometheus.Labels{"certificate": certificate},
		}, func() float64 { return float64(expiry().Unix()) }))
	}
	register("node", func() time.Time {
		own, _ := m.credentials.Expiry()
		return own
	})
	register("authority", func() time.Time {
		_, authority := m.credentials.Expiry()
		return authority
	})
}
