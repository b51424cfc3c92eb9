package gate

import (
	"context"
	"encoding/binary"
	"maps"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// reading is the content of the table in one generation of the host's rules.
type reading struct {
	generation uint32
	closed     closedAddresses
}

// closed is like list, but starts no process while no rule of the host has changed.
func (t *Table) closed(ctx context.Context) (closedAddresses, error) {
	now := generation()
	if last := t.last.Load(); last != nil && last.generation == now {
		return maps.Clone(last.closed), nil
	}
	closed, err := t.list(ctx)
	if err == nil && now != 0 {
		t.last.Store(&reading{now, maps.Clone(closed)})
	}
	return closed, err
}

// generation returns a number that the kernel raises with each change of nftables, or 0 if it is unknown.
func generation() uint32 {
	const headerSize = 4 // of nfgenmsg
	conn, err := netlink.Dial(unix.NETLINK_NETFILTER, nil)
	if err != nil {
		return 0
	}
	defer func() { _ = conn.Close() }()
	header := netlink.Header{Type: unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_GETGEN, Flags: netlink.Request}
	replies, err := conn.Execute(netlink.Message{Header: header, Data: make([]byte, headerSize)})
	if err != nil || len(replies) != 1 || len(replies[0].Data) < headerSize {
		return 0
	}
	attributes, _ := netlink.UnmarshalAttributes(replies[0].Data[headerSize:]) // after an error, there are none
	for _, a := range attributes {
		if a.Type == unix.NFTA_GEN_ID && len(a.Data) == 4 {
			return binary.BigEndian.Uint32(a.Data)
		}
	}
	return 0
}
