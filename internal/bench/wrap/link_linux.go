package wrap

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// mtu is that of jumbo frames. Each frame is a message, so larger ones mean fewer messages.
const mtu = 9000

// hardwareAddress is the same at all members, so they need no ARP.
var hardwareAddress = net.HardwareAddr{2, 0, 0, 0, 0, 1}

// openLink gives the thread's new network namespace a loopback, and an interface with an address.
// It returns the other end of that interface, which reads and writes frames. The two are a veth
// pair, because a TUN device needs a file that some systems reserve for root.
func openLink(address netip.Addr) (*os.File, error) {
	attrs := netlink.NewLinkAttrs()
	attrs.Name = "eth0"
	attrs.HardwareAddr = hardwareAddress
	attrs.MTU = mtu
	attrs.GSOMaxSegs = 1 // or the kernel would merge frames beyond the MTU
	inner := netlink.NewVeth(attrs)
	inner.PeerName = "tunnel"
	if err := netlink.LinkAdd(inner); err != nil {
		return nil, fmt.Errorf("cannot create a veth interface: %w", err)
	}
	outer, err := netlink.LinkByName(inner.PeerName)
	if err != nil {
		return nil, err
	}
	own := &net.IPNet{IP: address.AsSlice(), Mask: net.CIDRMask(subnet.Bits(), address.BitLen())}
	err = errors.Join(
		netlink.LinkSetUp(&netlink.Device{Name: "lo"}),
		netlink.LinkSetARPOff(inner),
		netlink.AddrAdd(inner, &netlink.Addr{IPNet: own}),
		netlink.LinkSetUp(outer),
		netlink.LinkSetUp(inner),
	)
	if err != nil {
		return nil, fmt.Errorf("cannot configure the interfaces: %w", err)
	}
	return openPacketSocket(outer.Attrs().Index)
}

// openPacketSocket returns a socket for the IPv4 frames of an interface.
func openPacketSocket(index int) (*os.File, error) {
	const bufferSize = 4 << 20 // the system may grant less
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("cannot open a packet socket: %w", err)
	}
	ipv4 := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_IP))
	err = errors.Join(
		// A veth computes no checksums. This header tells the receiver not to verify them.
		unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_VNET_HDR, 1),
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, bufferSize),
		unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: ipv4, Ifindex: index}),
	)
	if err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), "link"), nil
}
