// Package known has the table of the mail servers that Roster knows. It must know nothing else about them.
package known

import (
	"context"

	"roster/agent/mailserver"
	"roster/agent/mailserver/apache"
	"roster/agent/mailserver/cyrus"
	"roster/agent/mailserver/dovecot"
	"roster/agent/mailserver/postfix"
	"roster/agent/mailserver/radicale"
	"roster/agent/mailserver/stalwart"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
)

var homes = []mailserver.Home{apache.Home, cyrus.Home, dovecot.Home, postfix.Home, radicale.Home, stalwart.Home}

// Homes returns all homes, sorted by name.
func Homes() []mailserver.Home { return homes }

// Home returns the home of a daemon's server, or zero.
func Home(d *filev1.DaemonConfig) mailserver.Home {
	for _, h := range homes {
		isPreset := h.Preset != "" && h.Name == d.GetPreset()
		isDescribed := h.Describes != nil && h.Describes(d)
		if isPreset || isDescribed {
			return h
		}
	}
	return mailserver.Home{}
}

// Server returns the server of a daemon. Its driver comes first, since that may reach the running daemon.
func Server(d mailserver.Daemon) mailserver.Server {
	if h := Home(d.Config); h.New != nil {
		return mailserver.Server{d.Driver, h.New(d)}
	}
	return mailserver.Server{d.Driver}
}

// As is mailserver.As for a daemon that has no driver yet.
func As[T any](d *filev1.DaemonConfig) (T, bool) {
	return mailserver.As[T](Server(mailserver.Daemon{Config: d}))
}

// DriverFiles returns the files that a daemon's driver needs for an observation, if its home has that driver.
func DriverFiles(d *filev1.DaemonConfig) []string {
	if h := Home(d); h.Name == d.GetDriver() {
		return h.DriverFiles
	}
	return nil
}

// Discoverers returns the servers that can be discovered, by name.
func Discoverers() map[string]mailserver.Discoverer {
	all := make(map[string]mailserver.Discoverer)
	for _, h := range homes {
		if one, can := h.New(mailserver.Daemon{}).(mailserver.Discoverer); can {
			all[h.Name] = one
		}
	}
	return all
}

// Needs returns those of the host's daemons that d uses.
func Needs(d *filev1.DaemonConfig, all []*filev1.DaemonConfig) []*filev1.DaemonConfig {
	own, depends := As[mailserver.Dependent](d)
	if !depends {
		return nil
	}
	return slice.Filter(all, func(other *filev1.DaemonConfig) bool {
		return own.Needs(context.Background(), Home(other).Name, Server(mailserver.Daemon{Config: other}))
	})
}

// Callers returns the MTAs among a host's daemons. If there is none, it returns the usual Postfix, which
// may run without Roster, or be missing.
func Callers(all []*filev1.DaemonConfig) (callers []mailserver.Caller) {
	for _, d := range all {
		if caller, is := As[mailserver.Caller](d); is {
			callers = append(callers, caller)
		}
	}
	if len(callers) == 0 {
		return []mailserver.Caller{postfix.New(mailserver.Daemon{})}
	}
	return callers
}

// SessionProcesses applies to every daemon. The names of the processes show whether it fits, so a daemon
// says goodbye also if its config has no preset.
func SessionProcesses() mailserver.SessionProcesses { return dovecot.Sessions }
