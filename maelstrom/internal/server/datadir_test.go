package server

import (
	"path/filepath"
	"testing"
)

func TestDataDirLayout(t *testing.T) {
	for _, c := range []struct{ dataDir, node, services string }{
		{"data", "data/n2", "data/services/n2"},
		{"data/{node}/", "data/n2", "data/services/n2"},
		{"disk-{node}/raft", "disk-n2/raft", "disk-n2/services/n2"},
	} {
		o := Options{DataDir: c.dataDir, ID: "n2", Bin: "program"}
		node, services := filepath.ToSlash(o.NodeDir()), filepath.ToSlash(o.OwnDir())
		if node != c.node || services != c.services {
			t.Errorf("%+v: got %s and %s", c, node, services)
		}
	}
}
