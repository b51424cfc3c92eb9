package config

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	traits "roster/internal/mail/service"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Claims returns the description of the node that the agent sends to members.
// modes has the change mode of each daemon.
func Claims(c Config, modes map[string]ChosenMode) *v1.NodeClaims {
	claims := cmp.Or(proto.CloneOf(c.Claims), &v1.NodeClaims{})
	claims.Mode = cmp.Or(claims.GetMode(), v1.AgentMode_AGENT_MODE_ACT)
	claims.Services, claims.BalancerAddress = nil, c.Balancer.GetListen()
	for _, d := range c.Daemons {
		always, tasks := alwaysOn(d), tasksOf(d)
		for _, s := range d.GetServices() {
			isTask := slices.Contains(tasks, s.GetName()) && len(s.GetEndpoints()) == 0
			// The gate cannot stop a service that has no port.
			unstoppable := !isTask && len(s.GetEndpoints()) == 0 && hasFixedServices(d, modes[NameOf(d)].ChangeMode)
			claim := &v1.ServiceClaim{
				Name: s.GetName(), Daemon: NameOf(d), Driver: d.GetDriver(), ChangeMode: modes[NameOf(d)].ChangeMode,
				NeverStop:  slices.Contains(c.NeverStop, s.GetName()),
				LocalQueue: traits.Of(s.GetName()).Queues && !IsSharedStorage(d.GetStorage()),
				Task:       isTask,
				AlwaysOn:   slices.Contains(always, s.GetName()) || unstoppable,
			}
			if keepsMailboxes(d) {
				claim.Storage, claim.UserProxy = d.GetStorage(), d.GetUserProxy()
			}
			claim.DeliversTo = c.Deliveries[NameOf(d)]
			for _, e := range s.GetEndpoints() {
				claim.Endpoints = append(claim.Endpoints, &v1.Endpoint{
					Service: s.GetName(), Node: c.Node, Host: e.GetHost(), Port: e.GetPort(), Path: e.GetPath(),
					Tls: cmp.Or(e.GetTls(), v1.Tls_TLS_NONE), ProxyProtocol: e.GetProxyProtocol(),
				})
			}
			claims.Services = append(claims.Services, claim)
		}
	}
	return claims
}

// LocalStorage means that only this node can read the mailboxes.
const LocalStorage = "local"

// IsSharedStorage reports whether other nodes can reach a store too.
func IsSharedStorage(storage string) bool { return storage != "" && storage != LocalStorage }

// keepsMailboxes reports whether a daemon stores mail, rather than only passing it on.
func keepsMailboxes(d *filev1.DaemonConfig) bool {
	return slices.ContainsFunc(d.GetServices(), func(s *filev1.ServiceConfig) bool { return !traits.Of(s.GetName()).Queues })
}
