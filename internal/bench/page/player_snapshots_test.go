package page

import (
	"time"

	"maelraft/internal/bench/result"
)

// snapshotStory returns a run for scripts/tools/player/snapshots.test.js. n0 leads term 2, commits
// three writes with n1, and sends the other nodes a snapshot of them. Each event has its own tenth
// of a second.
func snapshotStory() result.Story {
	j := &journal{}
	// install adds an InstallSnapshot of term 2, and its reply 11 ms later.
	install := func(at time.Duration, dest string, index int, extra, reply string) {
		id := j.send(at*ms, "n0", dest, "install_snapshot", `"msg_id":%d,"term":2,`+
			`"last_included_index":%d,"last_included_term":2,"data":"?"%s`, j.lines, index, extra)
		j.send((at+11)*ms, dest, "n0", "install_snapshot_res", `"in_reply_to":%d,%s`, id, reply)
	}
	// replicate adds an AppendEntries, and its acknowledgement 11 ms later.
	replicate := func(at time.Duration, src, dest string, term, prev, commit int, entries string) {
		id := j.send(at*ms, src, dest, "append_entries", `"msg_id":%d,"term":%d,`+
			`"prev_log_index":%d,"prev_log_term":%d,"leader_commit":%d,"entries":[%s]`,
			j.lines, term, prev, min(prev, term), commit, entries)
		j.send((at+11)*ms, dest, src, "append_entries_res",
			`"in_reply_to":%d,"term":%d,"success":true`, id, term)
	}
	const (
		old    = `{"term":1,"op":{"type":"write","key":"x","value":9}}`
		first  = `{"term":2,"op":{"type":"write","key":"x","value":1}}`
		second = `{"term":2,"op":{"type":"write","key":"x","value":2}}`
		writes = first + "," + first + "," + second
		same   = `"term":2`
	)
	j.send(-10*ms, "c0", "n0", "init", `"msg_id":1`)
	replicate(10, "n3", "n2", 1, 0, 0, old+","+old+","+old+","+old)
	replicate(40, "n0", "n1", 2, 0, 0, writes+","+first)
	install(100, "n2", 3, "", same)
	install(200, "n1", 3, "", same)
	install(300, "n2", 2, "", same)
	install(400, "n3", 3, "", `"term":3`)
	install(500, "n4", 3, "", same+`,"success":false`)
	install(600, "n4", 3, `,"offset":0,"done":false`, same)
	install(630, "n4", 3, `,"offset":1,"done":true`, same)
	replicate(700, "n0", "n4", 2, 3, 3, first)
	j.send(750*ms, "c1", "n2", "init", `"msg_id":1`)
	j.send(800*ms, "n2", "n1", "request_vote", `"term":3,"last_log_index":0,"last_log_term":0`)
	install(850, "n4", 6, "", same)
	j.send(900*ms, "n1", "c2", "status_ok",
		`"role":"follower","term":2,"commit":4,"last":4,"last_term":2,"snapshot":4`)
	return validStory(5, j)
}
