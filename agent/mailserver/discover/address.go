package discover

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"syscall"

	"roster/internal/thishost"
)

// ownAddresses returns the lasting addresses that belong to this host alone, the best one first.
// Without any, it returns all: a routed host may have its only address on lo.
func ownAddresses() (own []netip.Addr) {
	for _, link := range dump(syscall.RTM_GETLINK) {
		// The address of a balancer is on an interface that does not answer ARP.
		flags := binary.NativeEndian.Uint32(link.Data[8:])
		if flags&(syscall.IFF_UP|syscall.IFF_LOOPBACK) == syscall.IFF_UP && flags&(syscall.IFF_NOARP|syscall.IFF_POINTOPOINT) != syscall.IFF_NOARP {
			own = append(own, lastingAddresses(link)...)
		}
	}
	if len(own) == 0 {
		return thishost.Addresses()
	}
	return own
}

// lastingAddresses returns those of an interface. IPv6 addresses without a network come last:
// that is the usual form of one that moves between hosts, and the kernel lists the newest first.
func lastingAddresses(link syscall.NetlinkMessage) (found []netip.Addr) {
	var single []netip.Addr
	for _, m := range dump(syscall.RTM_GETADDR) {
		bits, flags, index := m.Data[1], m.Data[2], m.Data[4:8]
		var ip netip.Addr
		attributes, _ := syscall.ParseNetlinkRouteAttr(&m) // the kernel wrote them
		for _, a := range attributes {
			if a.Attr.Type == syscall.IFA_LOCAL || a.Attr.Type == syscall.IFA_ADDRESS && !ip.IsValid() {
				ip, _ = netip.AddrFromSlice(a.Value)
			}
		}
		switch {
		case !slices.Equal(index, link.Data[4:8]), !ip.IsGlobalUnicast():
		case ip.Is6() && flags&(syscall.IFA_F_TEMPORARY|syscall.IFA_F_DEPRECATED|syscall.IFA_F_DADFAILED) != 0:
		case bits == 128:
			single = append(single, ip)
		default:
			found = append(found, ip)
		}
	}
	return append(found, single...)
}

// dump returns the kernel's list of interfaces or addresses, or nothing; see rtnetlink(7).
func dump(request int) []syscall.NetlinkMessage {
	raw, _ := syscall.NetlinkRIB(request, syscall.AF_UNSPEC)
	all, _ := syscall.ParseNetlinkMessage(raw)
	return slices.DeleteFunc(all, func(m syscall.NetlinkMessage) bool { return m.Header.Type == syscall.NLMSG_DONE })
}
