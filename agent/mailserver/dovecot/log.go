package dovecot

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"roster/agent/health/outcome"
	"roster/agent/host/logtail"
	"roster/internal/diagnosis"
	"roster/internal/thishost"
)

// This file finds Dovecot's log. log_sessions.go reads its lines.

const toSyslog = "syslog"

// usualFormats match the formats that log_sessions.go can read, in the variables of 2.3 and 2.4.
var usualFormats = map[string]*regexp.Regexp{
	"login_log_format":          regexp.MustCompile(`^%(\$|\{message\}): %(s|\{elements\})`),
	"login_log_format_elements": regexp.MustCompile(`^user=<%(u|\{user\})>`),
	"mail_log_prefix":           regexp.MustCompile(`^%(s|\{service\}|\{protocol\})\(%(u|\{user\})\)(<[^<> ]*>)*: ?$`),
}

// Locate implements outcome.Log.
func (l *sessionLog) Locate(ctx context.Context) (outcome.Source, error) {
	named, err := l.server.conf().Named(ctx, "base_dir", "instance_name", "log_path", "info_log_path", "syslog_facility",
		"login_log_format", "login_log_format_elements", "mail_log_prefix")
	if err != nil {
		return outcome.Source{}, err
	}
	var unreadable error
	for _, name := range slices.Sorted(maps.Keys(usualFormats)) {
		if !usualFormats[name].MatchString(named.Get(name)) {
			unreadable = diagnosis.Errorf("%s has an unusual form; fix: let it begin as its default does", name)
		}
	}
	errorsTo := cmp.Or(named.Get("log_path"), toSyslog)
	infoTo := cmp.Or(named.Get("info_log_path"), errorsTo)
	l.instance, l.own = named.Get("instance_name"), thishost.Addresses()
	l.hasFile = errorsTo != toSyslog || infoTo != toSyslog
	return outcome.Source{
		PIDFile: filepath.Join(named.Get("base_dir"), "master.pid"), Unreadable: unreadable,
		Place: func(pid int) logtail.Place {
			placeOf := func(path string) logtail.Place {
				if path == toSyslog {
					return logtail.Syslog(named.Get("syslog_facility"), os.Getuid())
				}
				return logtail.File(path, pid)
			}
			return placeOf(errorsTo).And(placeOf(infoTo))
		},
	}, nil
}

// LastServed implements mailserver.Witness.
func (s *Server) LastServed(context.Context) time.Time {
	imap, pop3 := s.outcomes.LastDone("imap"), s.outcomes.LastDone("pop3")
	if pop3.After(imap) {
		return pop3
	}
	return imap
}
