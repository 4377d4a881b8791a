package page

import (
	"encoding/binary"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/summary"
)

const (
	// maxRecordingBytes limits the encoded messages. A message takes 10 to 35 bytes.
	maxRecordingBytes = 3_000_000
	// chunkBytes is the size at which a new chunk starts.
	chunkBytes = 32 << 10
	// afterOpening is how much of the time after its opening a recording keeps, if it can.
	afterOpening = time.Second
	// maxStrings limits the distinct names and types, and maxName the bytes of each.
	maxStrings, maxName = 2000, 40
)

// The types of a field's value.
const (
	fieldInteger = iota // signed
	fieldBoolean        // 0 or 1
	fieldString         // an index into the strings
	fieldEntries        // the number of runs; for each its term (signed), variant and length
	fieldTypes
)

// recording encodes messages for the player, as chunks of varints. A message consists of:
//
//   - its id and its sending time in microseconds, both signed and relative to the previous message
//     of the chunk
//   - its time in flight in microseconds, and its fate
//   - its source, destination and type, as indexes into the strings
//   - its Raft fields and the reason for its loss, each a key (name*fieldTypes + type) and a value,
//     and then 0
//
// The fields have the names of Figure 2, so the script knows no node's dialect. If the messages
// exceed the limit, a recording keeps the consecutive chunks that end just after the opening time,
// or else the first ones.
type recording struct {
	sightings sightings

	nodes   []string
	opening time.Duration
	limit   int // of size

	reader raftmsg.Reader
	native bool // the nodes speak Maelraft's own dialect

	strings  []string
	indexes  map[string]int
	chunks   []*chunk
	size     int                   // of all chunks, in bytes
	dropped  int                   // messages before the first chunk
	skipped  int                   // messages after the last chunk
	commands map[[2]int64][]uint64 // the distinct commands seen at each index and term
	effects  *commandTable         // what those commands do
	decoded  []raftmsg.Message     // the messages that are being added
	buffer   []byte                // the message that is being encoded
}

// chunk is a sequence of messages that can be decoded on its own.
type chunk struct {
	bytes    []byte
	messages int
	from, to time.Duration // when its first and its latest message ended
	id, sent int64         // of its last message
}

func newRecording(nodes []string, opening time.Duration, limit int) *recording {
	r := &recording{
		nodes: nodes, opening: opening, limit: limit,
		indexes: map[string]int{}, commands: map[[2]int64][]uint64{}, effects: newCommandTable(),
	}
	// Index 0 stands for the strings beyond maxStrings. The names that the script depends on must
	// never be among them, and the frequent ones get the indexes that make one-byte keys.
	names := "... rpc term prevLogIndex prevLogTerm leaderCommit entries success matchIndex msgId " +
		"inReplyTo origin target lastLogIndex lastLogTerm lastIncludedIndex lastIncludedTerm " +
		"voteGranted role votedFor commitIndex status init leader candidate follower " +
		"snapshotIndex chunk loss"
	for _, name := range slices.Concat(strings.Fields(names), nodes) {
		r.intern(name)
	}
	for _, text := range slices.Sorted(maps.Values(lossTexts)) {
		r.intern(text)
	}
	for kind := raftmsg.RequestVote; kind < raftmsg.Other; kind++ {
		r.intern(kind.String())
	}
	return r
}

// addAll appends messages, which continue the journal.
func (r *recording) addAll(lines []network.JournalRecord) {
	r.decoded = append(r.decoded[:0], make([]raftmsg.Message, len(lines))...)
	switch {
	case r.skipped > 0: // the recording is full
	case r.native:
		r.decodeInParallel(lines)
	default:
		r.decodeInOrder(lines)
	}
	for i, l := range lines {
		r.add(l, &r.decoded[i])
	}
}

func (r *recording) isBetweenNodes(l *network.JournalRecord) bool {
	return slices.Contains(r.nodes, l.Src) && slices.Contains(r.nodes, l.Dest)
}

// decodeInOrder reads any dialect, in which a reply may be recognizable only by its request.
func (r *recording) decodeInOrder(lines []network.JournalRecord) {
	for i := range lines {
		if l := &lines[i]; r.isBetweenNodes(l) {
			r.decoded[i], _ = r.reader.Read(l.Src, l.Dest, []byte(l.Body))
			r.native = r.native || r.decoded[i].Native
		}
	}
}

