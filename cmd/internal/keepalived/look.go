package keepalived

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"
)

const (
	// lookFor is longer than the kernel needs to find that no host has an address. That takes 3 s.
	lookFor = 5 * time.Second
	// firstID is the router id of the first shared address in a network.
	firstID = 74
)

// sighting is what a host has found out about an address, and about the other users of VRRP in its network.
type sighting struct {
	isFree  bool
	adverts []advert
}

// advert is the message that the host with a shared address sends regularly.
type advert struct {
	version, id uint8
	addresses   []netip.Addr
}

// chooseID returns the router id of the balancer that has the address, or a free one. A host that has the
// address and is not heard would keep it, and clients would then reach either host by chance.
func (s sighting) chooseID(shared netip.Addr) (uint8, error) {
	for _, a := range s.adverts {
		if a.version == 3 && slices.Equal(a.addresses, []netip.Addr{shared}) {
			return a.id, nil
		}
	}
	if !s.isFree {
		return 0, fmt.Errorf("%s %w by another host, which does not offer to share it\n  fix: choose a free address; if that host is "+
			"the other balancer, run the same command there, and let VRRP (IP protocol 112, multicast) pass between both", shared, ErrInUse)
	}
	for id := uint8(firstID); id < math.MaxUint8; id++ {
		if !slices.ContainsFunc(s.adverts, func(a advert) bool { return a.id == id }) {
			return id, nil
		}
	}
	return 0, errors.New("this network has no free router id for VRRP\n  fix: write keepalived's config yourself")
}

// look tries to reach an address, and listens for adverts meanwhile.
func look(ctx context.Context, device *net.Interface, shared netip.Addr) (s sighting, _ error) {
	network, group := "ip4:112", "224.0.0.18"
	if shared.Is6() {
		network, group = "ip6:112", "ff02::12"
	}
	// The host gets a group's packets while any of its sockets is a member.
	member, err := net.ListenMulticastUDP("udp", device, &net.UDPAddr{IP: net.ParseIP(group)})
	if err != nil {
		return s, fmt.Errorf("listen for VRRP on %s: %w", device.Name, err)
	}
	defer func() { _ = member.Close() }()
	conn, err := net.ListenPacket(network, "")
	if err != nil {
		return s, fmt.Errorf("listen for VRRP: %w", err)
	}
	defer func() { _ = conn.Close() }()

	isFree := make(chan bool, 1)
	go func() { isFree <- nobodyHas(ctx, shared) }()
	s.adverts, err = readAdverts(conn, shared.BitLen()/8)
	s.isFree = <-isFree
	return s, errors.Join(err, ctx.Err())
}

// nobodyHas reports whether no host answers for an address of this network. A host that drops the connection
// has still told its link address, so the attempt then runs into its time limit.
func nobodyHas(ctx context.Context, address netip.Addr) bool {
	const discardPort = 9
	conn, err := (&net.Dialer{Timeout: lookFor}).DialContext(ctx, "tcp", netip.AddrPortFrom(address, discardPort).String())
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.EHOSTUNREACH)
}

func readAdverts(conn net.PacketConn, addressSize int) (all []advert, _ error) {
	if err := conn.SetReadDeadline(time.Now().Add(lookFor)); err != nil {
		return nil, err
	}
	packet := make([]byte, math.MaxUint16)
	for {
		size, _, err := conn.ReadFrom(packet)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return all, nil
		} else if err != nil {
			return nil, fmt.Errorf("listen for VRRP: %w", err)
		}
		if a, isValid := parseAdvert(packet[:size], addressSize); isValid {
			all = append(all, a)
		}
	}
}

// parseAdvert reads the fields that versions 2 and 3 share (RFC 9568, section 5.1).
func parseAdvert(packet []byte, addressSize int) (a advert, isValid bool) {
	const headerSize = 8
	if len(packet) < headerSize || len(packet) < headerSize+int(packet[3])*addressSize {
		return a, false
	}
	a.version, a.id = packet[0]>>4, packet[1]
	for raw := range slices.Chunk(packet[headerSize:headerSize+int(packet[3])*addressSize], addressSize) {
		address, _ := netip.AddrFromSlice(raw)
		a.addresses = append(a.addresses, address)
	}
	return a, true
}
