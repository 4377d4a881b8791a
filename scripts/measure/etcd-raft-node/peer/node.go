package peer

import (
	"encoding/json"
	"log"
	"slices"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

type node struct {
	*State
	cfg   Config
	mn    *maelstrom.Node
	out   *lineWriter
	inbox chan event

	id      uint64
	rn      *raft.RawNode
	conf    *pb.ConfState
	started bool          // the quiet time is over
	early   []*pb.Message // from peers, before started
	sends   map[uint64][][]byte
	leader  uint64
	applied uint64
	snapped uint64

	kv        map[string]json.RawMessage
	queued    []*request            // writes not proposed yet
	proposed  map[uint64]*request   // by seq; outcome unknown until applied
	newReads  []*request            // reads not in a batch yet
	unconf    map[uint64]*readBatch // by seq; waiting for a read index
	confirmed []*readBatch          // waiting for applied >= index
}

// loop handles a batch of messages or a tick, and then whatever Raft has ready, until done closes.
func (n *node) loop(done <-chan struct{}) {
	var ticks, start <-chan time.Time
	for {
		select {
		case ev := <-n.inbox:
			n.handle(ev)
			for i := 0; i < maxDrain && len(n.inbox) > 0; i++ {
				n.handle(<-n.inbox)
			}
			if n.rn != nil && start == nil {
				start = time.After(n.cfg.Quiet)
			}
		case <-done:
			return
		case <-start:
			ticks = time.NewTicker(n.cfg.Tick).C
			n.start()
		case <-ticks:
			n.rn.Tick()
			n.expire(time.Now())
		}
		if n.started {
			n.propose()
			n.requestReads()
			for n.rn.HasReady() {
				n.ready(n.rn.Ready())
			}
			n.flush()
		}
	}
}

// start ends the quiet time.
func (n *node) start() {
	n.started = true
	for _, m := range n.early {
		n.step(m)
	}
	n.early = nil
	if n.cfg.FirstCampaigns && n.id == 1 && n.leader == raft.None {
		_ = n.rn.Campaign()
	}
}

// handle takes one message from stdin.
func (n *node) handle(ev event) {
	b := &ev.body
	switch b.Type {
	case "init":
		if n.rn == nil {
			n.init(b.NodeID, b.NodeIDs)
		}
		_ = n.mn.Send(ev.msg.Src, reply{Type: "init_ok", InReplyTo: b.MsgID})
	case "raft":
		for _, m := range ev.raft {
			if n.started {
				n.step(m)
			} else {
				n.early = append(n.early, m)
			}
		}
	case "read", "write", "cas":
		if n.rn != nil {
			n.accept(ev.msg.Src, b)
		}
	case "status":
		if n.rn != nil {
			n.status(ev.msg.Src, b.MsgID)
		}
	default:
		isRequest := b.MsgID != 0 && b.InReplyTo == 0
		if n.rn != nil && isRequest && !slices.Contains(n.mn.NodeIDs(), ev.msg.Src) {
			r := &request{client: ev.msg.Src, msgID: b.MsgID}
			n.fail(r, maelstrom.NotSupported, "unknown type "+b.Type)
		}
	}
}

func (n *node) init(id string, ids []string) {
	n.mn.Init(id, ids)
	n.conf = &pb.ConfState{}
	for i := range ids {
		n.conf.Voters = append(n.conf.Voters, uint64(i+1))
	}
	n.id = uint64(slices.Index(ids, id) + 1)
	if n.storage == nil {
		n.bootstrap()
	}
	snapshot, err := n.storage.Snapshot()
	must(err)
	n.restore(snapshot)
	cfg := &raft.Config{
		ID: n.id, ElectionTick: n.cfg.Election, HeartbeatTick: n.cfg.Heartbeat,
		Storage: n.storage, Applied: n.applied,
		MaxSizePerMsg: maxMsgSize, MaxCommittedSizePerReady: 1 << 20, MaxInflightMsgs: 256,
		CheckQuorum: true, PreVote: true,
	}
	if n.cfg.Lease {
		cfg.ReadOnlyOption = raft.ReadOnlyLeaseBased
	}
	n.rn, err = raft.NewRawNode(cfg)
	must(err)
}

// bootstrap gives a new node the snapshot that all nodes start from, at index 1 and term 1.
func (n *node) bootstrap() {
	n.storage = raft.NewMemoryStorage()
	metadata := &pb.SnapshotMetadata{Index: new(uint64(1)), Term: new(uint64(1)), ConfState: n.conf}
	must(n.storage.ApplySnapshot(&pb.Snapshot{Data: []byte("{}"), Metadata: metadata}))
	must(n.storage.SetHardState(&pb.HardState{Term: new(uint64(1)), Commit: new(uint64(1))}))
}

// restore replaces the state machine with a snapshot.
func (n *node) restore(s *pb.Snapshot) {
	n.kv = map[string]json.RawMessage{}
	must(json.Unmarshal(s.GetData(), &n.kv))
	n.applied = s.GetMetadata().GetIndex()
	n.snapped = n.applied
}

// status tells the test bench the node's role, so that it can aim a fault at the leader.
func (n *node) status(client string, msgID int) {
	s := n.rn.BasicStatus()
	role := "candidate"
	switch s.RaftState {
	case raft.StateLeader:
		role = "leader"
	case raft.StateFollower:
		role = "follower"
	}
	_ = n.mn.Send(client, statusReply{"status_ok", msgID, role, s.GetTerm()})
}

func (n *node) step(m *pb.Message) {
	if err := n.rn.Step(m); err != nil {
		log.Printf("step %v from %d: %v", m.GetType(), m.GetFrom(), err)
	}
}

// ready stores, sends and applies what Raft has produced.
func (n *node) ready(rd raft.Ready) {
	if rd.SoftState != nil && rd.SoftState.Lead != n.leader {
		n.leader = rd.SoftState.Lead
		for _, b := range n.unconf {
			b.sent = time.Time{}
		}
	}
	if !raft.IsEmptyHardState(rd.HardState) {
		must(n.storage.SetHardState(rd.HardState))
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		must(n.storage.ApplySnapshot(rd.Snapshot))
		n.restore(rd.Snapshot)
	}
	must(n.storage.Append(rd.Entries))
	for _, m := range rd.Messages {
		raw, err := proto.Marshal(m)
		must(err)
		n.sends[m.GetTo()] = append(n.sends[m.GetTo()], raw)
		if m.GetType() == pb.MsgSnap { // if it gets lost, the probe that follows is rejected
			defer n.rn.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
		}
	}
	for _, e := range rd.CommittedEntries {
		if len(e.GetData()) > 0 {
			n.apply(e.GetData())
		}
		n.applied = e.GetIndex()
	}
	n.serveReads(rd.ReadStates)
	if n.applied-n.snapped >= n.cfg.Compact {
		n.snapshot()
	}
	n.rn.Advance(rd)
}

// snapshot takes a snapshot, and discards the log up to the previous one.
func (n *node) snapshot() {
	data, err := json.Marshal(n.kv)
	must(err)
	_, err = n.storage.CreateSnapshot(n.applied, n.conf, data)
	must(err)
	if err = n.storage.Compact(n.snapped); err != raft.ErrCompacted {
		must(err)
	}
	n.snapped = n.applied
}
