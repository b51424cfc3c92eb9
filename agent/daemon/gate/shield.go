package gate

import (
	"context"
	"net/netip"
)

// Shield refuses connections from other hosts to a port at all addresses, until the caller
// calls lift. It is for a short-lived process that cannot be told to listen on loopback.
// dir is a folder that belongs to the caller; it gives the rules their name.
func Shield(ctx context.Context, dir string, port uint16) (lift func(), err error) {
	name := tableName(dir) + "_shield"
	closed := closedAddresses{netip.AddrPortFrom(netip.Addr{}, port): "shield"}
	_, err = nft(ctx, closed.rules(name), "-f", "-")
	// If the rules stay, the next Shield replaces them.
	return func() { _, _ = nft(context.WithoutCancel(ctx), nil, "delete", "table", "inet", name) }, err
}
