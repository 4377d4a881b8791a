package raftmsg

import (
	"fmt"
	"strconv"
	"testing"
)

// raftFields look like Raft, but here belong to a client.
var raftFields = []string{
	`"snapshot":null`,
	`"note":"install the checkpoint"`,
	`"committed":true`,
	`"members":["n1"]`,
	`"term":2,"data":{"a":1}`,
	`"term":2,"last_included_index":9,"last_included_term":1`,
	`"term":0,"last_log_index":0,"last_log_term":0,"leader_id":""`,
	`"term":2,"candidate_id":"n1"`,
	`"term":2,"prev_log_index":1,"prev_log_term":1,"entries":[]`,
	`"install_snapshot":{"term":2,"index":9,"log_term":1}`,
}

// forwarded returns the ways in which nodes pass on a client's fields.
func forwarded(fields string) (bodies []string) {
	for _, format := range []string{
		`{"type":"write","key":0,"value":1,%s}`,
		`{"type":"read",%s}`, // the encoder has omitted key 0
		`{"type":"cas","key":0,"from":1,"to":{%s}}`,
		`{"type":"read","key":{%s}}`,
		`{"type":"read_ok","value":{%s}}`,
	} {
		op := fmt.Sprintf(format, fields)
		bodies = append(bodies, op,
			`{"type":"submit","term":2,"op":`+op+`}`,
			`{"type":"submit","term":2,"op":`+strconv.Quote(op)+`}`,
			`{"type":"submit","term":2,"message":{"src":"c1","body":`+op+`}}`)
	}
	return bodies
}

func TestFieldsOfClientsAreNotRaft(t *testing.T) {
	for _, fields := range raftFields {
		for _, body := range forwarded(fields) {
			var r Reader
			if m, ok := r.Read("n1", "n2", []byte(body)); ok {
				t.Errorf("%s is read as %v", body, m.Kind)
				continue
			}
			if r.MayHideSnapshot(0, body) || r.MentionsCommit(body) {
				t.Errorf("%s is taken for a snapshot or a commit", body)
			}
			if u := r.Explain("n1", "n2", []byte(body)); u.Closest != 0 || u.Purpose != ForClient {
				t.Errorf("%s resembles %v, with purpose %d", body, u.Closest, u.Purpose)
			}
		}
	}
}

func TestNodeMayAddItsCommitIndexToAReply(t *testing.T) {
	if !new(Reader).MentionsCommit(`{"type":"write_ok","commit_index":4}`) {
		t.Error("the commit index is ignored")
	}
}

func TestTypeOfAClientCanBeMappedToRaft(t *testing.T) {
	r := Reader{Names: ValidNames("write=append_entries")}
	if m, _ := r.Read("n1", "n2", []byte(`{"type":"write","term":2}`)); m.Kind != AppendEntries {
		t.Errorf("got %+v", m)
	}
}

func FuzzClientFields(f *testing.F) {
	for _, fields := range raftFields {
		f.Add(fields)
	}
	f.Fuzz(func(t *testing.T, fields string) {
		var r Reader
		body := `{"type":"write","key":0,` + fields + `}`
		r.MentionsCommit(body)
		if _, isRaft := r.Read("n1", "n2", []byte(body)); isRaft || r.MayHideSnapshot(0, body) {
			t.Errorf("%s is taken for Raft", body)
		}
	})
}
