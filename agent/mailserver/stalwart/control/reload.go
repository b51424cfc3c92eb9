package control

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	"roster/internal/mail/taskreload"
)

// A task moves by a reload, which one wrong setting makes fail. No reload is harmless enough for a test: that
// of a serving process publishes all saved settings, and each start of a helper locks the search tables.
// So the agent only repeats the lookups of host names that a reload needs.
const (
	// lookUpEvery is the pause between two lookups of the same names.
	lookUpEvery = time.Minute
	// lookUpWithin allows for one name server that does not answer.
	lookUpWithin = 15 * time.Second
)

// namedHost is a host that a setting names.
type namedHost struct{ setting, name string }

// hostsOfReload returns the hosts that each reload looks up. A milter counts even if it is off.
func (a api) hostsOfReload(ctx context.Context) (hosts []namedHost, err error) {
	milters, err := a.List(ctx, registry.Milter)
	if err != nil {
		return nil, err
	}
	for _, milter := range milters {
		hosts = append(hosts, namedHost{"MtaMilter", milter.Text("host")})
	}
	pyzor, err := a.Singleton(ctx, registry.Pyzor)
	if pyzor.Has("enable") {
		hosts = append(hosts, namedHost{"SpamPyzor", pyzor.Text("host")})
	}
	return hosts, err
}

// lookUp returns a refusedReloadError for the first host that has no address.
func lookUp(ctx context.Context, hosts []namedHost) error {
	for _, host := range hosts {
		within, cancel := context.WithTimeout(ctx, lookUpWithin)
		_, err := net.DefaultResolver.LookupHost(within, strings.Trim(host.name, "[]"))
		cancel()
		if err != nil { // its text has the resolver's address, and would differ between nodes
			return refusedReloadError{fmt.Errorf("%s names %s, for which this host finds no address", host.setting, host.name)}
		}
	}
	return nil
}

// ObserveReload warns of a setting that has failed the last move of a task, or would fail the next one.
func (ctl *Control) ObserveReload(ctx context.Context, p local.Process, o *daemon.Observation) {
	if !ctl.SwitchesTasks(p) {
		return
	}
	a := ctl.processAPI(ctx, p)
	if !ctl.IsForeign() { // a container may know names that its host does not
		if hosts, err := a.hostsOfReload(ctx); err == nil { // the check reports a lost store
			test := func(ctx context.Context) (time.Duration, error) { return lookUpEvery, lookUp(ctx, hosts) }
			_ = ctl.lookups.latest(ctx, fmt.Sprint(hosts), test) // the last result holds until the new one is there
		}
	}
	fault := ctl.lookups.result()
	a.tasks.Lock()
	defer a.tasks.Unlock()
	if fault == nil && errors.As(a.tasks.failure, new(refusedReloadError)) {
		fault = a.tasks.failure
	}
	o.AddAdvice(taskreload.Fails, fault)
}

// refusedReloadError has an answer that names the first wrong setting.
type refusedReloadError struct{ answer error }

func (e refusedReloadError) Error() string { return e.Unwrap().Error() }

func (e refusedReloadError) Unwrap() error {
	return diagnosis.Errorf("a wrong setting keeps tasks from moving: %s; fix: correct or delete that setting in Stalwart", diagnosis.Of(e.answer))
}

// reloadForTasks is applySettings, with a refusedReloadError for a wrong setting.
func (a api) reloadForTasks(ctx context.Context) error {
	err := a.Reload(ctx)
	if errors.Is(err, registry.ErrDeclined) {
		return refusedReloadError{err}
	}
	return err
}
