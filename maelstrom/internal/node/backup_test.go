package node

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestNoBackupWithoutCurrentState(t *testing.T) {
	for id, want := range map[string]string{"n1": "cannot confirm with a majority", "n3": "not a member"} {
		synctest.Test(t, func(t *testing.T) {
			n := newCounterNode(t, id, lose)
			n.Start()
			if _, err := n.Backup(time.Second); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %s", id, err, want)
			}
		})
	}
}
