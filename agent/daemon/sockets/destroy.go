package sockets

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"roster/internal/diagnosis"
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
	all, err := listConnections(endpoints)
	if err != nil {
		return 0, err
	}
	return reset(slices.DeleteFunc(all, func(c Connection) bool { return keep(c.connection().client.Addr()) }), most)
}

// Reset closes connections, with the needs of Destroy.
func Reset(all []Connection) error {
	_, err := reset(all, len(all))
	return err
}

// reset closes connections, up to the limit most, in the network namespace that each one has.
func reset(all []Connection, most int) (ended int, err error) {
	byNamespace := make(map[int][]Socket)
	for _, c := range all {
		byNamespace[c.namespace] = append(byNamespace[c.namespace], c.Socket)
	}
	for pid, some := range byNamespace {
		err = errors.Join(err, inNamespace(pid, func(_ int, in *netlink.Config) error {
			n, err := destroyIn(in, some, most-ended)
			ended += n
			return err
		}))
	}
	return ended, err
}

// destroyIn closes sockets of a network namespace, up to the limit most.
func destroyIn(in *netlink.Config, all []Socket, most int) (ended int, err error) {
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
		return false, diagnosis.Errorf("no right to end connections of other processes; fix: run the agent as root or with CAP_NET_ADMIN")
	case errors.Is(err, unix.EOPNOTSUPP):
		return false, diagnosis.Errorf("the kernel cannot end connections of other processes; fix: use one with CONFIG_INET_DIAG_DESTROY")
	}
	return false, fmt.Errorf("ending a connection: %w", err)
}

// DestroyOutgoing is like Destroy, for the connections that this host has opened to some addresses.
func DestroyOutgoing(to func(netip.AddrPort) bool) error {
	found, err := connectionsIn(0, nil, func(s Socket) bool { return to(s.connection().client) })
	return errors.Join(err, Reset(found))
}
