package local

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/agent/daemon"
	"roster/internal/mail/service"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Each listener for HTTP answers the paths of all web services. Rules in Stalwart's settings make it refuse some.
//
// The paths of Exchange stay open wherever JMAP is open. If no node has the service exchange, balancers
// send its clients to the nodes of JMAP. An agent cannot tell whether they do, and a refusal would fail these clients.

// PathConditions has, for each web service, the expression that is true for its paths.
var PathConditions = map[string]string{
	"jmap":           "starts_with(path, '/jmap')",
	"webdav":         "starts_with(path, '/dav')",
	service.Exchange: fmt.Sprintf("matches('(?i)^(%s)(/|$)', path)", strings.Join(service.ExchangeFolders(), "|")),
}

// WebServices returns the services that have paths, sorted.
func WebServices() []string { return slices.Sorted(maps.Keys(PathConditions)) }

// answers reports whether a listener that has some services answers the paths of a service.
func answers(has []string, name string) bool {
	return slices.Contains(has, name) || name == service.Exchange && slices.Contains(has, "jmap")
}

// OnOnePort returns the web services that have the same endpoints as another one, sorted.
func OnOnePort(services []*v1.ServiceClaim) (shared []string) {
	byPlaces := make(map[string][]string)
	for _, name := range WebServices() {
		endpoints := slice.Find(services, (*v1.ServiceClaim).GetName, name).GetEndpoints()
		places := slice.Map(endpoints, func(e *v1.Endpoint) string { return fmt.Sprint(e.GetHost(), " ", e.GetPort()) })
		slices.Sort(places)
		key := strings.Join(places, ",")
		byPlaces[key] = append(byPlaces[key], name)
		if key != "" && len(byPlaces[key]) > 1 {
			shared = byPlaces[key]
		}
	}
	return shared
}

// ClosesAlone reports whether Stalwart can refuse a service by its paths,
// without a new process, while another service stays open on the same port.
func (st *Stalwart) ClosesAlone(name string) bool { return slices.Contains(st.OnePort, name) }

// OpenSharedPort opens all services of the shared port in a set, if one of them is open.
func (st *Stalwart) OpenSharedPort(want daemon.Set) {
	if slices.ContainsFunc(st.OnePort, func(name string) bool { return want[name] == daemon.Open }) {
		for _, name := range st.OnePort {
			want[name] = daemon.Open
		}
	}
}

// NeedsNoProcess reports whether a service starts and stops without a new process: a task does, and so
// does exchange on the port of another service. The driver of the processes must not see such a service.
// Otherwise it would replace a process that is older than the service's entry in the config.
func (st *Stalwart) NeedsNoProcess(name string) bool {
	return IsTask(name) || name == service.Exchange && st.ClosesAlone(name)
}

// ObserveSharedPort gives exchange the state of the port that it shares.
func (st *Stalwart) ObserveSharedPort(o daemon.Observation) {
	if !st.ClosesAlone(service.Exchange) {
		return
	}
	other := slices.IndexFunc(st.OnePort, func(name string) bool { return name != service.Exchange })
	port := o.Services[st.OnePort[other]]
	if port.Mode != daemon.Open && o.Running {
		port.Mode = st.Mode(service.Exchange, false)
	}
	o.Services[service.Exchange] = port
}

// ToRefuse returns the services of the shared port whose paths the process must refuse now.
func (st *Stalwart) ToRefuse() []string {
	open := st.openWebServices()
	return slice.Filter(st.OnePort, func(name string) bool { return !answers(open, name) })
}

// OffWithOpenPaths returns the services of the shared port that are not wanted, and whose paths
// stay open for another service.
func (st *Stalwart) OffWithOpenPaths() []string {
	open := st.openWebServices()
	return slice.Filter(st.OnePort, func(name string) bool { return answers(open, name) && !slices.Contains(open, name) })
}

func (st *Stalwart) openWebServices() []string {
	want := st.Wanted()
	return slice.Filter(WebServices(), func(name string) bool { return want[name] == daemon.Open })
}

// Refusal says that a listener refuses the paths of a service.
type Refusal struct{ Listener, Service string }

// Refusals returns what keeps the ports of the web services apart: a listener refuses each service that the
// config has only at other listeners.
func Refusals(all []Listener, services []*v1.ServiceClaim) (found []Refusal) {
	web := slice.Filter(services, func(s *v1.ServiceClaim) bool { return PathConditions[s.GetName()] != "" })
	for _, l := range all {
		here, _ := l.services(web, nil)
		for _, s := range web {
			if len(here) > 0 && !answers(here, s.GetName()) {
				found = append(found, Refusal{l.Name, s.GetName()})
			}
		}
	}
	return found
}
