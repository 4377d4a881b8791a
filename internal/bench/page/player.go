package page

import (
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

const (
	// maxPlayerBytes limits what the player's messages, their bodies and Porcupine's page add to
	// the page together. Messages come first; maxRecordingBytes limits them.
	maxPlayerBytes = 4_400_000
	// maxBodyBytes and maxBodies limit the bodies that the player embeds beside those of the
	// windows. The messages closest to the opening time get them.
	maxBodyBytes = 1_000_000
	maxBodies    = 5000
	// batchBytes is how many bytes of bodies are decoded at a time.
	batchBytes = 128 << 10
)

// playerData is the input of the player's script, player/recording.js. The script also uses
// the nodes, the operations and the windows' bodies of chartData. Times are in milliseconds.
type playerData struct {
	// Strings and Chunks hold the messages; see recording.
	Strings []string `json:"strings"`
	Chunks  [][]byte `json:"chunks"`
	// Bodies maps a message's id to its body, as a JSON string.
	Bodies map[int]json.RawMessage `json:"bodies"`
	// Commands has the effects of the log entries; see commandTable.
	Commands  map[string]playerCommand `json:"commands"`
	Phases    []playerPhase            `json:"phases"`
	Scenarios []playerScenario         `json:"scenarios"`
	Cuts      []playerCut              `json:"cuts"`
	Marks     []event                  `json:"marks"`
	// Opening is the index of the mark at which the player opens, or -1.
	Opening int  `json:"opening"`
	Lesson  bool `json:"lesson"`
	// HasKeys reports that the value of each operation is a pair [key, value]. The text alone
	// cannot tell such a pair from a set of two elements.
	HasKeys bool    `json:"hasKeys"`
	From    float64 `json:"from"`
	To      float64 `json:"to"`
}

// playerScenario is the period in which a scenario controlled the network.
type playerScenario struct {
	Name string  `json:"name"`
	From float64 `json:"from"`
	To   float64 `json:"to"`
}

// playerCut is a period in which a scenario cut a link. Link has the indexes of the sender and the
// receiver.
type playerCut struct {
	Link [2]int  `json:"link"`
	From float64 `json:"from"`
	To   float64 `json:"to"`
}

// playerCuts returns the scenarios' cuts that overlap a period, if the player draws links.
func playerCuts(s result.Story, from, to time.Duration) []playerCut {
	all := []playerCut{}
	if len(s.Nodes) > maxLinkedNodes {
		return all
	}
	for _, scenario := range s.Result.Scenarios {
		for _, c := range scenario.Cuts {
			if c.To >= from && c.From <= to {
				link := [2]int{slices.Index(s.Nodes, c.Src), slices.Index(s.Nodes, c.Dest)}
				all = append(all, playerCut{link, millis(c.From), millis(c.To)})
			}
		}
	}
	return all
}

// playerBuilder collects the player's data from one pass over the journal.
type playerBuilder struct {
	data      playerData
	recording *recording
	batch     []network.JournalRecord // messages that the recording has not got yet
	batchSize int                     // of their bodies, in bytes
	nearby    *window                 // the messages whose bodies are embedded if there is room
	proofs    map[int]bool            // the ids of the messages that prove a finding
	size      int                     // what the messages and bodies add to the page, in bytes
	scenarios []result.Scenario
	// lastDrops has the time at which each scenario last dropped a message, by name.
	lastDrops map[string]time.Duration
	roles     map[string][]roleData // by node; finish sets it
}

func newPlayerBuilder(s result.Story) *playerBuilder {
	b := &playerBuilder{proofs: map[int]bool{}, scenarios: s.Result.Scenarios}
	b.lastDrops = map[string]time.Duration{}
	b.data = playerData{Lesson: s.IsNarrated(), Bodies: map[int]json.RawMessage{}}
	b.data.HasKeys = s.Result.Workload == "lin-kv"
	b.data.Marks, b.data.Opening = listEvents(s, nil, nil)
	var opening time.Duration
	if b.data.Opening >= 0 {
		opening = fromMillis(b.data.Marks[b.data.Opening].At)
	}
	for _, m := range b.data.Marks {
		for _, id := range m.Messages {
			b.proofs[id] = true
		}
	}
	b.recording = newRecording(s.Nodes, opening, maxRecordingBytes)
	if raft := s.Result.Raft; raft != nil {
		b.recording.reader.Names = raftmsg.ValidNames(raft.Names)
	}
	b.nearby = &window{focus: opening, before: 1, quota: maxBodies, reach: math.MaxInt64}
	return b
}

func (b *playerBuilder) add(l network.JournalRecord) {
	b.batch, b.batchSize = append(b.batch, l), b.batchSize+len(l.Body)
	if b.batchSize >= batchBytes {
		b.flush()
	}
	for _, s := range b.scenarios {
		if l.Fate == network.FateDropped && s.From <= l.End && l.End <= s.To {
			b.lastDrops[s.Name] = max(b.lastDrops[s.Name], l.End)
		}
	}
	switch {
	case isStatus(l):
	case b.proofs[l.ID]:
		b.addBody(l.ID, summary.Clip(l.Body, summary.MaxShownText))
	default:
		b.nearby.add(l)
	}
}

func (b *playerBuilder) flush() {
	b.recording.addAll(b.batch)
	b.batch, b.batchSize = b.batch[:0], 0
}

func (b *playerBuilder) addBody(id int, body string) {
	b.data.Bodies[id], _ = json.Marshal(unescapeHTML(body)) // a string always marshals
	b.size += len(b.data.Bodies[id]) + len(`"1234567":,`)
}

// finish returns the data, and a note if messages or operations are missing from it. Bodies that
// the windows embed are not repeated.
func (b *playerBuilder) finish(s result.Story, windows []windowData) (playerData, string) {
	b.flush()
	d, r := &b.data, b.recording
	d.Strings, d.Chunks = r.strings, r.encodedChunks()
	d.Commands = r.effects.byEntry
	b.size += r.size*4/3 + r.effects.size // the chunks are in base64
	embedded := map[any]bool{}
	for _, w := range windows {
		for _, m := range w.Messages {
			embedded[m[idColumn]] = true
		}
	}
	b.nearby.trim()
	limit := min(b.size+maxBodyBytes, maxPlayerBytes)
	for _, l := range b.nearby.lines {
		if b.size < limit && !embedded[l.ID] {
			b.addBody(l.ID, l.Body)
		}
	}
	from, to := b.span(s)
	d.From, d.To, d.Phases = millis(from), millis(to), playerPhases(s, from, to)
	b.roles = rolesOf(s, r.sightings.complete(s), max(to, s.End))
	d.Marks, d.Opening = listEvents(s, b.lastDrops, leaderEvents(s, b.roles, d.From, d.To))
	d.Scenarios, d.Cuts = []playerScenario{}, playerCuts(s, from, to)
	for _, scenario := range s.Result.Scenarios {
		d.Scenarios = append(d.Scenarios,
			playerScenario{scenario.Name, millis(scenario.From), millis(scenario.To)})
	}
	return *d, playerNote(s, r)
}

// span returns the period that the player shows. At an end that omits no messages, it includes all
// events.
func (b *playerBuilder) span(s result.Story) (from, to time.Duration) {
	from, to = b.recording.span()
	first, last := from, max(to, s.End)
	for _, e := range b.data.Marks {
		first, last = min(first, fromMillis(e.At)), max(last, fromMillis(e.At))
		for _, o := range e.Operations { // a final operation ends after its messages
			last = max(last, fromMillis(o.End))
		}
	}
	if b.recording.dropped == 0 {
		from = first
	}
	if b.recording.skipped == 0 {
		to = last
	}
	return from, to
}

func playerNote(s result.Story, r *recording) string {
	var notes []string
	if r.dropped+r.skipped > 0 {
		from, to := r.span()
		notes = append(notes, fmt.Sprintf(
			"The run is too long for one page: the player shows %.3f s to %.3f s, and omits %d "+
				"earlier and %d later lines of %s.",
			from.Seconds(), to.Seconds(), r.dropped, r.skipped, network.MessagesFile))
	}
	if s.Messages == nil {
		notes = append(notes, "The player has no messages to show (--messages-limit 0).")
	}
	if len(s.Ops) > maxPoints {
		notes = append(notes, fmt.Sprintf("The player lists a sample of %d of the %d operations.",
			maxPoints, len(s.Ops)))
	}
	return strings.Join(notes, " ")
}

// playerModules lists the player's scripts, each after those that it imports.
var playerModules = []string{
	"dom", "recording", "raft", "timers", "progress", "values", "focus", "playback", "describe",
	"json", "operations", "bodies", "ring", "labels", "beside", "flights", "cluster", "key",
	"logs", "panels", "stderr", "timeline", "controls", "main",
}

// playerScript joins the player's modules into one, because a page that is a single file cannot
// import others. The modules' top-level names must therefore be unique.
var playerScript = sync.OnceValues(func() (string, error) {
	var paths []string
	for _, name := range playerModules {
		paths = append(paths, "player/"+name+".js")
	}
	script, err := joinFiles(paths...)
	imports := regexp.MustCompile(`\n(import [^;]*;|/\*\* @import .*)`)
	return imports.ReplaceAllString(script, ""), err
})
