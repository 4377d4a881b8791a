package monitor

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// checkWait is how long a scrape waits for a Check. It is well below any scrape timeout.
const checkWait = 200 * time.Millisecond

// Check runs a function on demand that may wait for the network or a file system. Scrapes get a
// fresh result if there is one in time, so that a problem shows at once and ends at once. They get
// the previous one otherwise, so that monitoring does not hang together with what it monitors.
type Check struct {
	run func() error

	mu      sync.Mutex
	running chan struct{} // closed when the run in progress ends; nil without one
	isKnown bool
	err     error
}

// NewCheck returns a Check that calls run, at most once at a time.
func NewCheck(run func() error) *Check { return &Check{run: run} }

// Fresh returns the error of a run that starts after the call. isKnown is false if none ends within
// the wait.
func (c *Check) Fresh(wait time.Duration) (isKnown bool, err error) {
	timeout := time.After(wait)
	c.mu.Lock()
	earlier := c.running
	c.mu.Unlock()
	if earlier != nil {
		select {
		case <-earlier:
		case <-timeout:
			return false, nil
		}
	}
	select {
	case <-c.start():
		return c.latest()
	case <-timeout:
		return false, nil
	}
}

// latest returns the error of the latest run that has ended. isKnown is false if none has.
func (c *Check) latest() (isKnown bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.isKnown, c.err
}

// start starts a run unless one is in progress. The channel is closed when that run ends.
func (c *Check) start() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running == nil {
		c.running = make(chan struct{})
		go c.runOnce()
	}
	return c.running
}

func (c *Check) runOnce() {
	err := c.run()
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.running)
	c.running, c.isKnown, c.err = nil, true, err
}

// Gauge returns a metric that is 1 if the Check succeeds, 0 if it fails, and missing while that is
// unknown.
func (c *Check) Gauge(name, help string) prometheus.Collector {
	return checkGauge{c, prometheus.NewDesc(name, help, nil, nil)}
}

type checkGauge struct {
	check *Check
	desc  *prometheus.Desc
}

func (g checkGauge) Describe(descs chan<- *prometheus.Desc) { descs <- g.desc }

func (g checkGauge) Collect(metrics chan<- prometheus.Metric) {
	select {
	case <-g.check.start():
	case <-time.After(checkWait):
	}
	isKnown, err := g.check.latest()
	if !isKnown {
		return
	}
	value := 1.0
	if err != nil {
		value = 0
	}
	metrics <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, value)
}
