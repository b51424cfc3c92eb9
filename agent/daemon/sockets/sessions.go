package sockets

import (
	"errors"
	"slices"

	v1 "roster/proto/roster/v1"
)

// Sessions has the connections of this host at one moment, including those that it forwards
// to containers.
type Sessions struct {
	established, listening []Socket
	forwards               []forward
	// forwardsErr says why forwards could not be read.
	forwardsErr error
}

// ReadSessions lists the connections of this host.
func ReadSessions() (Sessions, error) {
	established, err := All(Established)
	listening, err2 := All(Listening)
	s := Sessions{established: established, listening: listening}
	s.forwards, s.forwardsErr = listForwards()
	return s, errors.Join(err, err2)
}

// Count returns the number of open connections at the endpoints.
func (s Sessions) Count(endpoints []*v1.Endpoint) int {
	counted := make(map[connection]bool)
	local := Among(s.established, endpoints)
	for _, one := range local {
		counted[one.connection()] = true
	}
	forwarded := slices.DeleteFunc(forwardsAt(s.forwards, endpoints), func(f forward) bool {
		return !f.open || counted[connection{f.server, f.client}]
	})
	return len(local) + len(forwarded)
}

// Shows reports whether this host has a listener or any connection at an endpoint. If not,
// and if the endpoint answers, its address is translated where this host cannot see it.
func (s Sessions) Shows(e *v1.Endpoint) bool {
	at := []*v1.Endpoint{e}
	return len(Among(s.listening, at)) > 0 || len(Among(s.established, at)) > 0 || len(forwardsAt(s.forwards, at)) > 0
}

// WouldShow reports whether this host would see a connection to an endpoint, even a translated
// one.
func (s Sessions) WouldShow(e *v1.Endpoint) bool {
	return s.forwardsErr == nil && len(Addresses(e.GetHost())) > 0
}
