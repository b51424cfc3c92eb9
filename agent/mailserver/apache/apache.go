// Package apache is the home of all that Roster knows about Apache; see package mailserver. It must not
// know members, workers or how a daemon is started.
package apache

import (
	"cmp"
	"context"
	_ "embed"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/agent/host/procfs"
	"roster/agent/mailserver"
	"roster/agent/mailserver/discover"
)

//go:embed preset.yaml
var preset string

// Home is the entry for the table of mail servers.
var Home = mailserver.Home{
	Name: "apache", Preset: preset,
	OtherUnit: "httpd.service", OtherProgram: "/usr/sbin/httpd",
	Executables: []string{"apache2", "httpd"},
	New:         func(mailserver.Daemon) any { return server{} },
}

type server struct{}

func (server) Runs(program string, _ []string) bool {
	if filepath.Base(program) == "httpd" {
		return !strings.Contains(program, "cyrus") // it has a program of that name too
	}
	return filepath.Base(program) == "apache2"
}

var apachePath = regexp.MustCompile(`(?im)^\s*(?:Alias|<Location)\s+"?(/[^\s">]*)`)

// Discover asks for WebDAV at the paths that files with `Dav On` name.
func (server) Discover(context.Context, discover.Process, *discover.Daemon) (discover.Offers, error) {
	var paths []string
	davOn := regexp.MustCompile(`(?im)^\s*Dav\s+(On|filesystem)\b`)
	for _, pattern := range []string{"/etc/apache2/*.conf", "/etc/apache2/*-enabled/*", "/etc/httpd/conf*/*.conf"} {
		files, _ := filepath.Glob(pattern) // the patterns are valid
		for _, file := range files {
			if text, _ := os.ReadFile(file); davOn.Match(text) {
				for _, m := range apachePath.FindAllSubmatch(text, -1) {
					paths = append(paths, string(m[1]))
				}
				paths = append(paths, "/")
			}
		}
	}
	return func(address netip.AddrPort) []discover.Offer {
		if len(paths) == 0 {
			return nil
		}
		return slices.DeleteFunc(discover.ListenerAt(address).Ask(paths...), func(o discover.Offer) bool { return o.Service != "webdav" })
	}, nil
}

// LastReload returns when Apache last wrote its pid file, as it does after each graceful restart.
func (server) LastReload(p procfs.ID) time.Time {
	for _, path := range []string{cmp.Or(p.Environment("APACHE_PID_FILE"), "/run/apache2/apache2.pid"), "/run/httpd/httpd.pid"} {
		if info, err := os.Stat(path); err == nil {
			return info.ModTime()
		}
	}
	return time.Time{}
}
