package raftmsg

import "testing"

var snapshotShapes = []string{
	`{"type":"install_snapshot","term":2,"last_included_index":9,"last_included_term":1,"data":{}}`,
	`{"type":"InstallSnapshot","Term":2,"LastIncludedIndex":9,"LastIncludedTerm":1,"Offset":4}`,
	`{"type":"snap","term":2,"snapshot_index":9,"snapshot_term":1,"state":{"index":4}}`,
	`{"type":"send_snapshot","term":2,"snapshot":{"index":9,"term":1,"values":{"1":2}}}`,
	`{"type":"MsgSnap","term":2,"index":0,"logTerm":0,` +
		`"snapshot":{"metadata":{"index":9,"term":1}}}`,
	`{"type":"install_snapshot","term":2,"snapshot":{"last_index":9,"last_term":1}}`,
	`{"type":"rpc","Snapshot":{"term":2,"snap_term":1,"snap_index":9}}`,
	`{"type":"blob","term":2,"last_included_index":9,"last_included_term":1}`,
}

func TestShapesOfSnapshots(t *testing.T) {
	for _, body := range snapshotShapes {
		m, _ := Decode("n1", "n2", []byte(body))
		if m.Kind != InstallSnapshot || m.Term != 2 ||
			m.LastLogIndex != n(9) || m.LastLogTerm != n(1) {
			t.Errorf("%s: got %+v", body, m)
		}
	}
}

// Read as a RequestVote, it would leave the follower with entries that it has never received.
func TestMappedIndexShowsASnapshot(t *testing.T) {
	r := Reader{Names: ValidNames("era=term,upto=last_included_index,upera=last_included_term")}
	m, _ := r.Read("n1", "n2", []byte(`{"type":"blob","era":2,"upto":9,"upera":1,"kv":{"0":1}}`))
	if m.Kind != InstallSnapshot || m.LastLogIndex != n(9) {
		t.Errorf("got %+v", m)
	}
}

// A follower that seemed to send a snapshot would count as a second leader.
func TestReplyThatRepeatsTheIndexIsNoSnapshot(t *testing.T) {
	for _, body := range []string{
		`{"type":"snapshot_installed","term":2,"last_included_index":9}`,
		`{"type":"snapshot_done","term":2,"snapshot_index":9}`,
		`{"type":"snapshot_ack","term":2,"snapshot_index":9,"snapshot_term":1}`,
	} {
		if m, _ := Decode("n1", "n2", []byte(body)); m.Kind == InstallSnapshot {
			t.Errorf("%s: got %+v", body, m)
		}
	}
}

func TestMayHideSnapshot(t *testing.T) {
	for body, want := range map[string]bool{
		`{"type":"checkpoint","term":2,"upto":9}`:                         true,
		`{"type":"sync","term":2,"upto":9,"store":{"0":1}}`:               true,
		`{"type":"forward","term":2,"op":{"key":0}}`:                      false,
		`{"type":"forward","snapshot":null,"op":{"key":0}}`:               false,
		`{"type":"done","term":2,"reply":{"type":"write_ok"}}`:            false,
		`{"type":"error","code":11,"text":"installing a snapshot"}`:       false,
		`{"type":"forward_snapshot","upto":9}`:                            true,
		`{"type":"sync","snapshot":[{"type":"write","key":0}]}`:           true,
		`{"type":"sync","term":2,"replies":{"c1":{"type":"cas_ok"}}}`:     true,
		`{"type":"timeout_now","term":2}`:                                 false,
		`{"type":"append_entries","term":2,"snapshot":{"index":9}}`:       true,
		`{"type":"append_entries","term":2,"snapshot":{"index":0}}`:       false,
		`{"type":"append_entries","term":2,"entries":[{"snapshot":"a"}]}`: false,
		snapshotShapes[0]: false,
	} {
		m, _ := Decode("n1", "n2", []byte(body))
		if got := new(Reader).MayHideSnapshot(m.Kind, body); got != want {
			t.Errorf("%s: got %v", body, got)
		}
	}
}

func FuzzSnapshot(f *testing.F) {
	for _, body := range snapshotShapes {
		f.Add(body)
	}
	f.Fuzz(func(t *testing.T, body string) {
		m, _ := Decode("n1", "n2", []byte(body))
		if new(Reader).MayHideSnapshot(m.Kind, body) && m.Kind == InstallSnapshot {
			t.Errorf("%+v is both read and hidden", m)
		}
	})
}
