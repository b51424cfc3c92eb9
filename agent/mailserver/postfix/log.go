package postfix

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"roster/agent/health/envelope"
	"roster/agent/health/filetrial"
	"roster/agent/health/outcome"
	"roster/agent/host/logtail"
	"roster/agent/mailserver/postfix/postconf"
	"roster/internal/thishost"
)

// This file finds Postfix's log, and the service of each smtpd in it. log_sessions.go reads the lines.

// Locate implements outcome.Log.
func (l *sessionLog) Locate(ctx context.Context) (outcome.Source, error) {
	conf := l.server.conf()
	main, err := conf.Main(ctx)
	if err != nil {
		return outcome.Source{}, err
	}
	names, err := l.server.logNames(ctx, main)
	if err != nil {
		return outcome.Source{}, err
	}
	l.names, l.own = names, thishost.Addresses()
	owner, _ := filetrial.Account(main["mail_owner"], "") // Postfix does not run without it
	return outcome.Source{
		PIDFile: filepath.Join(main["queue_directory"], main["process_id_directory"], "master.pid"),
		Place: func(pid int) logtail.Place {
			if path := main["maillog_file"]; path != "" {
				return logtail.File(path, pid)
			}
			return logtail.Syslog(strings.ToLower(main["syslog_facility"]), owner.UID)
		},
	}, nil
}

// logNames has the names under which the programs of one Postfix log, such as postfix/submission/smtpd.
type logNames struct {
	// programs has master, smtpd or cleanup for each name.
	programs map[string]string
	// entries has the entries of master.cf for each name of an smtpd.
	entries map[string][]smtpdEntry
}

// smtpdEntry is an entry of master.cf. service is empty for a port that no service has, as that behind a filter.
type smtpdEntry struct{ name, service string }

func (s *Server) logNames(ctx context.Context, main postconf.Values) (logNames, error) {
	all, err := s.conf().Services(ctx)
	if err != nil {
		return logNames{}, err
	}
	services, err := s.servicesOfEntries(ctx)
	if err != nil {
		return logNames{}, err
	}
	names := logNames{map[string]string{main["syslog_name"] + "/master": "master"}, map[string][]smtpdEntry{}}
	for _, entry := range all {
		if entry.Program != "smtpd" && entry.Program != "cleanup" {
			continue
		}
		values := main
		if name, has := entry.Options["syslog_name"]; has {
			name = strings.NewReplacer("$service_name", entry.Name, "${service_name}", entry.Name).Replace(name) // postconf cannot
			own := postconf.Service{Options: postconf.Values{"syslog_name": name}}
			if values, err = s.conf().Of(ctx, own); err != nil {
				return logNames{}, err
			}
		}
		name := values["syslog_name"] + "/" + entry.Program
		names.programs[name] = entry.Program
		names.entries[name] = append(names.entries[name], smtpdEntry{entry.Name, services[entry.Name]})
	}
	return names, nil
}

// servicesOfEntries returns the service for the name of each smtpd in master.cf that has one.
func (s *Server) servicesOfEntries(ctx context.Context) (map[string]string, error) {
	services := map[string]string{}
	for _, service := range s.daemon.Spec.Services {
		if !envelope.Applies(service) {
			continue
		}
		for _, e := range service.GetEndpoints() {
			port, err := s.conf().At(ctx, e.GetHost(), e.GetPort())
			if err != nil {
				return nil, err
			}
			if port.Program == "postscreen" {
				port.Name = port.Values["smtpd_service_name"]
			}
			services[port.Name] = service.GetName()
		}
	}
	return services, nil
}

// serviceOf returns the service of an smtpd process, or "". If the ports of several services log under one name,
// the command line of the process tells them apart.
func (n logNames) serviceOf(name, pid string, entryOf func(pid string) string) string {
	entries := n.entries[name]
	isShared := false
	for _, entry := range entries {
		isShared = isShared || entry.service != entries[0].service
	}
	if !isShared {
		return entries[0].service
	}
	own := entryOf(pid)
	for _, entry := range entries {
		if entry.name == own {
			return entry.service
		}
	}
	return ""
}

// entryOfProcess returns the name of an smtpd's entry in master.cf. It returns "" if the process has ended.
func entryOfProcess(pid string) string {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%s/cmdline", pid))
	argv := strings.Split(string(line), "\x00")
	if len(argv) > 2 && argv[1] == "-n" {
		return argv[2]
	}
	return argv[0] // the entry has the name of its program
}
