package wrap

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"sync"

	"maelraft/internal/base/proc"
	"maelraft/internal/base/sockets"
	"maelraft/internal/bench/cluster/protocol"
)

// maxQueued limits the messages that wait for the client. Later ones are lost.
const maxQueued = 1 << 14

// message has the fields of init, and those of a message with a frame.
type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body struct {
		Type    string   `json:"type"`
		NodeID  string   `json:"node_id,omitempty"`
		NodeIDs []string `json:"node_ids,omitempty"`
		Ports   string   `json:"tcp,omitempty"` // for the reader of a report
		Frame   []byte   `json:"frame,omitempty"`
	} `json:"body"`
}

// node connects the bench with the server's link and with the client.
type node struct {
	id    string
	peers map[netip.Addr]string
	out   *output
	queue chan []byte // of the lines for the client
	end   context.CancelCauseFunc

	programs []*proc.Process
	copying  sync.WaitGroup // of the programs' output
}

// serve runs a node in the present namespace, until its input ends or one of its programs exits.
func serve(c Config, in io.Reader, out io.Writer) error {
	lines := bufio.NewReader(in)
	line, init, err := awaitInit(lines)
	if err != nil {
		return ignoreEOF(err)
	}
	members := init.Body.NodeIDs
	index := slices.Index(members, init.Body.NodeID)
	if index < 0 || len(members) > maxMembers {
		return fmt.Errorf("init must name the node among at most %d node_ids", maxMembers)
	}
	link, err := openLink(addressOf(index))
	if err != nil {
		return explain(err)
	}
	ctx, end := context.WithCancelCause(context.Background())
	defer end(nil)
	n := &node{
		id: members[index], peers: map[netip.Addr]string{}, out: newOutput(out),
		queue: make(chan []byte, maxQueued), end: end,
	}
	for i, name := range members {
		n.peers[addressOf(i)] = name
	}
	n.queue <- line
	t := newTunnel(sockets.DirectPipe(link), n.sendFrame)
	go t.repeat(ctx)
	go func() { end(t.forward()) }()
	go func() {
		end(n.route(lines, t))
		close(n.queue)
	}()
	return n.runPrograms(ctx, c, c.commandLine(members, index))
}

func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// awaitInit skips the messages before init, which a restarted node may receive.
func awaitInit(lines *bufio.Reader) (line []byte, m message, err error) {
	for err == nil && m.Body.Type != "init" {
		line, m, err = readMessage(lines)
	}
	return line, m, err
}

func readMessage(lines *bufio.Reader) (line []byte, m message, err error) {
	line, err = lines.ReadBytes('\n')
	_ = json.Unmarshal(line, &m) // the client's messages may use a field in another way
	return line, m, err
}

// route passes frames to the tunnel, and other messages to the client. It never waits for the
// client, which may itself be waiting for a frame.
func (n *node) route(lines *bufio.Reader, t *tunnel) error {
	for {
		line, m, err := readMessage(lines)
		if err != nil {
			return err
		}
		if m.Body.Type == protocol.PacketType {
			t.receive(m.Body.Frame)
			continue
		}
		select {
		case n.queue <- line:
		default:
		}
	}
}

// sendFrame sends a frame to the member that has its address, if any.
func (n *node) sendFrame(p packet, frame []byte) {
	m := message{Src: n.id, Dest: n.peers[p.to.Addr()]}
	if m.Dest == "" {
		return
	}
	m.Body.Type = protocol.PacketType
	m.Body.Frame = frame
	if p.to.Port() != 0 {
		m.Body.Ports = fmt.Sprintf("%d to %d", p.from.Port(), p.to.Port())
	}
	line, _ := json.Marshal(m) // it has only strings and bytes
	write := n.out.Write
	if p.isOnlyAck { // half of all packets
		write = n.out.writeSoon
	}
	if _, err := write(append(line, '\n')); err != nil {
		n.end(err)
	}
}
