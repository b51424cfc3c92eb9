// Package radicale is the home of all that Roster knows about Radicale; see package mailserver. It must not
// know members, workers or how a daemon is started.
package radicale

import (
	"context"
	_ "embed"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/mailserver"
	"roster/agent/mailserver/discover"
)

//go:embed preset.yaml
var preset string

// Home is the entry for the table of mail servers.
var Home = mailserver.Home{
	Name: "radicale", Preset: preset,
	Executables: []string{"python"}, Scripts: []string{"radicale"},
	New: func(mailserver.Daemon) any { return server{} },
}

type server struct{}

func (server) Runs(program string, argv []string) bool {
	isScript := func(word string) bool { return filepath.Base(word) == "radicale" }
	return strings.HasPrefix(filepath.Base(program), "python") && slices.ContainsFunc(argv[:min(4, len(argv))], isScript)
}

func (server) Discover(context.Context, discover.Process, *discover.Daemon) (discover.Offers, error) {
	return func(address netip.AddrPort) []discover.Offer { return discover.ListenerAt(address).Ask("/") }, nil
}
