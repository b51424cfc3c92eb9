package traffic

import "slices"

// Fallbacks returns the servers of a backend in three groups, for a name that must never be
// empty: those that get new clients, those that are assigned, and all. A name leads to the first
// group that has an address.
func (b Backend) Fallbacks() (clients, assigned, all []Server) {
	clients = slices.DeleteFunc(slices.Clone(b.Servers), func(s Server) bool { return !s.Clients })
	assigned = slices.DeleteFunc(slices.Clone(b.Servers), func(s Server) bool { return !s.Assigned })
	return clients, assigned, b.Servers
}
