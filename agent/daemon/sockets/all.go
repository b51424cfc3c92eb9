package sockets

// All returns the sockets in this network namespace that are in a state, at any port.
func All(state State) ([]Socket, error) {
	all, err := listFromDiag(state)
	if err != nil {
		return listFromProc(state)
	}
	return all, nil
}
