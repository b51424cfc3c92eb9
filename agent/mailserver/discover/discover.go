// Package discover finds the mail daemons that run on this host, and describes them as
// parts of an agent's config. Each Kind reads the settings of its own
// daemon. The package changes nothing, and must not know members or drivers' state. Begin reading
// at Find. Linux only.
package discover

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"roster/agent/daemon/sockets"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// Daemon is a daemon that runs on this host.
type Daemon struct {
	// Config lacks what only the operator knows, such as the store.
	Config *filev1.DaemonConfig
	// Notes say what was found, and what was left out.
	Notes []string
	// Listens are the addresses of this host at which the daemon accepts connections.
	Listens []netip.AddrPort
	// UsesStore is true if it needs a store also without a service that has mailboxes.
	UsesStore bool
	// Asks are further questions for the operator. Answered may be nil, and is called if all have an answer.
	Asks     []Question
	Answered func(context.Context, []*v1.ServiceClaim)
}

// Name returns the daemon's name in the agent.
func (d *Daemon) Name() string {
	return cmp.Or(d.Config.GetName(), d.Config.GetPreset(), d.Config.GetDriver())
}

// Question asks the operator for a setting that no daemon knows.
type Question struct {
	Key, Text string
	Into      *string
}

// Questions returns what Config lacks. mailboxes is true if one of its services stores mail.
func (d *Daemon) Questions(mailboxes bool) (all []Question) {
	if mailboxes || d.UsesStore {
		all = append(all, Question{"storage", "Where are the mailboxes of " + d.Name() + ": `local`, or the name of a store that other nodes use too?", &d.Config.Storage})
	}
	return append(all, d.Asks...)
}

// LeaveOut writes the config of a daemon with unanswered questions into its notes. The others
// cannot name it in `needs` then.
func (d *Daemon) LeaveOut(missing []string, all []*Daemon) {
	d.Note("LEFT OUT: it needs --%s of `roster agent discover`. This much is known:", strings.Join(missing, ", --"))
	d.Notes = append(d.Notes, strings.Split(strings.TrimSpace(string(strictyaml.Format(d.Config))), "\n")...)
	for _, other := range all {
		other.Config.Needs = slices.DeleteFunc(other.Config.Needs, func(name string) bool { return name == d.Name() })
	}
}

// Note adds a line to Notes.
func (d *Daemon) Note(format string, args ...any) {
	d.Notes = append(d.Notes, fmt.Sprintf(format, args...))
}

// Find returns the daemons that have a service, and notes about the others. hosts are the
// addresses for a daemon that listens on all. If it is empty, they are those of this host.
func Find(ctx context.Context, kinds map[string]Kind, hosts []string) (found []*Daemon, notes []string, err error) {
	listening, err := sockets.All(sockets.Listening)
	if err != nil {
		return nil, nil, fmt.Errorf("list the ports of this host: %w", err)
	}
	all, err := processes(kinds)
	if err != nil {
		return nil, nil, err
	}
	for _, p := range all {
		d := &Daemon{Config: &filev1.DaemonConfig{Preset: p.kind}, Listens: p.listens(listening)}
		remote, needsNoTools := kinds[p.kind].(ByNetwork)
		if !d.runBy(p, listening, needsNoTools) {
			notes = append(notes, containerNotes(p, kinds[p.kind])...)
			continue
		}
		at, err := kinds[p.kind].Discover(ctx, p, d)
		if err != nil {
			return nil, nil, fmt.Errorf("%s, process %d: %w", p.kind, p.PID, err)
		}
		d.AddEndpoints(at, hosts)
		if needsNoTools {
			remote.TryEndpoints(d)
		}
		found = append(found, d)
	}
	shareServices(found)
	found = slices.DeleteFunc(found, func(d *Daemon) bool {
		if len(d.Config.GetServices()) > 0 {
			return false
		}
		notes = append(notes, fmt.Sprintf("%s runs, but has no service for Roster, which leaves it alone", d.Name()))
		notes = append(notes, d.Notes...)
		return true
	})
	return found, notes, ctx.Err()
}

// containerNotes says how to describe a daemon that is left out, since it runs in a container.
func containerNotes(p Process, kind Kind) []string {
	leftOut := fmt.Sprintf("%s runs in a container as process %d, and is left out: ", p.kind, p.PID)
	contained, hasEntry := kind.(Contained)
	if !hasEntry {
		return []string{leftOut + "describe it with `driver: external` and its `storage`"}
	}
	entry := strings.Split(strings.TrimSpace(contained.ContainerEntry()), "\n")
	return append([]string{leftOut + "add this to `daemons`, and replace the words in capitals"}, entry...)
}

