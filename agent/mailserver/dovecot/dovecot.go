// Package dovecot is the home of all that Roster knows about Dovecot 2.3 and 2.4. Each file implements
// one interface of package mailserver. Only package doveconf reads the config files.
//
// The package must not know members, workers or how a daemon is started. Begin reading at Server.
package dovecot

import (
	"cmp"
	_ "embed"
	"path/filepath"
	"strings"
	"sync"

	"roster/agent/health/outcome"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver"
	"roster/agent/mailserver/dovecot/doveconf"
)

// Name is the name of the preset.
const Name = "dovecot"

//go:embed preset.yaml
var preset string

// Home is the entry for the table of mail servers.
var Home = mailserver.Home{
	Name: Name, Preset: preset,
	Executables: []string{"dovecot"}, NoHeaderHint: true,
	New: func(d mailserver.Daemon) any { return New(d) },
}

// Server is one Dovecot.
type Server struct {
	daemon mailserver.Daemon
	// conf returns the reader of its settings. The first call may ask systemd for the config file.
	conf func() *doveconf.Reader
	// outcomes judges the sessions in its log.
	outcomes *outcome.Watch
	known    knownUsers
}

// New returns the server of a daemon.
func New(d mailserver.Daemon) *Server {
	conf := func() *doveconf.Reader { return doveconf.New(configOf(d), hosttool.With(d.Runner())) }
	s := &Server{daemon: d, conf: sync.OnceValue(conf)}
	s.outcomes = outcome.New(newSessionLog(s), d.Spec.Dir)
	return s
}

// Tool returns the command that runs one of Dovecot's programs, such as doveadm, for this server.
func (s *Server) Tool(name string, args ...string) []string { return s.conf().Tool(name, args...) }

// configOf returns the config file of a Dovecot, or "" for the default one.
func configOf(d mailserver.Daemon) string {
	argv := d.Config.GetProcess().GetArgv()
	if unit := d.Config.GetSystemd().GetUnit(); unit != "" {
		_, start, _ := strings.Cut(hosttool.Unit(unit, "ExecStart")["ExecStart"], "argv[]=")
		argv = strings.Fields(start)
	}
	return cmp.Or(configIn(argv), d.Runner().Env["CONFIG_FILE"])
}

// configIn returns the file in a command such as `nice dovecot -c FILE`, or "".
func configIn(argv []string) string {
	for i, word := range argv {
		file := hosttool.Option(argv[i:], "-c")
		isVariable := strings.Contains(file, "$") // systemd shows it unexpanded
		if filepath.Base(word) == "dovecot" && !isVariable {
			return file
		}
	}
	return ""
}
