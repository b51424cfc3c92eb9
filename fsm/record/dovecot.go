package record

import (
	"cmp"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// MixesUsers reports whether a service is a Dovecot on a shared store, and nothing keeps other nodes
// from opening its users.
func MixesUsers(n *v1.Node, service string) bool {
	c := Claim(n, service)
	return c.GetStorage() != "" && c.GetStorage() != Local && !c.GetUserProxy() && cmp.Or(Daemon(n, c.GetDaemon()).GetSoftware(), c.GetDaemon()) == "dovecot"
}

// MixedUsers returns a warning for each store with such a Dovecot.
func MixedUsers(nodes []*v1.Node) (all []*v1.Reason) {
	for _, n := range nodes {
		for _, c := range n.GetClaims().GetServices() {
			if c.GetStorage() != "" && MixesUsers(n, c.GetName()) {
				all = append(all, reasons.New(reasons.UsersMixed, "store", c.GetStorage(), "nodes", n.GetId()))
			}
		}
	}
	return reasons.Merged(all)
}
