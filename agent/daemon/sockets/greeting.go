package sockets

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Ungreeted returns the age of each connection to the endpoints on which the server has sent nothing
// yet. It leaves out those that this host forwards, and returns nothing if the kernel does not say.
func Ungreeted(endpoints []*v1.Endpoint) (ages []time.Duration) {
	if len(endpoints) == 0 {
		return nil
	}
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, &netlink.Config{MessageBufferSize: 32 << 10})
	if err != nil {
		return nil
	}
	defer func() { _ = conn.Close() }()
	if _, err := conn.Send(establishedAt(slice.Map(endpoints, (*v1.Endpoint).GetPort))); err != nil {
		return nil
	}
	at := matcher(endpoints)
	for message, err := range conn.ReceiveIter() {
		if err != nil {
			return nil
		}
		row := message.Data
		if len(row) < rowSize || binary.NativeEndian.Uint32(row[unacknowledgedAt:]) > 0 {
			continue
		}
		info := attribute(row[rowSize:], infoAttribute)
		if len(info) < infoSize || binary.NativeEndian.Uint64(info[bytesAckedAt:]) > 0 {
			continue
		}
		if family, id := row[0], row[4:]; at(Socket{IP: address(family, id[4:]), Port: uint32(binary.BigEndian.Uint16(id))}) {
			// Before the first data, the kernel counts this time from the handshake.
			ages = append(ages, time.Duration(binary.NativeEndian.Uint32(info[lastSentAt:]))*time.Millisecond)
		}
	}
	return ages
}

// establishedAt returns a request for the connections at some local ports, with their tcp_info. For each
// request, the kernel visits all connections of the host. So this is the older inet_diag_req, which covers
// IPv4 and IPv6 at once.
func establishedAt(ports []uint32) netlink.Message {
	const getSock, size, extensionsAt, statesAt = 18, 60, 3, 52 // TCPDIAG_GETSOCK
	data := make([]byte, size)
	data[extensionsAt] = 1 << (infoAttribute - 1)
	binary.NativeEndian.PutUint32(data[statesAt:], 1<<Established)
	return netlink.Message{Header: netlink.Header{Type: getSock, Flags: netlink.Request | netlink.Dump}, Data: append(data, anyPortFilter(ports)...)}
}

// anyPortFilter returns an INET_DIAG_REQ_BYTECODE for exactly these ports. The range from 25 to 587 would
// include all sessions of IMAP. It needs Linux 4.16.
func anyPortFilter(ports []uint32) []byte {
	const bytecode, jump, equals = 1, 1, 11
	word := func(n int) []byte { return binary.NativeEndian.AppendUint16(nil, uint16(n)) }
	// A test that passes reaches the end, or a jump to it. One that fails lands 4 bytes further: at the
	// next test, or beyond the end.
	var code []byte
	for _, port := range ports {
		if len(code) > 0 {
			code = slices.Concat([]byte{jump, 4}, word(4+len(code)), code)
		}
		code = slices.Concat([]byte{equals, 8}, word(12), word(0), word(int(port)), code)
	}
	return slices.Concat(word(4+len(code)), word(bytecode), code)
}
