package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"

	"roster/agent/daemon"
	"roster/agent/daemon/process"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/agent/internal/mailserver/stalwart/v015"
	"roster/agent/internal/mailserver/stalwart/v016"
	filev1 "roster/proto/roster/file/v1"
)

// series has the operations that both 0.15 and 0.16 have, each in its own way.
type series interface {
	// Arguments returns the arguments and the environment for a new process.
	Arguments(context.Context, process.Instance) (argv, env []string, err error)
	// StartFault returns the error that Arguments would return with these variables. It changes nothing.
	StartFault(ctx context.Context, current local.Process, variables map[string]string) error
	// FilesOfStart implements local.Stalwart.StartFiles.
	FilesOfStart() []string
	// SwitchPaths opens or closes JMAP and WebDAV on their shared port, according to the
	// wanted set. Refused returns the services that the process now refuses on that port.
	SwitchPaths(context.Context, admin.Client) error
	Refused(context.Context, admin.Client) ([]string, error)
	// Blocked reports whether the process no longer accepts mail. detail
	// explains that, or warns that it will happen soon.
	Blocked(context.Context, admin.Client) (is bool, detail string, err error)
	// ClaimNode claims the node id in the config for this node. It returns
	// v015.NodeTakenError if another node has it.
	ClaimNode(context.Context, admin.Client) error
	// AddRisks adds the warnings of a running process.
	AddRisks(context.Context, local.Process, admin.Client, *daemon.Observation)
	// RelayPorts returns the ports of the relay hosts to which Stalwart sends mail.
	RelayPorts(context.Context, admin.Client) ([]uint16, error)
	// Queued returns the number of messages in the store's queue.
	Queued(context.Context, admin.Client) (uint32, error)
	// Check returns an error if the process cannot read its store.
	Check(context.Context, admin.Client) error
	// Allowed returns the networks that Stalwart never bans, and those that it has banned.
	Allowed(context.Context, admin.Client) (allowed, blocked []netip.Prefix, err error)
	// Exempt returns the calls that protect addresses from bans.
	Exempt([]netip.Addr) []admin.Request

	// These implement the methods of Driver with the same names.
	CertificateFiles(context.Context, admin.Client) (certificate, key string, err error)
	ReloadCertificate(context.Context, admin.Client) error
	Sender(context.Context, local.Process, admin.Client) (*filev1.SenderConfig, error)
}

// ReadFacts reads the operator's config. Its format shows the series.
func ReadFacts(path string) (local.Facts, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return local.Facts{}, fmt.Errorf("read Stalwart's config: %w: correct `stalwart.config` in this agent's config", err)
	}
	if facts, is := v016.FactsOf(text); is {
		return facts, nil
	}
	facts, err := v015.FactsOf(text)
	if err != nil {
		return local.Facts{}, fmt.Errorf("read Stalwart's config %s: %w", path, err)
	}
	return facts, nil
}

// reach returns the series of a process, and the client for its API. The client is valid also after an
// error. Without Stalwart's config, reach asks the API for a page that only 0.16 has.
func (d *Driver) reach(ctx context.Context, p local.Process) (series, admin.Client, error) {
	a := d.local.API(p)
	if d.series != nil {
		return d.series, a, nil
	}
	known := &d.processes.Of(p).series
	if v := known.Load(); v != nil {
		return *v, a, nil
	}
	var v series = d.v016
	if _, err := a.Raw(ctx, http.MethodGet, "/api/account", nil); errors.Is(err, admin.StatusError(http.StatusNotFound)) {
		v = d.v015
	} else if err != nil {
		return nil, a, err
	}
	if d.local.Current(ctx).PID != 0 { // an unknown process may be upgraded unseen
		known.Store(&v)
	}
	return v, a, nil
}

// Software implements daemon.Describer.
func (f *Foreign) Software() daemon.Software {
	return daemon.Software{
		Name: "stalwart", Program: cmp.Or(f.d.local.Config.GetProgram(), "stalwart"), VersionFlag: "--version", ConfigFile: f.d.local.Config.GetConfig(),
		NeedsPermit: true, GoodbyeAtStop: "imap", AwaitsDeliveries: true, KnownSeries: []string{"0.15", "0.16"},
	}
}

// Software implements daemon.Describer. Unlike a Foreign, the driver has read Stalwart's config.
func (d *Driver) Software() daemon.Software {
	s := (&Foreign{d: d}).Software()
	s.Own, s.Env, s.KeepsBans = true, d.local.Config.GetEnv(), true
	s.RunAs = d.local.RunAsUser
	s.NeedsPermit, s.ConfigSeries = d.local.Facts.SharedStore, d.local.Facts.Series()
	return s
}
