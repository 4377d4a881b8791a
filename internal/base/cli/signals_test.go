package cli

import (
	"context"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// The context ends at once, but signals are caught for as long as a duplicate may arrive.
func TestDuplicateSignalIsCaught(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		received := make(chan os.Signal, 1)
		received <- os.Interrupt
		begun := time.Now()
		catch(ctx, received, func(err error) {
			if cancel(err); time.Since(begun) > 0 {
				t.Error("the context has ended late")
			}
		})
		if took := time.Since(begun); took != duplicateWindow {
			t.Errorf("signals were caught for %v", took)
		}
		if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}
