package compat_test

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"maelraft/scripts/compat"
)

var recordData = flag.String("record-data", "", "write the data fixtures of this `commit`")

// TestRecordData has the binary of a release write the data fixtures. It needs git history, and is
// run once per release:
//
//	go test ./scripts/compat -run TestRecordData -record-data COMMIT
func TestRecordData(t *testing.T) {
	if *recordData == "" {
		t.Skip("no -record-data")
	}
	release, err := compat.Find(*recordData)
	if err != nil {
		t.Fatal(err)
	}
	binary, to := buildRelease(t, release), release.Dir()
	if release.Backup != 0 {
		recordServed(t, binary, filepath.Join(to, servedFixture))
	}
	recordFixture(t, binary, filepath.Join(to, singleFixture), []string{"n1"})
	recordFixture(t, binary, filepath.Join(to, clusterFixture), []string{"n1", "n2", "n3", "n4", "n5"})
}

// recorder drives a release and notes what it answers.
type recorder struct {
	*dataCluster
	dataManifest
}

// recordFixture writes one fixture. In a cluster, three nodes vote and take their snapshots at
// different indices. One learner misses the snapshot and one voter misses the end of the log, so
// that both have to be replicated after the upgrade.
func recordFixture(t *testing.T, binary, path string, ids []string) {
	dir, cluster := t.TempDir(), len(ids) > 1
	r := recorder{Nodes: ids, InitialVoters: 3, Values: map[string]string{}}
	r.dataCluster = startDataCluster(t, ids, 0, func(id string, in io.Reader, out io.Writer) error {
		every := map[string]int{"n1": 70, "n2": 60, "n3": 50, "n4": 50, "n5": 50}[id]
		cmd := exec.Command(binary, "node", "--data-dir", filepath.Join(dir, id),
			"--initial-voters", strconv.Itoa(r.InitialVoters), "--snapshot-entries", strconv.Itoa(every))
		cmd.Stdin, cmd.Stdout = in, out
		return cmd.Run()
	})
	if cluster {
		r.must("n1", `"type":"add_learner","node":"n4"`)
		r.stop("n4")
	}
	r.writeVaried("snapshot")
	for id := 101; id <= 164; id++ { // fills the client's window in release 1
		r.retry("n1", dataRequest{"c2", id, writeBody(`"window"`, strconv.Itoa(id))})
	}
	if cluster {
		r.must("n1", `"type":"add_learner","node":"n5"`)
		r.stop("n3")
	}
	r.writeVaried("tail")
	// Release 1 logs the second request but does not execute it, because the first has moved the
	// window past its id. Later releases execute it.
	r.retry("n1", dataRequest{"c2", 165, writeBody(`"window"`, "165")})
	r.send("n1", dataRequest{"c2", 50, writeBody(`"window"`, "50")})
	r.Values[`"window"`] = ""
	for key := range r.Values {
		r.Values[key] = r.read("n1", key)
	}
	r.Members = r.ask("n1", `"type":"configuration"`).Configuration
	r.stopAll()
	if backup, err := exec.Command(binary, "inspect", "--state", filepath.Join(dir, "n1")).Output(); err == nil {
		r.Backup = string(backup) // release 1 has no backups
	}
	if err := writeFixture(path, dir, r.dataManifest); err != nil {
		t.Fatal(err)
	}
}

// writeVaried writes keys and values whose stored form has changed between releases, and a cas that
// would succeed again if its repetition were executed.
func (r *recorder) writeVaried(part string) {
	write := func(key, value string) {
		r.must("n1", writeBody(key, value))
		r.Values[key] = ""
	}
	write(`"`+part+`\n"`, `"grüße <&>\t"`)
	write(`"`+part+`\u0001"`, `-2.50`)
	write(`{"\n":"`+part+`","\u0001":1.0}`, `{"b":[1,null,true],"a":{}}`)
	write(`["`+part+`",1]`, `"`+strings.Repeat(`\u0061`, 100)+`"`)
	key := `"` + part + ` once"`
	write(key, `{"\n":1,"\u0001":2}`)
	cas := dataRequest{"c-" + part, 1, `"type":"cas","key":` + key + `,"from":{"\n":1,"\u0001":2},"to":"\r"`}
	if reply := r.retry("n1", cas); reply.Type != "cas_ok" {
		r.t.Fatalf("cas: %+v", reply)
	}
	r.Executed = append(r.Executed, cas)
	write(key, `{"\n":1,"\u0001":2}`)
}

// writeFixture packs the data directories under dir together with their manifest.
func writeFixture(path, dir string, manifest any) error {
	text, err := json.MarshalIndent(manifest, "", "\t")
	if err != nil {
		return err
	}
	err = errors.Join(os.WriteFile(filepath.Join(dir, manifestName), text, 0o644),
		os.MkdirAll(filepath.Dir(path), 0o755))
	if err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	packed := zip.NewWriter(f)
	if err := errors.Join(packed.AddFS(os.DirFS(dir)), packed.Close(), f.Close()); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
