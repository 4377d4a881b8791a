package kafka_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
)

// defects are the bugs of a node.
type defects struct {
	noCAS        bool // writes the log back without cas
	resends      bool // retries an append whose outcome is unknown
	earlyOffset  bool // returns the offset first and stores every second message later
	pollsBehind  bool // polls start after the requested offset
	localCommits bool // does not share committed offsets with other nodes
	emptyLists   bool // returns an empty list for keys without messages: no defect
	nullMaps     bool // returns null when there are no messages
	nullLists    bool // returns null for keys without messages
}

// node keeps each log as a list in lin-kv.
type node struct {
	defects
	*benchtest.Peer
}

func newCluster(d defects) *benchtest.Cluster {
	faults := benchtest.Weather{Delay: 2 * time.Millisecond, Kill: 500 * time.Millisecond}
	return benchtest.NewCluster(2, faults, func(p *benchtest.Peer) benchtest.Process {
		return &node{d, p}
	})
}

// timeout is how long a node waits for lin-kv. It is slightly below the longest round trip.
const timeout = 7 * time.Millisecond

var errTimeout = errors.New("no reply in time")

// ask calls lin-kv and decodes the value of its reply. After a timeout the outcome is unknown.
func (n *node) ask(request workload.Fields, value any) error {
	begun := time.Now()
	err := n.Ask("lin-kv", request, &struct{ Value any }{value})
	if time.Since(begun) > timeout {
		return errTimeout
	}
	return err
}

// Receive is never called, because the nodes communicate only through lin-kv.
func (n *node) Receive(string, any) {}

type request struct {
	Key     string
	Msg     json.RawMessage
	Offsets map[string]int64
	Keys    []string
}

// Answer handles a client request.
func (n *node) Answer(kind string, body []byte) (workload.Fields, error) {
	var r request
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, err
	}
	switch kind {
	case "send":
		return n.send(r.Key, r.Msg)
	case "poll":
		return n.poll(r.Offsets)
	case "commit_offsets":
		return n.commit(r.Offsets)
	case "list_committed_offsets":
		return n.list(r.Keys)
	}
	return nil, &workload.Refusal{Code: 10}
}

// load returns the log of a key, which is empty if there is none.
func (n *node) load(key string) (log []json.RawMessage, err error) {
	err = n.ask(workload.Fields{"type": "read", "key": key}, &log)
	if isCode(err, 20) {
		return []json.RawMessage{}, nil
	}
	return log, err
}

func isCode(err error, code int) bool {
	var refusal *workload.Refusal
	return errors.As(err, &refusal) && refusal.Code == code
}

func (n *node) send(key string, message json.RawMessage) (workload.Fields, error) {
	stored := message
	early := n.earlyOffset && strings.ContainsAny(string(message[len(message)-1:]), "02468")
	if early {
		stored = json.RawMessage("null")
	}
	for code := 11; ; {
		old, err := n.load(key)
		if err != nil {
			return nil, &workload.Refusal{Code: code}
		}
		err = n.store(key, old, append(slices.Clone(old), stored))
		switch {
		case isCode(err, 22):
			continue
		case err != nil:
			if code = 13; n.resends {
				continue
			}
			return nil, &workload.Refusal{Code: code}
		}
		if early {
			go n.fill(key, len(old), message)
		}
		return workload.Fields{"offset": len(old)}, nil
	}
}

func (n *node) store(key string, from, to []json.RawMessage) error {
	request := workload.Fields{
		"type": "cas", "key": key, "from": from, "to": to, "create_if_not_exists": true,
	}
	if n.noCAS {
		request = workload.Fields{"type": "write", "key": key, "value": to}
	}
	return n.ask(request, nil)
}

// fill stores a message whose offset has already been returned.
func (n *node) fill(key string, offset int, message json.RawMessage) {
	time.Sleep(100 * time.Millisecond)
	for {
		old, err := n.load(key)
		if err != nil {
			continue
		}
		log := slices.Clone(old)
		log[offset] = message
		if n.store(key, old, log) == nil {
			return
		}
	}
}

func (n *node) poll(offsets map[string]int64) (workload.Fields, error) {
	var msgs map[string][][2]any
	if !n.nullMaps {
		msgs = map[string][][2]any{}
	}
	for key, from := range offsets {
		log, err := n.load(key)
		if err != nil {
			return nil, &workload.Refusal{Code: 11}
		}
		if n.pollsBehind {
			from++
		}
		list := [][2]any{}
		for offset := from; offset < int64(len(log)); offset++ {
			if string(log[offset]) != "null" {
				list = append(list, [2]any{offset, log[offset]})
			}
		}
		if len(list) > 0 && msgs == nil {
			msgs = map[string][][2]any{}
		}
		if len(list) == 0 && n.nullLists {
			list = nil
		}
		if len(list) > 0 || n.emptyLists || n.nullLists {
			msgs[key] = list
		}
	}
	return workload.Fields{"msgs": msgs}, nil
}

// committed returns the lin-kv key that holds the committed offset of a log.
func (n *node) committed(key string) string {
	if n.localCommits {
		return "committed " + key + " at " + n.Name
	}
	return "committed " + key
}

func (n *node) commit(offsets map[string]int64) (workload.Fields, error) {
	for key, offset := range offsets {
		request := workload.Fields{"type": "write", "key": n.committed(key), "value": offset}
		if n.ask(request, nil) != nil {
			return nil, &workload.Refusal{Code: 13}
		}
	}
	return nil, nil
}

func (n *node) list(keys []string) (workload.Fields, error) {
	offsets := map[string]int64{}
	for _, key := range keys {
		var offset int64
		request := workload.Fields{"type": "read", "key": n.committed(key)}
		if err := n.ask(request, &offset); err == nil {
			offsets[key] = offset
		} else if !isCode(err, 20) {
			return nil, &workload.Refusal{Code: 11}
		}
	}
	return workload.Fields{"offsets": offsets}, nil
}