// decodeInParallel reads Maelraft's own messages, each of which names its kind. Decoding is half
// of a page's work.
func (r *recording) decodeInParallel(lines []network.JournalRecord) {
	var workers sync.WaitGroup
	n := runtime.GOMAXPROCS(0)
	for worker := range n {
		workers.Go(func() {
			for i := worker * len(lines) / n; i < (worker+1)*len(lines)/n; i++ {
				if l := &lines[i]; r.isBetweenNodes(l) {
					r.decoded[i], _ = raftmsg.Decode(l.Src, l.Dest, []byte(l.Body))
				}
			}
		})
	}
	workers.Wait()
}

// add appends a message; m is zero unless it is a Raft message. Of the bench's status polls, add
// keeps only replies that have a role.
func (r *recording) add(l network.JournalRecord, m *raftmsg.Message) {
	if isStatus(l) && !gjson.Get(l.Body, "role").Exists() {
		return
	}
	c := r.openChunk(l.End)
	if c == nil {
		r.skipped++
		return
	}
	r.sightings.add(l, m)
	if m.Kind != 0 {
		l.Type = m.Type // inside any wrapper
	}
	id, sent := int64(l.ID), l.Sent.Microseconds()
	r.buffer = binary.AppendVarint(binary.AppendVarint(r.buffer[:0], id-c.id), sent-c.sent)
	r.put(int(max(l.End.Microseconds()-sent, 0)), int(l.Fate))
	r.put(r.intern(l.Src), r.intern(l.Dest), r.intern(l.Type))
	if isStatus(l) {
		r.putStatus(l.Body)
	} else if m.Kind != 0 {
		r.putRaft(l, m)
	}
	if text := lossTexts[l.LostTo]; text != "" {
		r.putString("loss", text)
	}
	r.put(0)
	c.bytes, c.id, c.sent, c.to = append(c.bytes, r.buffer...), id, sent, max(c.to, l.End)
	c.messages++
	r.size += len(r.buffer)
}

// openChunk returns the chunk for a message that ended at a time, or nil if the recording is full.
func (r *recording) openChunk(at time.Duration) *chunk {
	if n := len(r.chunks); n > 0 && len(r.chunks[n-1].bytes) < chunkBytes {
		return r.chunks[n-1]
	}
	for r.size+chunkBytes > r.limit {
		first := r.chunks[0]
		if r.skipped > 0 || first.to >= r.opening || at > r.opening+afterOpening {
			return nil
		}
		r.size, r.dropped = r.size-len(first.bytes), r.dropped+first.messages
		r.chunks = slices.Delete(r.chunks, 0, 1)
		if len(r.chunks) == 0 {
			break
		}
	}
	r.chunks = append(r.chunks, &chunk{from: at, to: at})
	return r.chunks[len(r.chunks)-1]
}

// span returns the period of which the recording has the messages.
func (r *recording) span() (from, to time.Duration) {
	if len(r.chunks) == 0 {
		return 0, 0
	}
	return r.chunks[0].from, r.chunks[len(r.chunks)-1].to
}

func (r *recording) encodedChunks() [][]byte {
	all := [][]byte{}
	for _, c := range r.chunks {
		all = append(all, c.bytes)
	}
	return all
}

// intern returns the index of a text in the strings.
func (r *recording) intern(text string) int {
	text = summary.Clip(text, maxName)
	i, ok := r.indexes[text]
	if !ok && len(r.strings) < maxStrings {
		i, text = len(r.strings), strings.Clone(text)
		r.indexes[text], r.strings = i, append(r.strings, text)
	}
	return i
}

func (r *recording) put(values ...int) {
	for _, v := range values {
		r.buffer = binary.AppendUvarint(r.buffer, uint64(v))
	}
}

func (r *recording) putKey(name string, fieldType int) {
	r.put(r.indexes[name]*fieldTypes + fieldType)
}

func (r *recording) putString(name, value string) {
	r.putKey(name, fieldString)
	r.put(r.intern(value))
}

func (r *recording) putNumber(name string, n raftmsg.Number) {
	if n.Known {
		r.putKey(name, fieldInteger)
		r.buffer = binary.AppendVarint(r.buffer, n.N)
	}
}

