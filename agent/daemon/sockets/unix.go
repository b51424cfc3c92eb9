package sockets

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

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
