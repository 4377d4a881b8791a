package server

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// TestMain lets the test binary be a node of a local cluster, which only prints its name and pid.
func TestMain(m *testing.M) {
	if len(os.Args) > 4 && os.Args[1] == "serve" {
		fmt.Println(os.Args[4], os.Getpid())
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	os.Exit(m.Run())
}

// The other nodes go on when one stays down. These nodes make no directory.
func TestLocalClusterOutlivesOneNode(t *testing.T) {
	t.Parallel()
	for want, o := range map[string]Options{
		"stays down":       {Restart: new(bool)},
		"pass --restart":   {Bin: "program"},
		"has been deleted": {},
	} {
		t.Run(want, func(t *testing.T) { killLocalNodes(t, o, want) })
	}
}

// killLocalNodes kills the nodes of a local cluster, and expects a text in the line about each.
func killLocalNodes(t *testing.T, o Options, want string) {
	out, in := io.Pipe()
	ended := make(chan error, 1)
	o.Local, o.Port, o.DataDir = 3, 4000, t.TempDir()
	go func() { ended <- o.serveLocal(t.Context(), in) }()
	lines := bufio.NewScanner(out)
	pids := map[string]int{}
	for range 3 {
		var name string
		var pid int
		if lines.Scan(); lines.Err() != nil {
			t.Fatal(lines.Err())
		}
		_, _ = fmt.Sscan(lines.Text(), &name, &pid)
		pids[name] = pid
	}
	for _, name := range []string{"n2", "n1", "n3"} {
		if p, err := os.FindProcess(pids[name]); err != nil || p.Kill() != nil {
			t.Fatalf("%s is gone: %v", name, err)
		}
		lines.Scan()
		hasEnded := strings.HasPrefix(lines.Text(), name+" has ended")
		if !hasEnded || !strings.Contains(lines.Text(), want) {
			t.Fatalf("%s was killed: %s", name, lines.Text())
		}
	}
	if err := <-ended; err == nil || err.Error() != "all nodes have ended" {
		t.Error(err)
	}
}

// Where a system has only one loopback address, nodes differ by their ports.
func TestLocalPeers(t *testing.T) {
	t.Parallel()
	o := Options{Local: 2, Port: 4000}
	if got := o.peersOn(true); !slices.Equal(got, []string{"n1=127.0.0.11:4000", "n2=127.0.0.12:4000"}) {
		t.Error(got)
	}
	if got := o.peersOn(false); !slices.Equal(got, []string{"n1=127.0.0.1:4000", "n2=127.0.0.1:4001"}) {
		t.Error(got)
	}
	o.Host = "::1"
	if got := o.peersOn(true); !slices.Equal(got, []string{"n1=[::1]:4000", "n2=[::1]:4001"}) {
		t.Error(got)
	}
}

// A node that logs a lot does not fill the disk, and the end of its log is kept.
func TestLogIsBounded(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "n1.log")
	for range 2 { // the second one goes on where the first has ended
		log := &logFile{path: path}
		for range 3 {
			_, _ = log.Write(make([]byte, maxLog/4))
		}
		_, _ = log.Write([]byte("last words"))
		_ = log.file.Close()
	}
	now, err := os.ReadFile(path)
	old, oldErr := os.Stat(path + ".old")
	if err != nil || oldErr != nil || len(now) > maxLog || old.Size() > maxLog || string(now[len(now)-10:]) != "last words" {
		t.Errorf("%d bytes, and %v; %v, %v", len(now), old, err, oldErr)
	}
}

// Each flag of serve reaches the nodes of --local, unless it is listed here.
func TestLocalPassesEveryFlagOn(t *testing.T) {
	t.Parallel()
	notPassed := []string{
		"Local", "Port", "Host", "Child", // the parent's own
		"Peers", "Join", "Listen", "Advertise", // which Validate refuses with --local
	}
	values := map[reflect.Kind]any{
		reflect.Bool: true, reflect.Int: 7, reflect.String: ":9100", reflect.Slice: []string{"x"},
		reflect.Pointer: new(bool),
	}
	const peers = "n1=127.0.0.1:4000"
	for _, f := range reflect.VisibleFields(reflect.TypeFor[Options]()) {
		isFlag := f.IsExported() && f.Tag.Get("kong") != "-"
		if !isFlag || slices.Contains(notPassed, f.Name) {
			continue
		}
		value, ok := values[f.Type.Kind()]
		if !ok {
			t.Fatalf("this test has no value for Options.%s", f.Name)
		}
		plain := Options{ID: "n1"}
		set := plain
		field := reflect.ValueOf(&set).Elem().FieldByIndex(f.Index)
		field.Set(reflect.ValueOf(value).Convert(f.Type))
		if slices.Equal(set.childArgs(peers), plain.childArgs(peers)) {
			t.Errorf("childArgs drops Options.%s", f.Name)
		}
	}
}
