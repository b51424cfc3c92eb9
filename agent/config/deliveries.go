package config

import (
	"context"
	"slices"

	"roster/agent/mailserver"
	"roster/agent/mailserver/known"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// An MTA that delivers into the mailboxes of its own host serves only their store. If it took the mail of
// another store, the recipients would never see that mail.

// deliveries returns the store into which each MTA delivers on this host, by the daemon's name.
func deliveries(daemons []*filev1.DaemonConfig) map[string]string {
	stores, keepers := map[string]string{}, slice.Filter(daemons, takesDeliveries)
	for _, d := range daemons {
		if len(keepers) == 0 || keepsMailboxes(d) || d.GetRoutesMail() {
			continue
		}
		needed := slice.Filter(keepers, func(keeper *filev1.DaemonConfig) bool { return slices.Contains(d.GetNeeds(), NameOf(keeper)) })
		delivers := len(needed) > 0
		if server, knows := known.As[mailserver.Deliverer](d); knows {
			delivers = server.DeliversOnHost(context.Background())
		}
		if delivers {
			stores[NameOf(d)] = slices.Concat(needed, keepers)[0].GetStorage()
		}
	}
	return stores
}

// takesDeliveries reports whether a daemon has mailboxes that an MTA may fill. WebDAV has only files.
func takesDeliveries(d *filev1.DaemonConfig) bool {
	return slices.ContainsFunc(d.GetServices(), func(s *filev1.ServiceConfig) bool {
		return slices.Contains([]string{"imap", "pop3", "jmap", "lmtp"}, s.GetName())
	})
}

// routesMail checks the key `routes_mail`.
func (c *checker) routesMail(d *filev1.DaemonConfig, at strictyaml.Path) {
	if d.GetRoutesMail() && keepsMailboxes(d) {
		c.add(at.To("routes_mail"), "move it to the entry of your MTA", "daemon %s does more than pass mail on", NameOf(d))
	}
}
