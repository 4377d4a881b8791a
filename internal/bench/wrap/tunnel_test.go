package wrap

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"testing"
)

// The flags of TCP.
const syn, rst, ack = 0x02, 0x04, 0x10

// tcpFrame returns a frame from a port of one member to the same port of another.
func tcpFrame(from, to int, port uint16, flags byte, seq, acked uint32) []byte {
	frame := make([]byte, linkHeaders+40)
	ip, tcp := frame[linkHeaders:], frame[linkHeaders+20:]
	ip[0], ip[9] = 0x45, 6
	copy(ip[12:], addressOf(from).AsSlice())
	copy(ip[16:], addressOf(to).AsSlice())
	binary.BigEndian.PutUint16(tcp, port)
	binary.BigEndian.PutUint16(tcp[2:], port)
	binary.BigEndian.PutUint32(tcp[4:], seq)
	binary.BigEndian.PutUint32(tcp[8:], acked)
	tcp[12] = 5 << 4 // the words of its header
	tcp[13] = flags
	return frame
}

// pass gives a frame to the tunnel of member 0, in the direction that its addresses have.
func pass(t *tunnel, frame []byte) {
	if p, _ := parsePacket(frame); p.from.Addr() == addressOf(0) {
		t.remember(p, frame)
		return
	}
	t.receive(frame)
}

func TestWhatIsRepeated(t *testing.T) {
	first, last := tcpFrame(0, 1, 80, ack, 1, 5), tcpFrame(0, 1, 80, ack, 1, 7)
	for name, c := range map[string]struct {
		frames [][]byte
		want   []byte
	}{
		"the last packet":   {[][]byte{first, last}, last},
		"a request to open": {[][]byte{tcpFrame(0, 1, 80, syn, 1, 0)}, nil},
		"our reset":         {[][]byte{last, tcpFrame(0, 1, 80, rst|ack, 1, 7)}, nil},
		"their reset":       {[][]byte{last, tcpFrame(1, 0, 80, rst, 7, 0)}, nil},
		"an outdated reset": {[][]byte{first, last, tcpFrame(1, 0, 80, rst, 5, 0)}, last},
		"another's reset":   {[][]byte{last, tcpFrame(2, 0, 80, rst, 7, 0)}, last},
		"their data":        {[][]byte{last, tcpFrame(1, 0, 80, ack, 7, 1)}, last},
	} {
		tunnel := newTunnel(&bytes.Buffer{}, nil)
		for _, frame := range c.frames {
			pass(tunnel, frame)
		}
		if len(tunnel.findIdle()) > 0 {
			t.Errorf("%s: a busy connection is repeated", name)
		}
		var got []byte
		for _, idle := range tunnel.findIdle() {
			got = append(got, idle.frame...)
		}
		if !bytes.Equal(got, c.want) {
			t.Errorf("%s: got %x, want %x", name, got, c.want)
		}
	}
}

func TestOnlyABareAcknowledgementMayWait(t *testing.T) {
	bare := tcpFrame(0, 1, 80, ack, 1, 1)
	for i, frame := range [][]byte{bare, append(bare, 'x'), tcpFrame(0, 1, 80, syn|ack, 1, 1)} {
		if p, _ := parsePacket(frame); p.isOnlyAck != (i == 0) {
			t.Errorf("frame %d: %+v", i, p)
		}
	}
}

func TestConnectionsAreLimited(t *testing.T) {
	tunnel := newTunnel(nil, nil)
	for port := range uint16(2 * maxConnections) {
		pass(tunnel, tcpFrame(0, 1, port, syn|ack, 1, 1))
	}
	if len(tunnel.last) != maxConnections {
		t.Errorf("%d frames are kept", len(tunnel.last))
	}
}

func FuzzParsePacket(f *testing.F) {
	f.Add(tcpFrame(0, 1, 80, ack, 1, 2))
	f.Add(tcpFrame(0, 1, 80, ack, 1, 2)[:linkHeaders+25])
	f.Fuzz(func(t *testing.T, frame []byte) {
		p, ok := parsePacket(frame)
		if ok && p.to.Addr() != netip.AddrFrom4([4]byte(frame[linkHeaders+16:])) {
			t.Errorf("the packet goes to %v", p.to)
		}
	})
}
