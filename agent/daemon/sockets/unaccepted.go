package sockets

import (
	"encoding/hex"

	v1 "roster/proto/roster/v1"
)

// closeWait is the state of a connection that its client has closed.
const closeWait State = 8

// Unaccepted identifies the connections to an endpoint that no process has accepted yet. They include those whose
// clients have given up. It returns nothing if the kernel does not say.
func Unaccepted(e *v1.Endpoint) (ids []string) {
	endpoints := []*v1.Endpoint{e}
	if Waiting(endpoints) == 0 { // that is much cheaper than the list of all connections
		return nil
	}
	for _, state := range []State{Established, closeWait} {
		all, _ := listFromDiag(state, e.GetPort())
		for _, s := range all {
			if s.Inode == "0" && s.Port == e.GetPort() {
				ids = append(ids, hex.EncodeToString(s.id[:]))
			}
		}
	}
	return ids
}