// runBy names what runs the daemon. Without a unit or a container, the agent starts the
// process. It returns false for a container whose daemon cannot be described: presets need
// the daemon's tools on the host, and endpoints need published ports.
func (d *Daemon) runBy(p Process, listening []sockets.Socket, needsNoTools bool) bool {
	switch unit := p.unit(); {
	case p.contained():
		d.Note("process %d, in a container", p.PID)
		d.Config.Driver = "external"
		for _, proxy := range p.publishers() {
			d.Listens = append(d.Listens, proxy.listens(listening)...)
		}
		return needsNoTools && len(d.Listens) > 0
	case unit != "":
		d.Note("process %d, %s", p.PID, unit)
		d.Config.Systemd = &filev1.SystemdConfig{Unit: unit}
	default:
		d.Note("process %d, without a unit", p.PID)
		d.Config.Driver = "process"
	}
	return true
}

// AddEndpoints adds the services at Listens to Config. hosts are those of Find.
func (d *Daemon) AddEndpoints(at Offers, hosts []string) {
	slices.SortFunc(d.Listens, func(a, b netip.AddrPort) int { return cmp.Or(cmp.Compare(a.Port(), b.Port()), a.Compare(b)) })
	addresses := slices.Compact(d.Listens)
	// A port that does not greet takes seconds, so all are asked at once.
	answers := make([][]Offer, len(addresses))
	var asking sync.WaitGroup
	for i, address := range addresses {
		if !address.Addr().IsLoopback() {
			asking.Go(func() { answers[i] = at(address) })
		}
	}
	asking.Wait()
	for i, address := range addresses {
		// A port for this host alone, such as that of a content filter, must stay open.
		if address.Addr().IsLoopback() {
			d.Note("%s is left out: only this host reaches it", address)
			continue
		}
		found := answers[i]
		if len(found) == 0 {
			d.Note("%s is left out, and stays open: no service of Roster was found there", address)
		}
		for _, o := range found {
			if o.Service == "" {
				d.Note("%s is left out, and stays open: %s", address, o.LeftOut)
				continue
			}
			s := d.Service(o.Service)
			for _, host := range hostsAt(address, addresses, hosts) {
				if !slices.ContainsFunc(s.Endpoints, func(e *filev1.EndpointConfig) bool { return e.Host == host && e.Port == uint32(address.Port()) }) {
					s.Endpoints = append(s.Endpoints, &filev1.EndpointConfig{Host: host, Port: uint32(address.Port()), Tls: o.TLS, Path: o.Path, ProxyProtocol: o.Proxy})
				}
			}
		}
	}
}

// hostsAt returns the hosts that clients dial for a listener: one of each address family.
func hostsAt(address netip.AddrPort, all []netip.AddrPort, given []string) (hosts []string) {
	own := ownAddresses()
	if !address.Addr().IsUnspecified() {
		isOwn := func(a netip.AddrPort) bool {
			return a.Port() == address.Port() && (slices.Contains(own, a.Addr()) || slices.Contains(given, a.Addr().String()))
		}
		if !isOwn(address) && slices.ContainsFunc(all, isOwn) {
			return nil
		}
		return []string{address.Addr().String()}
	}
	if len(given) > 0 {
		return given
	}
	four, six := slices.IndexFunc(own, netip.Addr.Is4), slices.IndexFunc(own, netip.Addr.Is6)
	both := address.Addr().Is6() && !slices.Contains(all, netip.AddrPortFrom(netip.IPv4Unspecified(), address.Port())) && takesIPv4(address.Port())
	if four >= 0 && (address.Addr().Is4() || both) {
		hosts = append(hosts, own[four].String())
	}
	if six >= 0 && address.Addr().Is6() {
		hosts = append(hosts, own[six].String())
	}
	if len(own) == 0 {
		return []string{"127.0.0.1"}
	}
	return hosts
}

// Service returns a service of Config, and adds it if necessary.
func (d *Daemon) Service(name string) *filev1.ServiceConfig {
	i := slices.IndexFunc(d.Config.Services, func(s *filev1.ServiceConfig) bool { return s.GetName() == name })
	if i < 0 {
		i, d.Config.Services = len(d.Config.Services), append(d.Config.Services, &filev1.ServiceConfig{Name: name})
	}
	return d.Config.Services[i]
}

// shareServices gives each service and each name to one daemon, as a config must. A daemon
// with endpoints for a service comes before one without.
func shareServices(all []*Daemon) {
	owners, names := map[string]*Daemon{}, map[string]int{}
	for _, withEndpoints := range []bool{true, false} {
		for _, d := range all {
			for _, s := range d.Config.GetServices() {
				if owners[s.GetName()] == nil && len(s.GetEndpoints()) > 0 == withEndpoints {
					owners[s.GetName()] = d
				}
			}
		}
	}
	for _, d := range all {
		if names[d.Name()]++; names[d.Name()] > 1 {
			d.Config.Name = fmt.Sprintf("%s-%d", d.Name(), names[d.Name()])
		}
		d.Config.Services = slices.DeleteFunc(d.Config.Services, func(s *filev1.ServiceConfig) bool {
			if owners[s.GetName()] != d && len(s.GetEndpoints()) > 0 {
				d.Note("%s is left out: %s serves it too", s.GetName(), owners[s.GetName()].Name())
			}
			return owners[s.GetName()] != d
		})
	}
}
