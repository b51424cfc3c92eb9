// Package trusted reports which addresses a daemon trusts more than strangers, so that no balancer passes that
// trust on to its clients. It also keeps the ports closed to strangers that believe any PROXY header.
//
// The package must not know one mail server. Begin reading at Kind.
package trusted

import (
	"context"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"roster/agent/mailserver"
	"roster/agent/watch"
	"roster/internal/diagnosis"
	"roster/internal/mail/trust"
	"roster/internal/slice"
	"roster/proto/pause"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// readEvery is the pause between two questions. A Teller starts no process while its files stay the same.
const readEvery = 5 * time.Second

// Teller knows which addresses a daemon trusts.
type Teller interface {
	// Trusted returns the lists that are in force at an endpoint. A table that cannot be listed is asked about
	// the balancers. After an error, the daemon may trust more than the lists say.
	Trusted(_ context.Context, _ *v1.Endpoint, balancers []netip.Prefix) ([]List, error)
}

// List is one setting of a daemon. Networks are as in v1.TrustList.
type List struct {
	Setting  string
	Networks []string
}

// PortGuard has ports that believe the PROXY header of any host. Only a firewall rule keeps strangers out.
type PortGuard interface {
	// UnguardedPorts returns those that a stranger could reach now.
	UnguardedPorts(context.Context) []uint32
	// GuardPorts loads the rule again. It needs root's rights.
	GuardPorts(context.Context) error
}

// Admitter is a daemon whose driver makes it take the PROXY header of the hosts that have joined as a balancer.
type Admitter interface {
	// Admission says how far that is. Without this method, the daemon counts as ready for each balancer.
	Admission(context.Context) mailserver.Admission
}

// Copier has ports for the PROXY header that are copies of other ports.
type Copier interface {
	// StaleCopy returns an error if a port has changed since it was copied. Clients of a balancer would miss that change.
	StaleCopy(context.Context) error
}

// warnStaleCopy is the code of that error.
const warnStaleCopy = "HEADER_PORT_DIFFERS"

// warnOldBalancers is the code of an Admission with the wrong balancers.
const warnOldBalancers = "BALANCERS_NOT_CURRENT"

// Kind watches the daemons that have a Teller.
var Kind = watch.Kind{Open: open, Inspect: inspect}

type watcher struct {
	daemon watch.Daemon
	teller Teller
	// stale is nil unless a copy differs. outdated is nil unless the daemon stays with the wrong balancers.
	stale, outdated atomic.Pointer[v1.Notice]
}

var _ interface {
	watch.Runner
	watch.Noticer
} = (*watcher)(nil)

func open(d watch.Daemon) watch.Watcher {
	teller, knows := mailserver.As[Teller](d.Server)
	if !knows {
		return nil
	}
	return &watcher{daemon: d, teller: teller}
}

// Run implements watch.Runner.
func (w *watcher) Run(ctx context.Context) {
	for ; ctx.Err() == nil; pause.For(ctx, readEvery) {
		found := w.read(ctx)
		if len(found.GetUnguardedPorts()) > 0 {
			found.UnguardedPorts = w.guardAgain(ctx)
		}
		w.stale.Store(w.staleCopy(ctx))
		w.outdated.Store(addAdmission(found, w.admission(ctx)))
		if ctx.Err() == nil {
			w.daemon.Health.PutReport(func(r *v1.DaemonReport) { r.Trust = found })
		}
	}
}

// Notices implements watch.Noticer.
func (w *watcher) Notices() []*v1.Notice {
	return slice.Filter([]*v1.Notice{w.stale.Load(), w.outdated.Load()}, func(n *v1.Notice) bool { return n != nil })
}

func (w *watcher) admission(ctx context.Context) mailserver.Admission {
	if kept, isKept := w.daemon.Host.Admission(w.daemon.Spec.Name); isKept {
		return kept
	}
	if own, has := mailserver.As[Admitter](w.daemon.Server); has {
		return own.Admission(ctx)
	}
	joined, _ := w.daemon.Spec.Callers()
	return mailserver.Admission{Balancers: joined.Balancers}
}

// addAdmission adds an admission to a report, and returns its warning, or nil. If the daemon takes no header yet,
// the renderer reports that.
func addAdmission(to *v1.AddressTrust, a mailserver.Admission) *v1.Notice {
	to.AdmittedBalancers = slice.Map(a.Balancers, netip.Addr.String)
	if a.Obstacle == nil {
		return nil
	}
	to.AdmissionObstacle = a.Obstacle.Error()
	if !a.TakesHeader {
		return nil
	}
	return diagnosis.Of(a.Obstacle).Warning(warnOldBalancers)
}

func (w *watcher) staleCopy(ctx context.Context) *v1.Notice {
	copier, has := mailserver.As[Copier](w.daemon.Server)
	if !has {
		return nil
	}
	if err := copier.StaleCopy(ctx); err != nil {
		return diagnosis.Of(err).Warning(warnStaleCopy)
	}
	return nil
}

// guardAgain loads a firewall rule that another program has deleted. It returns the ports that stay open.
func (w *watcher) guardAgain(ctx context.Context) []uint32 {
	guard, _ := mailserver.As[PortGuard](w.daemon.Server)
	if guard.GuardPorts(ctx) == nil { // status reports the ports otherwise
		w.daemon.Log().Warn("the firewall rule for the ports with the PROXY header was missing; loaded it again")
	}
	return guard.UnguardedPorts(ctx)
}

func (w *watcher) read(ctx context.Context) *v1.AddressTrust {
	d, balancers := w.daemon, w.daemon.Host.Balancers()
	process := mailserver.WithoutHeader(d.Spec.Dir)
	found := &v1.AddressTrust{AwaitsHeader: process.PID != 0 && process.Alive()}
	for _, e := range d.Spec.Endpoints(nil) {
		if e.GetProxyProtocol() != 0 && !found.GetAwaitsHeader() {
			continue
		}
		lists, err := w.teller.Trusted(ctx, e, balancers)
		found.Incomplete = found.GetIncomplete() || err != nil
		for _, l := range lists {
			add(found, l, e.GetPort(), balancers)
		}
	}
	if guard, has := mailserver.As[PortGuard](d.Server); has {
		found.UnguardedPorts = guard.UnguardedPorts(ctx)
	}
	return found
}

// add notes that a list is in force at a port.
func add(to *v1.AddressTrust, l List, port uint32, balancers []netip.Prefix) {
	if len(l.Networks) == 0 {
		return
	}
	i := slices.IndexFunc(to.GetLists(), func(has *v1.TrustList) bool {
		return has.GetSetting() == l.Setting && slices.Equal(has.GetNetworks(), l.Networks)
	})
	if i < 0 {
		listed := slice.Filter(balancers, func(one netip.Prefix) bool { return trust.Has(l.Networks, one) })
		i, to.Lists = len(to.Lists), append(to.Lists, &v1.TrustList{Setting: l.Setting, Networks: l.Networks, Balancers: slice.Map(listed, trust.Text)})
	}
	ports := append(to.Lists[i].Ports, port)
	slices.Sort(ports)
	to.Lists[i].Ports = slices.Compact(ports)
}

func inspect(ctx context.Context, in watch.Inspection, c *filev1.DaemonCheck) {
	w, watches := open(in.Daemon).(*watcher)
	if !watches {
		return
	}
	if n := w.staleCopy(ctx); n != nil {
		c.Notices = append(c.Notices, n)
	}
	found, where := w.read(ctx), []string{"daemon", in.Spec.Name, "nodes", in.Host.Node}
	if services, setting := trust.Exposed(found, in.Spec.Services); setting != "" {
		watch.AddReason(c, true, reasons.New(reasons.DaemonTrustsBalancer, append(where, "services", reasons.List(services), "list", setting)...))
	}
	if ports := slice.Map(found.GetUnguardedPorts(), reasons.Number); len(ports) > 0 {
		watch.AddReason(c, true, reasons.New(reasons.HeaderPortUnguarded, append(where, "ports", reasons.List(ports))...))
	}
}
