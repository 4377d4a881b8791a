package powercut

import (
	"flag"
	"strings"
	"testing"
)

var (
	stores  = flag.String("stores", "", "for TestTable, the path of scripts/measure/stores")
	oldEtcd = flag.String("old-etcd", "", "for TestTable, the absolute path of etcd 3.4.16")
)

// TestTable prints the rows of results/tester.md. Only the old etcd may be invalid.
func TestTable(t *testing.T) {
	if *stores == "" || *oldEtcd == "" {
		t.Skip("run make power-cut-stores OLD_ETCD=path")
	}
	dir := workDir(t)
	copyFile(t, *bin, dir+"/maelraft")
	copyFile(t, *stores, dir+"/stores")
	const store, ours = "--bin ./stores --node-count 1 -- ", "--bin ./maelraft --node-count 3 "
	for _, row := range []struct{ name, flags string }{
		{"etcd 3.4.16", store + "etcd " + *oldEtcd},
		{"etcd of the PATH", store + "etcd etcd"},
		{"SQLite, DELETE", store + "sqlite delete"},
		{"SQLite, TRUNCATE", store + "sqlite truncate"},
		{"SQLite, WAL", store + "sqlite wal"},
		{"bbolt", store + "bbolt"},
		{"Pebble", store + "pebble"},
		{"our full node", ours + nodes["full"]},
		{"our minimal node", ours + nodes["minimal"]},
	} {
		t.Run(row.name, func(t *testing.T) {
			got := runCampaign(t, dir, *seeds, "--time-limit 10 "+row.flags)
			t.Logf("| %s | %d | %d | %d | %d |",
				row.name, got.valid, got.invalid, *seeds-got.valid-got.invalid, got.cuts)
			isExpected := got.valid == *seeds
			if strings.HasSuffix(row.flags, *oldEtcd) {
				isExpected = 6*got.invalid >= 5**seeds
			}
			if !isExpected {
				t.Error(got.output)
			}
		})
	}
}
