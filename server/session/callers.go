package session

import (
	"slices"

	"roster/fsm"
	"roster/fsm/schema"
	v1 "roster/proto/roster/v1"
)

// callersIn returns the value of HeartbeatAck.callers.
func callersIn(state *fsm.State) *v1.Callers {
	if state.Cluster().GetSchema() < schema.Sixth {
		return nil
	}
	of := func(kind v1.TokenKind) (addresses []string) {
		for _, host := range state.TrustedHosts() {
			if host.GetKind() == kind {
				addresses = append(addresses, host.GetAddresses()...)
			}
		}
		slices.Sort(addresses)
		return slices.Compact(addresses)
	}
	return &v1.Callers{
		Balancers: of(v1.TokenKind_TOKEN_KIND_BALANCER), Verifiers: of(v1.TokenKind_TOKEN_KIND_VERIFIER),
		Epoch: state.Cluster().GetEpoch(), Index: state.Index(),
	}
}
