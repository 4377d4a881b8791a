package diagnosis

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftmsg"
)

// maxRead is how many bytes of a journal are read. The rest counts as missing.
const maxRead = 128 << 20

// message is a message of the journal, linked to its reply or its request.
type message struct {
	network.JournalRecord
	msgID, inReplyTo string // as JSON, or ""
	reply, request   *message
	op               *history.Op // the operation of a client's request, or nil
	stale            bool        // a service has answered from an outdated state
	// during has the requests of clients that the sender of a call was handling. mayServePeer
	// reports that it was handling a peer's message too.
	during       []*message
	mayServePeer bool
	named        []string // caches subjects
}

func (m *message) field(name string) gjson.Result { return gjson.Get(m.Body, name) }

func (m *message) delivered() bool { return m.Fate == network.FateReceived }

func (m *message) isReply() bool { return m.inReplyTo != "" }

// isRequest reports whether the message can have a reply.
func (m *message) isRequest() bool { return m.msgID != "" && !m.isReply() }

// code returns the code of an error, and 0 for any other message. m may be nil.
func (m *message) code() history.Code {
	if m == nil || m.Type != "error" {
		return 0
	}
	return cmp.Or(history.Code(m.field("code").Int()), history.ZeroError)
}

// payload returns the members of the body other than its type and its IDs.
func (m *message) payload() string { return strings.Join(m.members(""), ", ") }

// members returns the parts of the payload. If key is not "", an object or a long transaction
// shows no other key.
func (m *message) members(key string) (all []string) {
	gjson.Parse(m.Body).ForEach(func(name, value gjson.Result) bool {
		text := value.Get("@ugly").Raw
		if key != "" && value.Get(key).Exists() && len(value.Map()) > 1 {
			text = fmt.Sprintf("{%q:%s,...}", key, value.Get(key+"|@ugly").Raw)
		} else if key != "" && name.Str == "txn" && len(text) > clientPayload {
			text = strings.TrimSuffix(value.Get("#(1=="+key+")#|@ugly").Raw, "]") + ",...]"
		}
		if !isEnvelope(name.Str) {
			all = append(all, name.Str+" "+text)
		}
		return true
	})
	return all
}

func isEnvelope(name string) bool {
	return name == "type" || name == "msg_id" || name == "in_reply_to"
}

// maxPayload is how many characters of a payload a line of evidence has.
const maxPayload = 60

// String returns the message as a line of evidence.
func (m *message) String() string {
	return seconds(m.Sent) + "  " + m.route() + m.text(maxPayload, "")
}

func (m *message) route() string { return m.Src + " -> " + shortName(m.Dest) + "  " }

// text returns the type, about limit characters of the payload, and the fate of a message. A long
// member loses its middle, because a list tends to change at its end.
func (m *message) text(limit int, key string) string {
	const minShare = len("create_if_not_exists false")
	members := m.members(key)
	if isService(m.Src) && m.code() == history.NotFound {
		members = []string{"code 20 (no such key)"} // the service's text would take another row
	}
	long := where(members, func(member string) bool { return len(member) > minShare })
	share := max(limit/max(len(long), 1), minShare)
	for i, member := range members {
		members[i] = elide(member, share-share/3, share/3)
	}
	payload := elide(strings.Join(members, ", "), 2*limit, 0)
	return strings.TrimSuffix(m.kind()+": "+payload, ": ") + m.remark()
}

// elide keeps at most so many characters at the start and at the end of a long text. It cuts at
// commas if there are any, and in a list of lists between those.
func elide(text string, start, end int) string {
	letters := []rune(text)
	if len(letters) <= start+end+len("...") {
		return text
	}
	head, tail := string(letters[:start]), string(letters[len(letters)-end:])
	for _, separator := range []string{", ", "],", ","} {
		if i := strings.LastIndex(head, separator); i >= 0 {
			head = head[:i+len(separator)]
			break
		}
	}
	for _, separator := range []string{",[", ","} {
		if i := strings.Index(tail, separator); i >= 0 {
			tail = tail[i:]
			break
		}
	}
	return head + "..." + tail
}

func (m *message) remark() string {
	switch {
	case m.Fate == network.FateDropped:
		return " (dropped)"
	case m.Fate == network.FateLost:
		return " (not delivered)"
	case m.stale:
		return " (stale)"
	}
	return ""
}

// maxName is how many characters of a type or a destination are quoted.
const maxName = 40

func shortName(name string) string { return printable.Shorten(name, maxName, "...") }

