package sockets

import (
	"errors"
	"fmt"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	v1 "roster/proto/roster/v1"
)

const sockDestroy = 21 // SOCK_DESTROY of linux/sock_diag.h

// Destroy closes established connections at the endpoints, up to the limit most, and
// returns how many it closed. The daemon and the client both get a connection reset. It
// needs CAP_NET_ADMIN and a kernel with CONFIG_INET_DIAG_DESTROY.
func Destroy(endpoints []*v1.Endpoint, most int) (ended int, err error) {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close() }()
	all, listErr := listFromDiag(Established)
	for _, s := range Among(all, endpoints) {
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
	if listErr != nil && ended < most {
		return ended, fmt.Errorf("listing connections: %w", listErr)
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
