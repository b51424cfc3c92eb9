package sockets

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	v1 "roster/proto/roster/v1"
)

const sockDestroy = 21 // SOCK_DESTROY of linux/sock_diag.h

// Destroy closes established connections at the endpoints, up to the limit most, and
// returns how many it closed. The daemon and the client both get a connection reset. It
// needs CAP_NET_ADMIN and a kernel with CONFIG_INET_DIAG_DESTROY, and CAP_SYS_ADMIN for
// connections that the host forwards to a container.
func Destroy(endpoints []*v1.Endpoint, most int) (ended int, err error) {
	return destroyExcept(endpoints, most, func(netip.Addr) bool { return false })
}

// DestroyRemote is like Destroy, but keeps connections from this host, such as probes.
func DestroyRemote(endpoints []*v1.Endpoint, most int) (ended int, err error) {
	return destroyExcept(endpoints, most, onThisHost())
}

// Remote removes the connections from this host, such as probes.
func Remote(all []Connection) []Connection {
	own := onThisHost()
	return slices.DeleteFunc(all, func(c Connection) bool { return own(c.connection().client.Addr()) })
}

func onThisHost() func(client netip.Addr) bool {
	local := localAddresses()
	return func(client netip.Addr) bool { return client.IsLoopback() || slices.Contains(local, client) }
}

func destroyExcept(endpoints []*v1.Endpoint, most int, keep func(client netip.Addr) bool) (ended int, err error) {
	all, listErr := listFromDiag(nil, Established)
	forwards, _ := listForwards() // it needs the same right as the next call
	local, forwarded := Sessions{established: all, forwards: forwards}.at(endpoints)
	local = slices.DeleteFunc(local, func(s Socket) bool { return keep(s.connection().client.Addr()) })
	forwarded = slices.DeleteFunc(forwarded, func(f forward) bool { return keep(f.client.Addr()) })
	if ended, err = destroyIn(nil, local, most); err != nil {
		return ended, err
	}
	if listErr != nil && ended < most {
		return ended, fmt.Errorf("listing connections: %w", listErr)
	}
	more, err := destroyForwarded(forwarded[:min(len(forwarded), most-ended)])
	return ended + more, err
}

// destroyForwarded closes connections in whichever network namespace of this host has them.
func destroyForwarded(forwards []forward) (ended int, err error) {
	if len(forwards) == 0 {
		return 0, nil
	}
	wanted := make(map[connection]bool)
	for _, f := range forwards {
		wanted[connection{f.server, f.client}] = true
	}
	err = eachNamespace(func(_ int, in *netlink.Config) error {
		all, _ := listFromDiag(in, Established) // without the right, the connections stay until the daemon stops
		n, err := destroyIn(in, slices.DeleteFunc(all, func(s Socket) bool { return !wanted[s.connection()] }), len(wanted))
		ended += n
		return err
	})
	return ended, err
}

// destroyIn closes sockets of a network namespace, up to the limit most.
func destroyIn(in *netlink.Config, all []Socket, most int) (ended int, err error) {
	if len(all) == 0 {
		return 0, nil
	}
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, in)
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close() }()
	for _, s := range all {
		if ended >= most {
			break
		}
		found, err := destroy(conn, s.family, s.id[:])
		if err != nil {
			return ended, err
		}
		if found {
			ended++
		}
	}
	return ended, nil
}

// CanDestroy returns why Destroy cannot work on this host, or nil.
func CanDestroy() error {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	_, err = destroy(conn, unix.AF_INET, nil) // no connection has port 0
	return err
}

// destroy closes a connection. It returns false if the connection has already
// ended.
func destroy(conn *netlink.Conn, family byte, id []byte) (bool, error) {
	_, err := conn.Execute(request(sockDestroy, netlink.Acknowledge, Established, family, id))
	switch {
	case err == nil:
		return true, nil
	case errors.Is(err, unix.ENOENT):
		return false, nil
	case errors.Is(err, unix.EPERM):
		return false, errors.New("no right to end connections of other processes; fix: run the agent as root or with CAP_NET_ADMIN")
	case errors.Is(err, unix.EOPNOTSUPP):
		return false, errors.New("the kernel cannot end connections of other processes; fix: use one with CONFIG_INET_DIAG_DESTROY")
	}
	return false, fmt.Errorf("ending a connection: %w", err)
}
