// Package discover finds the mail daemons that run on this host, and describes them as
// parts of an agent's config. It owns the knowledge of where each daemon keeps its
// settings. It changes nothing, and must not know members or drivers' state. Begin reading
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

	"roster/agent/daemon/preset"
	"roster/agent/daemon/sockets"
	"roster/internal/slice"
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
	// listens are the addresses of this host at which the daemon accepts connections.
	listens []netip.AddrPort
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
	s := d.Config.GetStalwart()
	if mailboxes || s != nil {
		all = append(all, Question{"storage", "Where are the mailboxes of " + d.Name() + ": `local`, or the name of a store that other nodes use too?", &d.Config.Storage})
	}
	if s != nil {
		all = append(all, Question{"admin", "What is the login of Stalwart's administrator?", &s.Admin},
			Question{"password-file", "Which file has the administrator's password?", &s.PasswordFile})
	}
	return all
}

// LeaveOut writes the config of a daemon with unanswered questions into its notes. The others
// cannot name it in `needs` then.
func (d *Daemon) LeaveOut(missing []string, all []*Daemon) {
	d.note("LEFT OUT: it needs --%s of `roster agent discover`. This much is known:", strings.Join(missing, ", --"))
	d.Notes = append(d.Notes, strings.Split(strings.TrimSpace(string(strictyaml.Format(d.Config))), "\n")...)
	for _, other := range all {
		other.Config.Needs = slices.DeleteFunc(other.Config.Needs, func(name string) bool { return name == d.Name() })
	}
}

func (d *Daemon) note(format string, args ...any) {
	d.Notes = append(d.Notes, fmt.Sprintf(format, args...))
}

// offer is a service at a port.
type offer struct {
	service string
	tls     v1.Tls
	proxy   v1.ProxyProtocol
	path    string
	// leftOut says why a port that answers has no service.
	leftOut string
}

// usualSMTP has the SMTP ports whose number says what they are for.
var usualSMTP = map[uint16]string{25: "smtp-inbound", 465: "submission", 587: "submission"}

// offers returns the services at an address where a daemon listens.
type offers func(netip.AddrPort) []offer

// reader fills in what is special about one kind of daemon.
type reader func(context.Context, process, *Daemon) (offers, error)

var readers = map[string]reader{
	"stalwart": readStalwart, "dovecot": readDovecot, "postfix": readPostfix,
	"cyrus": readCyrus, "apache": readApache, "radicale": readRadicale,
}

// Find returns the daemons that have a service, and notes about the others. hosts are the
// addresses for a daemon that listens on all. If it is empty, they are those of this host.
func Find(ctx context.Context, hosts []string) (found []*Daemon, notes []string, err error) {
	listening, err := sockets.All(sockets.Listening)
	if err != nil {
		return nil, nil, fmt.Errorf("list the ports of this host: %w", err)
	}
	all, err := processes()
	if err != nil {
		return nil, nil, err
	}
	for _, p := range all {
		d := &Daemon{Config: &filev1.DaemonConfig{Preset: p.kind}, listens: p.listens(listening)}
		if !d.runBy(p, listening) {
			notes = append(notes, fmt.Sprintf("%s runs in a container as process %d, and is left out: describe it with `driver: external`", p.kind, p.PID))
			continue
		}
		at, err := readers[p.kind](ctx, p, d)
		if err != nil {
			return nil, nil, fmt.Errorf("%s, process %d: %w", p.kind, p.PID, err)
		}
		d.addEndpoints(at, hosts)
		if p.kind == "stalwart" {
			d.tryEndpoints()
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
	addNeeds(found)
	return found, notes, ctx.Err()
}

// addNeeds writes down what each daemon needs of the others.
func addNeeds(all []*Daemon) {
	configs := slice.Map(all, func(d *Daemon) *filev1.DaemonConfig { return d.Config })
	for _, d := range all {
		for _, needed := range preset.Needs(d.Config, configs) {
			d.Config.Needs = append(d.Config.Needs, (&Daemon{Config: needed}).Name())
		}
	}
}

// runBy names what runs the daemon. Without a unit or a container, the agent starts the
// process. It returns false for a container whose daemon cannot be described: presets need
// the daemon's tools on the host, and endpoints need published ports.
func (d *Daemon) runBy(p process, listening []sockets.Socket) bool {
	switch unit := p.unit(); {
	case p.contained():
		d.note("process %d, in a container", p.PID)
		d.Config.Driver = "external"
		for _, proxy := range p.publishers() {
			d.listens = append(d.listens, proxy.listens(listening)...)
		}
		return p.kind == "stalwart" && len(d.listens) > 0
	case unit != "":
		d.note("process %d, %s", p.PID, unit)
		d.Config.Systemd = &filev1.SystemdConfig{Unit: unit}
	default:
		d.note("process %d, without a unit", p.PID)
		d.Config.Driver = "process"
	}
	return true
}

func (d *Daemon) addEndpoints(at offers, hosts []string) {
	slices.SortFunc(d.listens, func(a, b netip.AddrPort) int { return cmp.Or(cmp.Compare(a.Port(), b.Port()), a.Compare(b)) })
	addresses := slices.Compact(d.listens)
	// A port that does not greet takes seconds, so all are asked at once.
	answers := make([][]offer, len(addresses))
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
			d.note("%s is left out: only this host reaches it", address)
			continue
		}
		found := answers[i]
		if len(found) == 0 {
			d.note("%s is left out, and stays open: no service of Roster was found there", address)
		}
		for _, o := range found {
			if o.service == "" {
				d.note("%s is left out, and stays open: %s", address, o.leftOut)
				continue
			}
			s := d.service(o.service)
			for _, host := range hostsAt(address, addresses, hosts) {
				if !slices.ContainsFunc(s.Endpoints, func(e *filev1.EndpointConfig) bool { return e.Host == host && e.Port == uint32(address.Port()) }) {
					s.Endpoints = append(s.Endpoints, &filev1.EndpointConfig{Host: host, Port: uint32(address.Port()), Tls: o.tls, Path: o.path, ProxyProtocol: o.proxy})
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

func (d *Daemon) service(name string) *filev1.ServiceConfig {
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
				d.note("%s is left out: %s serves it too", s.GetName(), owners[s.GetName()].Name())
			}
			return owners[s.GetName()] != d
		})
	}
}
