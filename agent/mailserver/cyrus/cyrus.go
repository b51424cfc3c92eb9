// Package cyrus is the home of all that Roster knows about Cyrus; see package mailserver. It must not
// know members, workers or how a daemon is started.
package cyrus

import (
	"context"
	_ "embed"
	"net/netip"
	"path/filepath"
	"strings"

	"roster/agent/mailserver"
	"roster/agent/mailserver/discover"
)

//go:embed preset.yaml
var preset string

// Home is the entry for the table of mail servers.
var Home = mailserver.Home{
	Name: "cyrus", Preset: preset,
	OtherProgram: "/usr/libexec/cyrus-imapd/master",
	Executables:  []string{"cyrmaster", "master"},
	New:          func(mailserver.Daemon) any { return server{} },
}

const davPath = "/dav/calendars"

type server struct{}

func (server) Runs(program string, _ []string) bool {
	if filepath.Base(program) == "master" {
		return strings.Contains(program, "cyrus")
	}
	return filepath.Base(program) == "cyrmaster"
}

func (server) Discover(context.Context, discover.Process, *discover.Daemon) (discover.Offers, error) {
	return func(address netip.AddrPort) []discover.Offer {
		listener := discover.ListenerAt(address)
		if found, _ := listener.AskOnce([]string{davPath}); len(found) > 0 {
			return found
		}
		// At a TLS port, Cyrus answers plain text with an error in plain text. So that port does not look like one.
		return listener.AskWithTLS(davPath)
	}, nil
}
