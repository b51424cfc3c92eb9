package sockets

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"roster/agent/host/procfs"
)

// Sizes of inet_diag_req_v2, inet_diag_sockid and inet_diag_msg, of linux/inet_diag.h.
const (
	requestSize = 56
	idSize      = 48
	rowSize     = 72
)

// listFromDiag returns all sockets in a state. It uses the kernel's sock_diag. If only
// IPv6 fails, it returns the IPv4 sockets with the error.
func listFromDiag(state State, ports ...uint32) (found []Socket, err error) {
	err = eachFromDiag(nil, state, 0, func(s Socket, _ []byte) {
		if len(found) == cap(found) {
			found = slices.Grow(found, roomAfter(len(found)))
		}
		found = append(found, s)
	}, ports...)
	if len(found) > longList {
		lastLong.Store(int64(len(found)))
	}
	return found, err
}

// longList is the length from which a list is expected to become as long as lastLong.
const longList = 200

var lastLong atomic.Int64

// roomAfter returns by how many sockets a full list grows. append would copy a long list many times.
func roomAfter(length int) int {
	if length < longList {
		return 2 * length
	}
	return max(length, int(lastLong.Load()))
}

// eachFromDiag calls visit for each socket in a state, with its inet_diag_msg. That is followed
// by the attributes that the bits of extensions ask for. in selects a network namespace; nil is
// the caller's. With ports, the kernel leaves out the sockets outside their range.
func eachFromDiag(in *netlink.Config, state State, extensions byte, visit func(s Socket, row []byte), ports ...uint32) error {
	config := *cmp.Or(in, &netlink.Config{})
	config.MessageBufferSize = 32 << 10 // the kernel's largest batch of rows; its default is 4 KiB
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, &config)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} {
		ask := request(unix.SOCK_DIAG_BY_FAMILY, netlink.Dump, state, family, nil)
		ask.Data[2] = extensions
		ask.Data = append(ask.Data, portFilter(ports)...)
		if _, err := conn.Send(ask); err != nil {
			return err
		}
		for row, err := range conn.ReceiveIter() {
			if err != nil {
				return err
			}
			if len(row.Data) < rowSize {
				continue
			}
			id, inode := row.Data[4:4+idSize], binary.NativeEndian.Uint32(row.Data[rowSize-4:])
			visit(Socket{address(family, id[4:]), uint32(binary.BigEndian.Uint16(id)), strconv.FormatUint(uint64(inode), 10), family, [idSize]byte(id)}, row.Data)
		}
	}
	return nil
}

// portFilter returns an INET_DIAG_REQ_BYTECODE for the range from the lowest to the highest port.
func portFilter(ports []uint32) []byte {
	if len(ports) == 0 {
		return nil
	}
	const bytecode, atLeast, atMost = 1, 2, 3
	word := func(n uint32) []byte { return binary.NativeEndian.AppendUint16(nil, uint16(n)) }
	// A test that passes jumps 8 bytes to the next one. One that fails jumps 4 bytes beyond the end.
	return slices.Concat(word(20), word(bytecode),
		[]byte{atLeast, 8}, word(20), word(0), word(slices.Min(ports)),
		[]byte{atMost, 8}, word(12), word(0), word(slices.Max(ports)))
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

func namespacePath(pid int) string { return fmt.Sprintf("/proc/%d/ns/net", pid) }

// eachNamespace calls visit for each network namespace of this host, with a process in it. It
// stops at the first error.
func eachNamespace(visit func(pid int, in *netlink.Config) error) error {
	searched := make(map[string]bool)
	for _, pid := range procfs.PIDs() {
		name, err := os.Readlink(namespacePath(pid))
		if err != nil || searched[name] {
			continue
		}
		err = inNamespace(pid, func(pid int, in *netlink.Config) error {
			searched[name] = true
			return visit(pid, in)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// inNamespace calls visit with the network namespace of a process, unless that has ended. The
// pid 0 is the caller.
func inNamespace(pid int, visit func(pid int, in *netlink.Config) error) error {
	if pid == 0 {
		return visit(0, nil)
	}
	namespace, err := os.Open(namespacePath(pid))
	if err != nil {
		return nil
	}
	return errors.Join(visit(pid, &netlink.Config{NetNS: int(namespace.Fd())}), namespace.Close())
}

// Of linux/unix_diag.h: the sizes of unix_diag_req and unix_diag_msg, UDIAG_SHOW_PEER and
// UNIX_DIAG_PEER.
const (
	unixRequestSize, unixRowSize = 24, 16
	showPeer, peerAttribute      = 4, 2
)

// UnixPeers maps the inode of each connected Unix socket to the inode of its other end.
func UnixPeers() (map[string]string, error) {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return nil, fmt.Errorf("listing Unix sockets: %w", err)
	}
	defer func() { _ = conn.Close() }()
	data := make([]byte, unixRequestSize)
	data[0] = unix.AF_UNIX
	binary.NativeEndian.PutUint32(data[4:], 1<<Established)
	binary.NativeEndian.PutUint32(data[12:], showPeer)
	rows, err := conn.Execute(netlink.Message{Header: netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request | netlink.Dump}, Data: data})
	if err != nil {
		return nil, fmt.Errorf("listing Unix sockets: %w", err)
	}
	inode := func(b []byte) string { return strconv.FormatUint(uint64(binary.NativeEndian.Uint32(b)), 10) }
	peers := make(map[string]string)
	for _, row := range rows {
		if len(row.Data) < unixRowSize {
			continue
		}
		if peer := attribute(row.Data[unixRowSize:], peerAttribute); len(peer) == 4 {
			peers[inode(row.Data[4:])] = inode(peer)
		}
	}
	return peers, nil
}
