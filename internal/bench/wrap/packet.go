package wrap

import (
	"encoding/binary"
	"net/netip"
)

// The link yields frames: a header for the kernel's offloads, an Ethernet header, and an IPv4
// packet.
const (
	linkHeaders = 10 + 14
	minIPHeader = 20
	maxFrame    = linkHeaders + 1<<16
)

// packet has the fields of a frame that the tunnel needs.
type packet struct {
	from, to       netip.AddrPort // the ports are 0 unless it is TCP
	seq, ack       uint32
	isAck, isReset bool // the flags of TCP
	isOnlyAck      bool // it has no other flag, and no data
}

// parsePacket reports false if a frame is too short to have addresses.
func parsePacket(frame []byte) (p packet, ok bool) {
	const (
		protocolTCP    = 6
		minTCPHeader   = 20
		flagRST        = 0x04
		flagACK        = 0x10
		fragmentOffset = 0x1fff
	)
	if len(frame) < linkHeaders+minIPHeader {
		return packet{}, false
	}
	ip := frame[linkHeaders:]
	headerSize := 4 * int(ip[0]&0x0f)
	startsTCP := ip[9] == protocolTCP && binary.BigEndian.Uint16(ip[6:])&fragmentOffset == 0
	var fromPort, toPort uint16
	if startsTCP && len(ip) >= headerSize+minTCPHeader {
		tcp := ip[headerSize:]
		fromPort, toPort = binary.BigEndian.Uint16(tcp), binary.BigEndian.Uint16(tcp[2:])
		p.seq, p.ack = binary.BigEndian.Uint32(tcp[4:]), binary.BigEndian.Uint32(tcp[8:])
		p.isAck, p.isReset = tcp[13]&flagACK != 0, tcp[13]&flagRST != 0
		p.isOnlyAck = tcp[13] == flagACK && len(tcp) == 4*int(tcp[12]>>4)
	}
	p.from = netip.AddrPortFrom(netip.AddrFrom4([4]byte(ip[12:])), fromPort)
	p.to = netip.AddrPortFrom(netip.AddrFrom4([4]byte(ip[16:])), toPort)
	return p, true
}
