package sockets

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"

	"github.com/mdlayher/netlink"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	v1 "roster/proto/roster/v1"
)

// Visit is a connection of a client, open or ended.
type Visit struct {
	// Server is the address that the client dialed.
	Client, Server netip.AddrPort
	// Serial tells apart connections between the same addresses. It is 0 if the host forwards
	// the connection.
	Serial uint64
	Ended  bool
	// Bytes and Segments count the client's data. They are known only from Ends.
	Bytes    uint64
	Segments uint32
}

func visitOf(s Socket) Visit {
	const cookieAt = 40 // in inet_diag_sockid
	c := s.connection()
	return Visit{Client: c.client, Server: c.server, Serial: binary.NativeEndian.Uint64(s.id[cookieAt:])}
}

// Visits returns the open connections at all ports. Of those that the host forwards, it also
// returns the ones that have ended in the last seconds, because Ends does not see them.
func (s Sessions) Visits() []Visit {
	all := make([]Visit, 0, len(s.established)+len(s.forwards))
	for _, one := range s.established {
		if one.family != 0 { // it is 0 without sock_diag
			all = append(all, visitOf(one))
		}
	}
	var local []netip.Addr
	if len(s.forwards) > 0 {
		local = localAddresses()
	}
	for _, f := range s.forwards {
		dialed := netip.AddrPortFrom(f.dialed.IP, uint16(f.dialed.Port))
		if dialed.Port() != f.server.Port() || !slices.Contains(local, f.server.Addr()) {
			all = append(all, Visit{Client: f.client, Server: dialed, Ended: !f.open})
		}
	}
	return all
}

// Dialed returns a function that reports whether an address belongs to one of the endpoints. That
// function is not safe for concurrent use.
func Dialed(endpoints []*v1.Endpoint) func(netip.AddrPort) bool {
	at := matcher(endpoints)
	return func(a netip.AddrPort) bool { return at(Socket{IP: a.Addr(), Port: uint32(a.Port())}) }
}

// Ends receives each TCP connection of this network namespace when it ends. It needs no rights.
type Ends struct{ conn *netlink.Conn }

// WatchEnds begins to receive connections that end.
func WatchEnds() (*Ends, error) {
	const groups = 1<<0 | 1<<2 // SKNLGRP_INET_TCP_DESTROY and SKNLGRP_INET6_TCP_DESTROY
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, &netlink.Config{Groups: groups})
	if err != nil {
		return nil, fmt.Errorf("watching connections: %w", err)
	}
	_ = conn.SetReadBuffer(8 << 20) // a smaller buffer only loses more in a storm
	return &Ends{conn}, nil
}

// OnlyAt makes the kernel leave out the connections of other local ports. Otherwise each connection
// of the host, such as one to a database, wakes the caller. If the kernel refuses a filter that
// long, all connections arrive.
//
// If the endpoints have one address, and that is in 127.0.0.0/8, it also leaves
// out the rest of this network. Agents that share a host have one such address each.
func (e *Ends) OnlyAt(ports []uint16, addresses []netip.Addr) {
	const localPortAt, localAddressAt = unix.NLMSG_HDRLEN + 4, unix.NLMSG_HDRLEN + 8 // in inet_diag_msg
	var program []bpf.Instruction
	if len(addresses) == 1 && addresses[0].Is4() && addresses[0].IsLoopback() {
		program = []bpf.Instruction{
			bpf.LoadAbsolute{Off: localAddressAt, Size: 4},
			bpf.JumpIf{Cond: bpf.JumpEqual, Val: binary.BigEndian.Uint32(addresses[0].AsSlice()), SkipTrue: 3},
			bpf.LoadAbsolute{Off: localAddressAt, Size: 1},
			bpf.JumpIf{Cond: bpf.JumpEqual, Val: 127, SkipFalse: 1},
			bpf.RetConstant{},
		}
	}
	program = append(program, bpf.LoadAbsolute{Off: localPortAt, Size: 2})
	for _, port := range ports {
		program = append(program, bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(port), SkipFalse: 1}, bpf.RetConstant{Val: math.MaxUint32})
	}
	filter, err := bpf.Assemble(append(program, bpf.RetConstant{}))
	if err != nil || len(filter) > unix.BPF_MAXINSNS || e.conn.SetBPF(filter) != nil {
		_ = e.conn.RemoveBPF() // it fails if there was none
	}
}

// Next waits for connections that have ended. If they end faster than the caller reads them, some
// are lost.
func (e *Ends) Next() ([]Visit, error) {
	const dataSegmentsAt = 152 // in tcp_info
	rows, err := e.conn.Receive()
	if err != nil && !errors.Is(err, unix.ENOBUFS) {
		return nil, fmt.Errorf("watching connections: %w", err)
	}
	var all []Visit
	for _, row := range rows {
		if len(row.Data) < rowSize {
			continue
		}
		family, id := row.Data[0], row.Data[4:4+idSize]
		v := visitOf(Socket{IP: address(family, id[4:]), family: family, id: [idSize]byte(id)})
		if info := attribute(row.Data[rowSize:], infoAttribute); len(info) >= dataSegmentsAt+4 {
			v.Bytes, v.Segments = binary.NativeEndian.Uint64(info[bytesReceivedAt:]), binary.NativeEndian.Uint32(info[dataSegmentsAt:])
		}
		if v.Ended = true; v.Client.Port() != 0 { // a listener has no client
			all = append(all, v)
		}
	}
	return all, nil
}

// Close makes Next return an error.
func (e *Ends) Close() error { return e.conn.Close() }
