// Package known has the table of the mail servers that Roster knows. It must know nothing else about them.
package known

import (
	"roster/agent/internal/dovecot"
	"roster/agent/internal/mailserver"
	"roster/agent/internal/postfix"
)

var homes = map[string]func(mailserver.Daemon) mailserver.Server{
	dovecot.Name: func(d mailserver.Daemon) mailserver.Server { return dovecot.New(d) },
	postfix.Name: func(d mailserver.Daemon) mailserver.Server { return postfix.New(d) },
}

// Server returns the server of a daemon. A driver stands for a server that has no home.
func Server(d mailserver.Daemon) mailserver.Server {
	if open, has := homes[d.Config.GetPreset()]; has {
		return open(d)
	}
	return d.Driver
}
