package stalwart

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

	"roster/agent/daemon"
	"roster/agent/mailserver"
	"roster/agent/mailserver/discover"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	"roster/internal/health/checkpart"
	"roster/internal/mail/background"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Home is the entry for the table of mail servers.
var Home = mailserver.Home{
	Name: "stalwart", HeaderOptional: true, DriverFiles: []string{local.InheritedFile, control.LoginFile},
	Describes: func(d *filev1.DaemonConfig) bool { return d.GetStalwart() != nil },
	New:       func(d mailserver.Daemon) any { return server{d.Driver} },
}

type server struct{ driver daemon.Driver }

// CheckParts implements mailserver.Checker. The parts need Stalwart's API, so only its own drivers have them.
func (s server) CheckParts() []checkpart.Part {
	if own, has := s.driver.(interface{ Parts() []checkpart.Part }); has {
		return own.Parts()
	}
	return nil
}

func (server) Runs(program string, _ []string) bool {
	return filepath.Base(program) == "stalwart" || filepath.Base(program) == "stalwart-mail"
}

// DavPath is a path at which every Stalwart with WebDAV has it.
const DavPath = "/dav/cal"

// Discover leaves a Stalwart with its unit or container. Only one that somebody started
// by hand gets the driver stalwart.
func (server) Discover(_ context.Context, p discover.Process, d *discover.Daemon) (_ discover.Offers, err error) {
	if isInSetup(p) {
		d.Note("it serves only its setup; `roster agent join --take-over` describes it")
		d.Listens = nil
		return offersAt, nil
	}
	c := d.Config
	c.Preset, c.Stalwart = "", &filev1.StalwartConfig{}
	if c.GetDriver() == "process" {
		c.Driver = "stalwart"
		c.Stalwart, err = ToStart(p)
		if host, _ := os.Hostname(); !strings.Contains(cmp.Or(c.Stalwart.GetHostname(), host), ".") {
			d.Note("its host name is not a full name; write one such as mail-1.example.org into `stalwart.hostname`")
		}
	} else {
		c.Name, c.Driver = "stalwart", cmp.Or(c.GetDriver(), "systemd")
		if name := filepath.Base(p.Program()); name != "stalwart" {
			c.Stalwart.Program = name
		}
		c.Stalwart.ManagementPort = managementPort(d.Listens)
		if control.StartRole(local.Process{ID: p.ID}) != "" {
			d.Service(background.Housekeeping)
		}
	}
	d.Service("smtp-outbound")
	if err == nil {
		addQuestions(d)
	}
	return offersAt, err
}

// addQuestions asks for the login with which the agent reads Stalwart's settings.
func addQuestions(d *discover.Daemon) {
	d.UsesStore = true
	d.Asks = []discover.Question{
		{Key: "admin", Text: "What is the login of Stalwart's administrator?", Into: &d.Config.Stalwart.Admin},
		{Key: "password-file", Text: "Which file has the administrator's password?", Into: &d.Config.Stalwart.PasswordFile},
	}
	d.Answered = func(ctx context.Context, services []*v1.ServiceClaim) {
		if startsOwnRole(d.Config) && movesIndexing(ctx, d.Config.GetStalwart(), services) {
			d.Service(background.Indexing)
		}
		if MarkProxied(ctx, d.Config, services) != nil {
			d.Note("if it trusts a proxy, its endpoints need `proxy_protocol: v2`; reading that setting needs a working login")
		}
	}
}

// startsOwnRole reports whether Discover has found a process of another driver with a start role.
func startsOwnRole(c *filev1.DaemonConfig) bool {
	return slices.ContainsFunc(c.GetServices(), func(s *filev1.ServiceConfig) bool { return s.GetName() == background.Housekeeping })
}

// movesIndexing reports whether such a process can lose indexing. One of 1.x keeps it for all its life.
func movesIndexing(ctx context.Context, c *filev1.StalwartConfig, services []*v1.ServiceClaim) bool {
	server, err := Connect(ctx, c, services)
	return err == nil && server.Series() == local.V016
}

// ToStart returns what the agent needs to start a process like p.
func ToStart(p discover.Process) (*filev1.StalwartConfig, error) {
	config := cmp.Or(p.Flag("--config", "-c"), p.Environment("CONFIG_PATH"))
	if config == "" {
		return nil, errors.New("it was started without --config\n  fix: write the agent's config yourself")
	}
	if !filepath.IsAbs(config) {
		cwd, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", p.PID))
		config = filepath.Join(cwd, config)
	}
	s := &filev1.StalwartConfig{Program: p.Program(), Config: config, Hostname: p.Environment("STALWART_HOSTNAME")}
	if uid, gid := p.Owner(); uid != 0 {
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

// offersAt asks again with a PROXY header if there is no answer: Stalwart waits for one
// from the addresses that it trusts.
func offersAt(address netip.AddrPort) []discover.Offer {
	l := discover.ListenerAt(address)
	l.MayHaveExchange = true
	if found := l.Ask(DavPath); len(found) > 0 {
		return found
	}
	l.Proxied = true
	return l.Ask(DavPath)
}

// managementPort returns a port at which Stalwart speaks plain HTTP to this host alone, or 0.
func managementPort(listens []netip.AddrPort) uint32 {
	for _, address := range listens {
		if address.Addr().String() == "127.0.0.1" && slices.Contains(offersAt(address), discover.Offer{Service: "jmap"}) {
			return uint32(address.Port())
		}
	}
	return 0
}

// TryEndpoints dials each endpoint of a Stalwart as the agent's probes will. It drops those
// that have their service only for loopback, which Stalwart exempts from its rules for paths.
// It marks those that answer this host only after a PROXY header.
func (server) TryEndpoints(d *discover.Daemon) {
	var asking sync.WaitGroup
	var refused sync.Map
	for _, s := range d.Config.GetServices() {
		for _, e := range s.GetEndpoints() {
			asking.Go(func() {
				l := discover.Listener{Host: e.GetHost(), Port: uint16(e.GetPort()), Secure: e.GetTls() == v1.Tls_TLS_IMPLICIT, MayHaveExchange: true}
				found, _ := l.AskOnce([]string{DavPath})
				if l.Proxied = true; len(found) == 0 {
					if found, _ = l.AskOnce([]string{DavPath}); len(found) > 0 {
						e.ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V2
					}
				}
				if len(found) > 0 && !slices.ContainsFunc(found, func(o discover.Offer) bool { return o.Service == s.GetName() }) {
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
