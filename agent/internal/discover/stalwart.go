package discover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// stalwartDAV is a path at which every Stalwart with WebDAV has it.
const stalwartDAV = "/dav/cal"

// readStalwart leaves a Stalwart with its unit or container. Only one that somebody started
// by hand gets the driver stalwart.
func readStalwart(_ context.Context, p process, d *Daemon) (_ offers, err error) {
	c := d.Config
	c.Preset, c.Stalwart = "", &filev1.StalwartConfig{}
	if c.GetDriver() == "process" {
		c.Driver = "stalwart"
		c.Stalwart, err = p.stalwartToStart()
		if host, _ := os.Hostname(); !strings.Contains(cmp.Or(c.Stalwart.GetHostname(), host), ".") {
			d.note("its host name is not a full name; for Stalwart 0.16, write one such as mail-1.example.org into `stalwart.hostname`")
		}
	} else {
		c.Name, c.Driver = "stalwart", cmp.Or(c.GetDriver(), "systemd")
		if name := filepath.Base(p.Program()); name != "stalwart" {
			c.Stalwart.Program = name
		}
		c.Stalwart.ManagementPort = managementPort(d.listens)
	}
	d.service("smtp-outbound")
	return askStalwart, err
}

// stalwartToStart returns what the agent needs to start a process like p.
func (p process) stalwartToStart() (*filev1.StalwartConfig, error) {
	config := cmp.Or(p.flag("--config", "-c"), p.Environment("CONFIG_PATH"))
	if config == "" {
		return nil, errors.New("it was started without --config\n  fix: write the agent's config yourself")
	}
	if !filepath.IsAbs(config) {
		cwd, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", p.PID))
		config = filepath.Join(cwd, config)
	}
	s := &filev1.StalwartConfig{Program: p.Program(), Config: config, Hostname: p.Environment("STALWART_HOSTNAME")}
	if uid, gid := p.owner(); uid != 0 {
		s.User, s.Group = fmt.Sprint(uid), fmt.Sprint(gid)
		if u, err := user.LookupId(s.User); err == nil {
			s.User = u.Username
		}
		if g, err := user.LookupGroupId(s.Group); err == nil {
			s.Group = g.Name
		}
	}
	return s, nil
}

// askStalwart asks again with a PROXY header if there is no answer: Stalwart waits for one
// from the addresses that it trusts.
func askStalwart(address netip.AddrPort) []offer {
	l := listenerAt(address)
	if found := l.ask(stalwartDAV); len(found) > 0 {
		return found
	}
	l.proxied = true
	return l.ask(stalwartDAV)
}

// managementPort returns a port at which Stalwart speaks plain HTTP to this host alone, or 0.
func managementPort(listens []netip.AddrPort) uint32 {
	for _, address := range listens {
		if address.Addr().String() == "127.0.0.1" && slices.Contains(askStalwart(address), offer{service: "jmap"}) {
			return uint32(address.Port())
		}
	}
	return 0
}

// tryEndpoints dials each endpoint of a Stalwart as the agent's probes will. It drops those
// that have their service only for loopback, which Stalwart exempts from its rules for paths.
// It marks those that answer this host only after a PROXY header.
func (d *Daemon) tryEndpoints() {
	var asking sync.WaitGroup
	var refused sync.Map
	for _, s := range d.Config.GetServices() {
		for _, e := range s.GetEndpoints() {
			asking.Go(func() {
				l := listener{host: e.GetHost(), port: uint16(e.GetPort()), secure: e.GetTls() == v1.Tls_TLS_IMPLICIT}
				found, _ := l.askOnce([]string{stalwartDAV})
				if l.proxied = true; len(found) == 0 {
					if found, _ = l.askOnce([]string{stalwartDAV}); len(found) > 0 {
						e.ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V2
					}
				}
				if len(found) > 0 && !slices.ContainsFunc(found, func(o offer) bool { return o.service == s.GetName() }) {
					refused.Store(e, true)
				}
			})
		}
	}
	asking.Wait()
	d.Config.Services = slices.DeleteFunc(d.Config.Services, func(s *filev1.ServiceConfig) bool {
		had := len(s.GetEndpoints())
		s.Endpoints = slices.DeleteFunc(s.Endpoints, func(e *filev1.EndpointConfig) bool { _, is := refused.Load(e); return is })
		return had > 0 && len(s.GetEndpoints()) == 0
	})
}
