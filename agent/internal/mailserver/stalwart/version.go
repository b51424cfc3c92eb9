package stalwart

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"strings"

	"roster/agent/daemon"
	"roster/agent/daemon/process"
)

// Facts are the properties of Stalwart's config that decide how it can run.
type Facts struct {
	// AlwaysSends is true if Stalwart may send mail whenever it runs. It is true if no other
	// node can read the queue, and always for 0.16: without the task, that version still
	// sends what it accepts itself.
	AlwaysSends bool
	// SharedStore is true if several processes can use the store at the same
	// time.
	SharedStore bool

	is016 bool
	// ownPaths is true if the operator's config already has rules for HTTP paths.
	ownPaths bool
}

// hasTasks reports whether a process can leave sending and background tasks to others, by its role.
func (f Facts) hasTasks() bool { return f.is016 && f.SharedStore }

// Series returns the series of Stalwart that can read the config.
func (f Facts) Series() string {
	if f.is016 {
		return "0.16"
	}
	return "0.15"
}

// ReadFacts reads the operator's config. A config in JSON format means Stalwart 0.16.
func ReadFacts(path string) (Facts, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Facts{}, fmt.Errorf("read Stalwart's config: %w: correct `stalwart.config` in this agent's config", err)
	}
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		local := bytes.Contains(text, []byte(`"RocksDb"`)) || bytes.Contains(text, []byte(`"Sqlite"`))
		return Facts{AlwaysSends: true, SharedStore: !local, is016: true}, nil
	}
	s, err := parseSettings(text)
	if err != nil {
		return Facts{}, fmt.Errorf("read Stalwart's config %s: %w", path, err)
	}
	kind := strings.ToLower(s["store."+s["storage.data"]+".type"])
	local := kind == "rocksdb" || kind == "sqlite"
	return Facts{AlwaysSends: local, SharedStore: !local, ownPaths: s.has("http.allowed-endpoint")}, nil
}

// version has the operations that differ between 0.15 and 0.16.
type version interface {
	// arguments returns the arguments and the environment for a new process.
	arguments(context.Context, process.Instance) (argv, env []string, err error)
	// startFault returns the error that arguments would return with these variables. It changes nothing.
	startFault(ctx context.Context, current serverProcess, variables map[string]string) error
	// switchPaths opens or closes JMAP and WebDAV on their shared port, according to the
	// wanted set. refused returns the services that the process now refuses on that port.
	switchPaths(context.Context, api) error
	refused(context.Context, api) ([]string, error)
	// blocked reports whether the process no longer accepts mail. detail
	// explains that, or warns that it will happen soon.
	blocked(context.Context, api) (is bool, detail string, err error)
	// claimNode claims the node id in the config for this node. It returns
	// nodeTakenError if another node has it.
	claimNode(context.Context, api) error
	// warnings returns the risks of a running process, by code.
	warnings(context.Context, serverProcess, api) map[string]error
	// relayPorts returns the ports of the relay hosts to which Stalwart sends mail.
	relayPorts(context.Context, api) ([]uint16, error)
	// certificateFiles implements Driver.CertificateFiles.
	certificateFiles(context.Context, api) (certificate, key string, err error)
	// queued returns the number of messages in the store's queue.
	queued(context.Context, api) (uint32, error)
	// check returns an error if the process cannot read its store.
	check(context.Context, api) error
	// allowed returns the networks that Stalwart never bans, and those that it has banned.
	allowed(context.Context, api) (allowed, blocked []netip.Prefix, err error)
	// exempt returns the calls that protect addresses from bans.
	exempt([]netip.Addr) []request
}

// versionAt returns the version of a process. Without Stalwart's config, it asks the API
// for a page that only 0.16 has.
func (d *Driver) versionAt(ctx context.Context, a api) (version, error) {
	if d.version != nil {
		return d.version, nil
	}
	if v := a.version.Load(); v != nil {
		return *v, nil
	}
	var v version = v016{d}
	if _, err := a.raw(ctx, http.MethodGet, "/api/account", nil); errors.Is(err, statusError(http.StatusNotFound)) {
		v = v015{d}
	} else if err != nil {
		return nil, err
	}
	if d.currentProcess(ctx).PID != 0 { // an unknown process may be upgraded unseen
		a.version.Store(&v)
	}
	return v, nil
}

// Software implements daemon.Describer.
func (f *Foreign) Software() daemon.Software {
	return daemon.Software{
		Name: "stalwart", Program: cmp.Or(f.d.config.GetProgram(), "stalwart"), VersionFlag: "--version", ConfigFile: f.d.config.GetConfig(),
		NeedsPermit: true, GoodbyeAtStop: "imap", AwaitsDeliveries: true,
	}
}

// Software implements daemon.Describer. Unlike a Foreign, the driver has read Stalwart's config.
func (d *Driver) Software() daemon.Software {
	s := (&Foreign{d: d}).Software()
	s.Own, s.Env, s.KeepsBans = true, d.config.GetEnv(), true
	s.NeedsPermit, s.ConfigSeries = d.facts.SharedStore, d.facts.Series()
	return s
}
