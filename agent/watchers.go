package agent

import (
	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/mailserver"
	"roster/agent/mailserver/known"
	"roster/agent/watch"
	"roster/agent/watch/mailcert"
	"roster/agent/watch/queue"
	"roster/agent/watch/secretfiles"
	"roster/agent/watch/sender"
	"roster/agent/watch/timeouts"
	"roster/agent/watch/trusted"
	"roster/agent/watch/users"
	"roster/agent/watch/versions"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// watchers has every kind of watcher. Their order is that of the findings of `roster agent check`.
var watchers = []watch.Kind{
	versions.Kind,
	queue.Kind,
	mailcert.Kind,
	sender.Kind,
	trusted.Kind,
	timeouts.Kind,
	users.Kind,
	secretfiles.Kind,
}

// watchedDaemon returns what the watchers of a daemon are made from. driver is the one inside any gate.
func (a *Agent) watchedDaemon(d *filev1.DaemonConfig, spec daemon.Spec, driver daemon.Driver) watch.Daemon {
	is := watch.Daemon{
		Config: d, Spec: spec, Home: known.Home(d), Server: serverOf(a.cfg, d, spec, driver), Prober: config.NewProber(d),
		Builtin: d.GetDriver() == DriverBuiltin, LocalStore: d.GetStorage() == config.LocalStorage,
		KeepsUsers: config.KeepsUsers(a.cfg, d),
		Health:     a.monitor.Daemon(spec.Name), Wake: a.daemons[spec.Name].Wake, Host: a.watchedHost(),
	}
	is.Separate = a.cfg.Drivers[spec.Name] == nil && !is.Builtin
	if describer, can := driver.(daemon.Describer); can {
		is.Software = describer.Software()
	}
	is.WritesConfig = len(config.Commands(d)["apply"]) > 0 || is.Software.Own
	if config.IsSharedStorage(d.GetStorage()) {
		is.SharedStore = d.GetStorage()
	}
	return is
}

func (a *Agent) watchedHost() watch.Host {
	return watch.Host{
		Node: a.cfg.Node, Dir: a.cfg.Dir, BootID: bootID(a.cfg), Claims: a.claims, ProbeInterval: a.cfg.ProbeInterval,
		Balancers: a.balancers, Admission: a.header.Admission,
		Fence: a.cfg.Fence, FenceTest: a.cfg.Peers.FenceTest, FenceTimeout: a.cfg.Peers.FenceTimeout,
		ProtectPeerPorts: a.cfg.Peers.ProtectPorts,
		Callers:          func() []mailserver.Caller { return known.Callers(a.cfg.Daemons) },
		SecretFaults:     func() []error { return config.SecretFaults(a.cfg) },
		Held:             a.held, Monitor: a.monitor, AwaitFirstProbes: a.awaitFirstProbes, Ticks: a.ticks, Log: a.log,
	}
}

// welcome passes on the first answer of a member in a session.
func (a *Agent) welcome(welcome *v1.Welcome) {
	for _, list := range a.watchers {
		list.Welcome(welcome)
	}
}

// hear passes on a member's acknowledgement. The monitor gets it first.
func (a *Agent) hear(ack *v1.HeartbeatAck) {
	a.monitor.Hear(ack)
	a.witness.Hear(ack)
	if err := a.callers.Hear(ack); err != nil {
		a.log.Error("cannot save the list of balancers and verifiers", "error", err)
	}
	for _, list := range a.watchers {
		list.Hear(ack)
	}
}
