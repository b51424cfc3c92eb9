package config

import (
	"context"
	"fmt"
	"time"

	"roster/agent/daemon/gate"
	"roster/agent/mailserver/known"
	"roster/agent/watch/mailcert"
	"roster/internal/diagnosis"
	"roster/proto/hostport"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// gateTestTimeout limits the test of whether the gate works on this host. It is long
// because a timeout on a busy host would select another change mode, and that mode could
// restart the daemons.
const gateTestTimeout = time.Minute

// ChosenMode is the change mode of a daemon, with the reason why it was chosen.
type ChosenMode struct {
	v1.ChangeMode
	Why string
}

// ChangeModes returns the change mode of each daemon on this host, by name.
func ChangeModes(c Config) (map[string]ChosenMode, error) {
	modes, err := c.changeModes(gateWorks)
	if err != nil {
		return nil, err
	}
	return modes, c.checkReloads(modes)
}

// changeModes returns the change mode of each daemon. If the config sets none, it chooses
// the best mode that the driver and this host support. noGate returns an error if the gate
// does not work on this host. noGate is called only for daemons that could use the gate.
func (c Config) changeModes(noGate func() error) (map[string]ChosenMode, error) {
	modes := make(map[string]ChosenMode)
	for _, d := range c.Daemons {
		mode := c.changeMode(d, noGate)
		if mode.ChangeMode == v1.ChangeMode_CHANGE_MODE_GATE {
			if err := noGate(); err != nil {
				return nil, fmt.Errorf("daemon %s cannot use `change_mode: gate`: %w", NameOf(d), err)
			}
		}
		modes[NameOf(d)] = mode
	}
	return modes, nil
}

func (c Config) changeMode(d *filev1.DaemonConfig, noGate func() error) ChosenMode {
	kind := driverKinds[d.GetDriver()]
	switch {
	case d.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_GATE && d.GetPreset() != "":
		return ChosenMode{d.GetChangeMode(), "preset " + d.GetPreset() + " does it in this way"}
	case d.GetChangeMode() != v1.ChangeMode_CHANGE_MODE_UNSPECIFIED:
		return ChosenMode{d.GetChangeMode(), "the config says so"}
	case d.GetDriver() == DriverExternal:
		return ChosenMode{v1.ChangeMode_CHANGE_MODE_GATE, "the agent never starts or stops this daemon"}
	case c.Drivers[NameOf(d)] != nil, changesLive(d):
		return ChosenMode{v1.ChangeMode_CHANGE_MODE_LIVE, "the daemon itself can begin and end each service"}
	}
	why := "all its clients are on this host, and the gate lets them pass"
	if !onLoopback(d) {
		err := noGate()
		if err == nil {
			return ChosenMode{v1.ChangeMode_CHANGE_MODE_GATE, "this host can refuse new connections"}
		}
		why = err.Error()
	}
	switch {
	case kind.overlaps != nil && kind.overlaps(d):
		return ChosenMode{v1.ChangeMode_CHANGE_MODE_OVERLAP, why}
	case len(d.GetServices()) == 1:
		return ChosenMode{v1.ChangeMode_CHANGE_MODE_LIVE, "it has one service, so no other one is touched"}
	}
	return ChosenMode{v1.ChangeMode_CHANGE_MODE_RESTART, why}
}

// onLoopback reports whether all endpoints of a daemon are loopback addresses.
// Then all its clients are on this host, and the gate does not block them.
func onLoopback(d *filev1.DaemonConfig) bool {
	for _, s := range d.GetServices() {
		for _, e := range s.GetEndpoints() {
			if !hostport.IsLoopbackHost(e.GetHost()) {
				return false
			}
		}
	}
	return true
}

// gateWorks returns an error if this host's kernel cannot refuse connections.
func gateWorks() error {
	ctx, cancel := context.WithTimeout(context.Background(), gateTestTimeout)
	defer cancel()
	return gate.Works(ctx)
}

// checkReloads returns an error if a change of the services would end the sessions of a daemon. Only
// an `apply` command reloads it.
func (c Config) checkReloads(modes map[string]ChosenMode) error {
	for _, d := range c.Daemons {
		guard, mayCut := known.As[mailcert.ReloadGuard](d)
		if !mayCut || modes[NameOf(d)].ChangeMode != v1.ChangeMode_CHANGE_MODE_LIVE {
			continue
		}
		fix, err := guard.ReloadCuts(context.Background())
		if err != nil {
			return fmt.Errorf("daemon %s: whether a reload ends its sessions is not known: %w", NameOf(d), err)
		}
		if fix != "" {
			return diagnosis.Errorf("daemon %s: `apply` reloads it, which ends all sessions; fix: remove `apply`, so that the gate is used, or %s", NameOf(d), fix)
		}
	}
	return nil
}
