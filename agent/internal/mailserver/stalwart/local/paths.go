package local

import (
	"fmt"
	"slices"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

// Paths has the URL paths of the services that can share one Stalwart listener.
var Paths = map[string]string{"jmap": "/jmap", "webdav": "/dav"}

// ShareOnePort reports whether JMAP and WebDAV have the same endpoints.
func ShareOnePort(services []*v1.ServiceClaim) bool {
	places := make(map[string][]string)
	for _, s := range services {
		for _, e := range s.GetEndpoints() {
			places[s.GetName()] = append(places[s.GetName()], fmt.Sprint(e.GetHost(), " ", e.GetPort()))
		}
		slices.Sort(places[s.GetName()])
	}
	return len(places["jmap"]) > 0 && slices.Equal(places["jmap"], places["webdav"])
}

// ClosesAlone reports whether Stalwart can refuse a service by its path,
// without a new process, while another service stays open on the same port.
func (st *Stalwart) ClosesAlone(service string) bool { return st.OnePort && Paths[service] != "" }

// OpenSharedPort opens both JMAP and WebDAV in the process's set if one of them is
// open and they share a port.
func (st *Stalwart) OpenSharedPort(want daemon.Set) {
	if st.OnePort && max(want["jmap"], want["webdav"]) == daemon.Open {
		want["jmap"], want["webdav"] = daemon.Open, daemon.Open
	}
}

// Opened returns the services whose path is not refused.
func (st *Stalwart) Opened(services []string) []string {
	want := st.Wanted()
	return slices.DeleteFunc(slices.Clone(services), func(s string) bool { return st.ClosesAlone(s) && want[s] != daemon.Open })
}

// Rule allows (200) or refuses (404) the path of a service at a listener.
type Rule struct{ Listener, Path, Status string }

// Rules returns rules that separate JMAP and WebDAV. A listener of only one
// service refuses the other's path. A shared listener refuses the services that
// are not open.
func Rules(all []Listener, services []*v1.ServiceClaim, open []string) []Rule {
	web := slices.DeleteFunc(slices.Clone(services), func(s *v1.ServiceClaim) bool { return Paths[s.GetName()] == "" })
	var found []Rule
	for _, l := range all {
		here, opened := l.services(web, open)
		for _, s := range web {
			switch name := s.GetName(); {
			case len(opened) == 0 || len(here) == 1 && here[0] == name:
			case slices.Contains(opened, name):
				found = append(found, Rule{l.Name, Paths[name], "200"})
			default:
				found = append(found, Rule{l.Name, Paths[name], "404"})
			}
		}
	}
	return found
}
