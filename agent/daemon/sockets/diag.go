package sockets

import (
	"encoding/binary"
	"net/netip"
	"strconv"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// Sizes of inet_diag_req_v2, inet_diag_sockid and inet_diag_msg, of linux/inet_diag.h.
const (
	requestSize = 56
	idSize      = 48
	rowSize     = 72
)

// listFromDiag returns all sockets in a state. It uses the kernel's sock_diag. If only
// IPv6 fails, it returns the IPv4 sockets with the error.
func listFromDiag(state State) (found []Socket, err error) {
	err = eachFromDiag(nil, state, 0, func(s Socket, _ []byte) { found = append(found, s) })
	return found, err
}

// eachFromDiag calls visit for each socket in a state, with its inet_diag_msg. That is followed
// by the attributes that the bits of extensions ask for. in selects a network namespace; nil is
// the caller's.
func eachFromDiag(in *netlink.Config, state State, extensions byte, visit func(s Socket, row []byte)) error {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, in)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} {
		ask := request(unix.SOCK_DIAG_BY_FAMILY, netlink.Dump, state, family, nil)
		ask.Data[2] = extensions
		rows, err := conn.Execute(ask)
		if err != nil {
			return err
		}
		for _, row := range rows {
			if len(row.Data) < rowSize {
				continue
			}
			id, inode := row.Data[4:4+idSize], binary.NativeEndian.Uint32(row.Data[rowSize-4:])
			visit(Socket{address(family, id[4:]), uint32(binary.BigEndian.Uint16(id)), strconv.FormatUint(uint64(inode), 10), family, [idSize]byte(id)}, row.Data)
		}
	}
	return nil
}

// request returns an inet_diag_req_v2 for TCP sockets in a state. It asks for all
// sockets of a family, or for the one with the id.
func request(kind netlink.HeaderType, flags netlink.HeaderFlags, state State, family byte, id []byte) netlink.Message {
	data := make([]byte, requestSize)
	data[0], data[1] = family, unix.IPPROTO_TCP
	binary.NativeEndian.PutUint32(data[4:], 1<<state)
	copy(data[8:], id)
	return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request | flags}, Data: data}
}

// address returns the address at the start of b, which is a part of an inet_diag_sockid.
func address(family byte, b []byte) netip.Addr {
	if family == unix.AF_INET {
		return netip.AddrFrom4([4]byte(b))
	}
	return netip.AddrFrom16([16]byte(b)).Unmap()
}

// connection identifies a TCP connection by its two ends.
type connection struct{ server, client netip.AddrPort }

func (s Socket) connection() connection {
	return connection{
		netip.AddrPortFrom(s.IP, binary.BigEndian.Uint16(s.id[:])),
		netip.AddrPortFrom(address(s.family, s.id[20:]), binary.BigEndian.Uint16(s.id[2:])),
	}
}
