package announce

import (
	"slices"

	"roster/internal/mail/trust"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// reportsAdmission is the capability from which an agent says for which balancers a daemon is ready.
const reportsAdmission = 6

// Unready is a daemon that is not ready for this host as a balancer.
type Unready struct {
	Node, Daemon string
	// Obstacle says why that will not change without the operator. It is empty while the agent works on it.
	Obstacle string
	// LosesClients is true if the balancer would send clients to a port that refuses it.
	LosesClients bool
}

// Unready returns the daemons that are not ready for all addresses of this host.
func (r Result) Unready() (all []Unready) {
	for _, b := range r.Traffic.GetBackends() {
		for _, s := range b.GetServers() {
			if !trust.NeedsHeader(b.GetService()) || r.isReady(s) {
				continue
			}
			i := slices.IndexFunc(all, func(u Unready) bool { return u.Node == s.GetNode() && u.Daemon == s.GetDaemon() })
			if i < 0 {
				i = len(all)
				all = append(all, Unready{Node: s.GetNode(), Daemon: s.GetDaemon(), Obstacle: s.GetTrust().GetAdmissionObstacle()})
			}
			takesHeader := slices.ContainsFunc(s.GetEndpoints(), func(e *v1.Endpoint) bool { return e.GetProxyProtocol() != 0 })
			all[i].LosesClients = all[i].LosesClients || takesHeader && s.GetGetsClients()
		}
	}
	return all
}

// isReady reports whether the balancer has nothing to wait for at a server.
func (r Result) isReady(s *v1.BackendServer) bool {
	isRemote := slices.ContainsFunc(s.GetEndpoints(), func(e *v1.Endpoint) bool { return hostport.Machine(e.GetHost()) != "" })
	canAnswer := s.GetAgentCapability() >= reportsAdmission && s.GetVerdict() != v1.Verdict_VERDICT_SILENT
	if !isRemote || !canAnswer || !trust.IsReported(s) {
		return true
	}
	isMissing := func(address string) bool { return !slices.Contains(s.GetTrust().GetAdmittedBalancers(), address) }
	return !slices.ContainsFunc(r.Addresses, isMissing)
}
