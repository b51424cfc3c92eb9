package explain

import (
	"net/netip"

	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// Fault returns what is equal in the messages of all nodes with the same fault. n may be nil.
func Fault(n *v1.Node, message diagnosis.Text) string {
	own := []string{n.GetId()}
	if address, err := netip.ParseAddrPort(n.GetAddress()); err == nil {
		own = append(own, address.Addr().String())
	}
	for _, c := range n.GetClaims().GetServices() {
		for _, e := range c.GetEndpoints() {
			own = append(own, e.GetHost())
		}
	}
	return diagnosis.SharedFault(message, own)
}