func (r *recording) putBoolean(name string, value bool) {
	r.putKey(name, fieldBoolean)
	if value {
		r.put(1)
	} else {
		r.put(0)
	}
}

// putStatus appends what a node reports about itself.
func (r *recording) putStatus(body string) {
	r.putString("rpc", "status")
	for name, value := range gjson.Parse(body).ForEach {
		number := raftmsg.Number{N: value.Int(), Known: value.Type == gjson.Number}
		switch name.Str {
		case "role":
			r.putString("role", value.Str)
		case "voted_for":
			r.putString("votedFor", value.Str)
		case "term":
			r.putNumber("term", number)
		case "commit":
			r.putNumber("commitIndex", number)
		case "last":
			r.putNumber("lastLogIndex", number)
		case "last_term":
			r.putNumber("lastLogTerm", number)
		case "snapshot":
			if number.N > 0 {
				r.putNumber("snapshotIndex", number)
			}
		}
	}
}

func (r *recording) putRaft(l network.JournalRecord, m *raftmsg.Message) {
	if m.From != l.Src || m.To != l.Dest {
		r.putString("origin", m.From)
		r.putString("target", m.To)
	}
	if m.Kind == raftmsg.Other {
		return
	}
	r.putString("rpc", m.Kind.String())
	r.putNumber("term", raftmsg.Number{N: m.Term, Known: true})
	switch m.Kind {
	case raftmsg.RequestVote, raftmsg.PreVote:
		r.putNumber("lastLogIndex", m.LastLogIndex)
		r.putNumber("lastLogTerm", m.LastLogTerm)
	case raftmsg.InstallSnapshot:
		r.putNumber("lastIncludedIndex", m.LastLogIndex)
		r.putNumber("lastIncludedTerm", m.LastLogTerm)
		r.putNumber("msgId", m.MsgID)
		if m.IsChunk([]byte(l.Body)) {
			r.putBoolean("chunk", true)
		}
	case raftmsg.SnapshotReply:
		r.putNumber("inReplyTo", m.InReplyTo)
		if gjson.Get(l.Body, "success").Type == gjson.False { // an addition to Figure 13
			r.putBoolean("success", false)
		}
	case raftmsg.VoteReply, raftmsg.PreVoteReply:
		if m.HasResult {
			r.putBoolean("voteGranted", m.Granted)
		}
	case raftmsg.AppendEntries:
		r.putNumber("msgId", m.MsgID)
		r.putNumber("prevLogIndex", m.PrevLogIndex)
		r.putNumber("prevLogTerm", m.PrevLogTerm)
		r.putNumber("leaderCommit", m.LeaderCommit)
		r.putEntries(m)
	case raftmsg.AppendReply:
		r.putNumber("inReplyTo", m.InReplyTo)
		r.putNumber("matchIndex", m.MatchIndex)
		if m.HasResult {
			r.putBoolean("success", m.Success)
		}
	}
}

// putEntries appends the entries of a request as runs of equal term and variant.
func (r *recording) putEntries(m *raftmsg.Message) {
	if len(m.Entries) == 0 {
		return
	}
	type run struct {
		term            int64
		variant, length int
	}
	var runs []run
	for i, e := range m.Entries {
		variant := r.variant(m.PrevLogIndex.N+int64(i)+1, e)
		if n := len(runs); n > 0 && runs[n-1].term == e.Term.N && runs[n-1].variant == variant {
			runs[n-1].length++
		} else {
			runs = append(runs, run{e.Term.N, variant, 1})
		}
	}
	r.putKey("entries", fieldEntries)
	r.put(len(runs))
	for _, run := range runs {
		r.buffer = binary.AppendVarint(r.buffer, run.term)
		r.put(run.variant, run.length)
	}
}

// variant numbers the distinct commands at one index and term. In a correct Raft it is always 0.
func (r *recording) variant(index int64, e raftmsg.Entry) int {
	key := [2]int64{index, e.Term.N}
	seen := r.commands[key]
	if i := slices.Index(seen, e.ID); i >= 0 {
		return i
	}
	if e.ID == 0 { // an entry without a command differs from no other
		if len(seen) == 0 {
			r.effects.add(index, 0, e)
		}
		return 0
	}
	r.commands[key] = append(seen, e.ID)
	r.effects.add(index, len(seen), e)
	return len(seen)
}
