package driver_test

import (
	"context"
	"testing"
	"time"
)

// BenchmarkRequest measures the driver's own cost: one node in memory, one request at a time.
func BenchmarkRequest(b *testing.B) {
	d := startMachine(b, &counter{}, options{Settings: alone})
	ended := make(chan error, 1)
	done := func(_ int, err error) { ended <- err }
	for _, c := range []struct {
		name string
		call func() error
	}{
		{"Apply", func() error { _, err := d.Apply(context.Background(), 1); return err }},
		{"Read", func() error { _, err := d.Read(context.Background(), 0); return err }},
		{"Propose", func() error { d.Propose(1, time.Minute, done); return <-ended }},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := c.call(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