// kind returns the type of the message for a text.
func (m *message) kind() string {
	if m.Type == "?" { // the journal's placeholder
		return "(no type)"
	}
	return shortName(m.Type)
}

func seconds(at time.Duration) string {
	return fmt.Sprintf("%.3f s", at.Round(time.Millisecond).Seconds()) // never -0.000
}

// exchange identifies a request and its reply.
type exchange struct{ client, server, id string }

// traffic holds the messages of a test. Each list is in the order of sending.
type traffic struct {
	all      []*message
	from, to map[string][]*message
	requests map[exchange]*message
	nodes    []string
	store    store
	// unprompted has the calls that nodes also make while no client waits for them.
	unprompted map[habit]bool
	// complete reports that no message is missing. Only then does the lack of a message prove
	// anything.
	complete bool
	raft     raftMessages // see ofRaft
	names    raftmsg.Names
}

// openTraffic reads the journal in dir. If there is none, the traffic is empty and not complete.
func openTraffic(dir string, h *history.History) *traffic {
	if dir == "" {
		return &traffic{}
	}
	file, err := os.Open(filepath.Join(dir, network.MessagesFile))
	if err != nil {
		return &traffic{}
	}
	defer func() { _ = file.Close() }() // it was only read
	return readTraffic(io.LimitReader(file, maxRead), h)
}

func readTraffic(journal io.Reader, h *history.History) *traffic {
	t := &traffic{nodes: h.Nodes, from: map[string][]*message{}, to: map[string][]*message{}}
	t.requests = map[exchange]*message{}
	hasPackets := false // they hide the messages between real servers
	summary, err := network.ReadJournal(journal, func(record network.JournalRecord) {
		if record.Type == protocol.PacketType {
			hasPackets = true
			return
		}
		m := &message{JournalRecord: record}
		m.msgID, m.inReplyTo = m.id("msg_id"), m.id("in_reply_to")
		t.all = append(t.all, m)
	})
	t.complete = err == nil && !summary.EndsEarly() && !summary.HasGaps() && !hasPackets
	if slices.ContainsFunc(h.FinalWrites, succeeded) { // its messages explain no anomaly
		t.all = where(t.all, func(m *message) bool { return m.Sent < h.FinalWrites[0].Invoked.Time })
	}
	slices.SortStableFunc(t.all, inOrderOfSending)
	for _, m := range t.all {
		t.from[m.Src], t.to[m.Dest] = append(t.from[m.Src], m), append(t.to[m.Dest], m)
		if m.msgID != "" {
			t.requests[exchange{m.Src, m.Dest, m.msgID}] = m
		}
		if request := t.requests[exchange{m.Dest, m.Src, m.inReplyTo}]; request != nil {
			m.request, request.reply = request, cmp.Or(request.reply, m)
		}
	}
	for _, op := range slices.Concat(h.Ops, h.FinalWrites) {
		if m := t.firstRequest(op); m != nil {
			m.op = op
		}
	}
	t.attribute()
	if !summary.HasGaps() {
		t.store = replayServices(t.all)
	}
	return t
}

// id returns a member of the body as JSON, or "" if it is missing or null.
func (m *message) id(name string) string {
	if value := m.field(name); value.Type != gjson.Null {
		return value.Raw
	}
	return ""
}

func (t *traffic) isNode(id string) bool { return slices.Contains(t.nodes, id) }

func isService(id string) bool { return strings.HasSuffix(id, "-kv") || id == "lin-tso" }

// isClient reports whether id is neither a node nor a service.
func (t *traffic) isClient(id string) bool { return !t.isNode(id) && !isService(id) }

// where returns the elements that match.
func where[T any](all []T, matches func(T) bool) (found []T) {
	for _, one := range all {
		if matches(one) {
			found = append(found, one)
		}
	}
	return found
}

func inOrderOfSending(a, b *message) int {
	return cmp.Or(cmp.Compare(a.Sent, b.Sent), cmp.Compare(a.ID, b.ID))
}

// lines returns messages as lines of evidence, in the order of sending. It skips nil.
func lines(messages ...*message) (all []string) {
	messages = present(messages...)
	slices.SortStableFunc(messages, inOrderOfSending)
	for _, m := range slices.Compact(messages) {
		all = append(all, m.String())
	}
	return all
}

// present returns the messages that are not nil, without immediate repeats.
func present(messages ...*message) []*message {
	return slices.Compact(where(messages, func(m *message) bool { return m != nil }))
}
