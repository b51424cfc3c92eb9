package dovecot

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/mailserver"
	"roster/agent/mailserver/dovecot/doveconf"
	"roster/agent/mailserver/setup"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

const (
	// headerFile is beside Dovecot's config. It needs nothing of Roster, so it can stay when Roster is removed.
	headerFile     = "roster-proxy-header.conf"
	trustedProxies = "haproxy_trusted_networks"
)

// PlanHeader implements mailserver.HeaderOpener.
func (s *Server) PlanHeader(ctx context.Context, wish mailserver.HeaderWish) (change mailserver.HeaderChange, _ error) {
	change.Version = v1.ProxyProtocol_PROXY_PROTOCOL_V2
	config, err := s.configFile(ctx)
	if err != nil {
		return change, err
	}
	former, err := mailserver.BalancersIn(headerFileBeside(config))
	if err != nil {
		return change, err
	}
	settings, err := s.conf().Named(ctx, trustedProxies, doveconf.ShutdownClients, doveconf.ShutdownTimeout, "service")
	if err != nil {
		return change, err
	}
	text, err := headerConfig(settings, former, wish)
	if err != nil {
		return change, err
	}
	if change.Edits, err = s.planInclude(config, text); err != nil {
		return change, err
	}
	effect := "Its sessions continue."
	if doveconf.MissingToKeepSessions(settings) != "" {
		effect = "That ends its open sessions, and their clients log in again. To avoid that, drain this node first."
	}
	change.Reload = setup.Step{Text: "Reload Dovecot. " + effect, Do: func(ctx context.Context) error {
		return s.daemon.Runner().Run(ctx, s.Tool("doveadm", "reload"))
	}}
	return change, nil
}

func (s *Server) configFile(ctx context.Context) (string, error) {
	program, err := s.conf().Program(ctx)
	return cmp.Or(s.conf().Config(), program.DefaultConfig), err
}

func headerFileBeside(config string) string { return filepath.Join(filepath.Dir(config), headerFile) }

// planInclude returns the step that writes headerFile and includes it in a config, unless that is done.
func (s *Server) planInclude(config, text string) ([]setup.Step, error) {
	old, err := os.ReadFile(config)
	if err != nil {
		return nil, err
	}
	own := setup.File{Path: headerFileBeside(config), Text: text}
	files, include := []setup.File{own}, "!include "+own.Path+"\n"
	if !strings.Contains("\n"+string(old), "\n"+include) {
		files = append(files, setup.File{Path: config, Text: strings.TrimRight(string(old), "\n") + "\n" + include})
	}
	if !slices.ContainsFunc(files, setup.File.Differs) {
		return nil, nil
	}
	return []setup.Step{{Text: "Write " + own.Path + ", and include it in " + config + ":", Shows: text, Do: func(ctx context.Context) error {
		return setup.WriteChecked(files, func() error {
			_, err := s.conf().Dump(ctx, "-n")
			return err
		})
	}}}, nil
}

// headerConfig returns the text of headerFile. It keeps the proxies that Dovecot trusts already, and removes the
// former balancers.
func headerConfig(settings *doveconf.Section, former []netip.Addr, wish mailserver.HeaderWish) (string, error) {
	proxies := slices.DeleteFunc(settings.List(trustedProxies), func(proxy string) bool {
		return slices.Contains(slice.Map(former, netip.Addr.String), proxy)
	})
	proxies = append(proxies, "127.0.0.1", "::1") // the agent's probes send the header too
	for _, ip := range wish.Balancers {
		proxies = append(proxies, ip.String())
	}
	var listeners []string
	for _, p := range wish.Ports {
		listener, err := headerListener(settings, p)
		if err != nil {
			return "", err
		}
		if !slices.Contains(listeners, listener) {
			listeners = append(listeners, listener)
		}
		if len(validNetworks([]string{p.For.GetHost()})) > 0 {
			proxies = append(proxies, p.For.GetHost())
		}
	}
	slices.Sort(proxies)
	return "# Roster writes this file.\n" + mailserver.BalancersComment(wish.Balancers) +
		trustedProxies + " = " + strings.Join(slices.Compact(proxies), " ") + "\n" + strings.Join(listeners, ""), nil
}

// headerListener returns a copy of the listener of an endpoint, at another port and with the header.
func headerListener(settings *doveconf.Section, p mailserver.HeaderPort) (string, error) {
	for _, service := range settings.Each("service") {
		for _, listener := range service.Each("inet_listener") {
			if offeredBy[service.Name] != p.For.GetService() || listener.Get("port") != fmt.Sprint(p.For.GetPort()) {
				continue
			}
			text := fmt.Sprintf("service %s {\n  inet_listener proxy-%d {\n    port = %[2]d\n    haproxy = yes\n", service.Name, p.Number)
			for _, key := range []string{"ssl", "address", "listen"} { // 2.4 has renamed address
				if value := listener.Get(key); value != "" && value != "no" {
					text += fmt.Sprintf("    %s = %s\n", key, value)
				}
			}
			return text + "  }\n}\n", nil
		}
	}
	return "", fmt.Errorf("the config of Dovecot has no listener for %s at port %d\n  fix: correct the endpoint in the agent's config", p.For.GetService(), p.For.GetPort())
}
