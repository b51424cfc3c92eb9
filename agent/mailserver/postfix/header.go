package postfix

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/agent/host/procfs"
	"roster/agent/mailserver"
	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/mailserver/setup"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// lockedCache matches a cache of postscreen that only one process can open.
var lockedCache = regexp.MustCompile(`^(btree|hash|lmdb|dbm|sdbm):`)

// PlanHeader implements mailserver.HeaderOpener. Each new port is a copy of the entry that it stands for.
func (s *Server) PlanHeader(ctx context.Context, wish mailserver.HeaderWish) (change mailserver.HeaderChange, _ error) {
	change.Version = v1.ProxyProtocol_PROXY_PROTOCOL_V1 // nginx sends no other
	path := s.masterFile()
	old, err := os.ReadFile(path)
	if err != nil {
		return change, err
	}
	next, written := masterText(old), ""
	// A port of an earlier plan keeps its rule for as long as Postfix opens it.
	ports := slice.Filter(next.headerPorts(), s.firewall().has)
	for _, p := range wish.Ports {
		entry, err := s.headerEntry(ctx, p)
		if err != nil {
			return change, err
		}
		before := next
		if next, err = next.with(entry); err != nil {
			return change, err
		}
		if ports = append(ports, p.Number); next != before {
			written += entry
		}
	}
	if change.Guard, err = s.firewall().plan(ctx, ports, wish.Balancers, len(s.UnguardedPorts(ctx)) > 0); err != nil {
		return change, err
	}
	if written != "" {
		change.Edits = []setup.Step{{Text: "Write into " + path + ":", Shows: written, Do: func(ctx context.Context) error {
			return setup.WriteChecked([]setup.File{{Path: path, Text: string(next)}}, func() error {
				_, err := s.conf().Services(ctx)
				return err
			})
		}}}
	}
	change.Reload = setup.Step{Text: "Reload Postfix. Its sessions continue.", Do: func(ctx context.Context) error {
		return s.daemon.Runner().Run(ctx, []string{"postfix", "-c", s.conf().Folder(), "reload"})
	}}
	return change, nil
}

// HeaderNow implements mailserver.HeaderOpener. Only the firewall rule names the balancers.
func (s *Server) HeaderNow(context.Context) (mailserver.HeaderState, error) {
	balancers, err := mailserver.BalancersIn(s.firewall().file)
	return mailserver.HeaderState{Balancers: balancers}, err
}

// CheckReload implements mailserver.HeaderOpener. Sessions outlast a reload.
func (s *Server) CheckReload(ctx context.Context) error {
	main, err := s.conf().Main(ctx)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(main["queue_directory"], main["process_id_directory"], "master.pid"))
	if err != nil {
		return err
	}
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text))) // no process has 0
	master, err := procfs.Find(pid)
	if err != nil {
		return fmt.Errorf("find the master process of Postfix: %w", err)
	}
	const tick = 10 * time.Millisecond // the start of a process is rounded down to it
	loaded := s.LastReload(master).Add(tick)
	for _, path := range s.conf().Files() {
		if file, err := os.Stat(path); err != nil || file.ModTime().After(loaded) {
			return fmt.Errorf("%s has changed since Postfix was last reloaded", path)
		}
	}
	return nil
}

func (s *Server) masterFile() string { return s.conf().Folder() + "/master.cf" }

// headerEntry returns the lines of master.cf for one port with the header.
func (s *Server) headerEntry(ctx context.Context, p mailserver.HeaderPort) (string, error) {
	port, err := s.conf().At(ctx, p.For.GetHost(), p.For.GetPort())
	if err != nil {
		return "", err
	}
	if port.Program != "smtpd" && port.Program != "postscreen" {
		return "", fmt.Errorf("%s has no smtpd or postscreen at port %d\n  fix: correct the endpoint in the agent's config", s.masterFile(), p.For.GetPort())
	}
	line, err := s.conf().Entry(ctx, port.Service)
	if err != nil {
		return "", err
	}
	return copyEntry(line, port, p.Number), nil
}

// copyEntry returns an entry of master.cf at another port, where it expects the header. A later option overrides an earlier one.
func copyEntry(line string, port postconf.Port, number uint32) string {
	host := port.Name[:strings.LastIndex(port.Name, ":")+1]
	options := []string{port.Program + "_upstream_proxy_protocol=haproxy"}
	if !slices.Contains(port.List("inet_protocols"), "all") {
		options = append(options, "inet_protocols=all") // or it refuses the header of a client with the other family
	}
	if cache := port.Values["postscreen_cache_map"]; port.Program == "postscreen" && lockedCache.MatchString(cache) {
		options = append(options, fmt.Sprintf("postscreen_cache_map=%s_%d", cache, number))
	}
	entry := fmt.Sprint(host, number, strings.TrimPrefix(strings.TrimSpace(line), port.Name))
	for _, option := range options {
		entry += " -o " + option
	}
	return strings.ReplaceAll(entry, " -o ", "\n  -o ") + "\n"
}

// StaleCopy implements trusted.Copier. Other questions to Postfix report a config that cannot be read.
func (s *Server) StaleCopy(ctx context.Context) error {
	copies := s.headerPorts()
	for _, e := range s.daemon.Spec.Endpoints(nil) {
		number := mailserver.HeaderPortFor(e.GetPort())
		if e.GetProxyProtocol() != 0 || !slices.Contains(copies, number) {
			continue
		}
		original, err := s.conf().At(ctx, e.GetHost(), e.GetPort())
		copied, errOfCopy := s.conf().At(ctx, e.GetHost(), number)
		if err == nil && errOfCopy == nil && !sameEntry(original.Service, copied.Service) {
			return diagnosis.Errorf("in master.cf, port %d differs from its copy %d, which the balancers use; fix: run `roster agent proxy-header`", e.GetPort(), number)
		}
	}
	return nil
}

// sameEntry reports whether two entries are equal, apart from what copyEntry changes.
func sameEntry(a, b postconf.Service) bool {
	own := func(s postconf.Service) postconf.Values {
		options := maps.Clone(s.Options)
		for _, name := range []string{s.Program + "_upstream_proxy_protocol", "inet_protocols", "postscreen_cache_map"} {
			delete(options, name)
		}
		return options
	}
	return a.Program == b.Program && a.ProcessLimit == b.ProcessLimit && maps.Equal(own(a), own(b))
}

// headerPorts returns the ports that PlanHeader has written into master.cf for the daemon's endpoints.
func (s *Server) headerPorts() (ports []uint32) {
	text, _ := os.ReadFile(s.masterFile()) // the other questions to Postfix report the error
	all := masterText(text).headerPorts()
	for _, e := range s.daemon.Spec.Endpoints(nil) {
		if number := mailserver.HeaderPortFor(e.GetPort()); e.GetProxyProtocol() == 0 && slices.Contains(all, number) {
			ports = append(ports, number)
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}
