// Package v015 has all that only Stalwart 0.15 needs. That series has a config file for each host, and
// settings that one process can change for itself. The package must not know 0.16. Begin reading at
// Series.Arguments.
//
// The driver never changes the operator's file. It writes its own file with the operator's settings and
// Roster's additions, and starts Stalwart with this file. Changes made in Stalwart's web interface stay in
// that file until the operator's file changes. Outbound SMTP is turned on or off for each node.
package v015

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"roster/agent/daemon"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
)

// Series runs and asks a Stalwart 0.15.
type Series struct {
	*local.Stalwart

	// taken is another node's claim to this node's id, or nil.
	taken atomic.Pointer[NodeTakenError]
}

// New returns the series for a Stalwart.
func New(st *local.Stalwart) *Series { return &Series{Stalwart: st} }

// FactsOf returns the facts of a config.
func FactsOf(config []byte) (local.Facts, error) {
	s, err := parseSettings(config)
	if err != nil {
		return local.Facts{}, err
	}
	kind := strings.ToLower(s["store."+s["storage.data"]+".type"])
	inFiles := kind == "rocksdb" || kind == "sqlite"
	return local.Facts{AlwaysSends: inFiles, SharedStore: !inFiles, OwnPaths: s.has("http.allowed-endpoint")}, nil
}

// AddRisks warns if another node has this node's id.
func (v *Series) AddRisks(_ context.Context, _ local.Process, _ admin.Client, o *daemon.Observation) {
	if taken := v.taken.Load(); taken != nil {
		o.AddWarning(local.WarnNodeID, taken)
	}
}

// Blocked always returns false, because each process of 0.15 has a queue runner.
func (v *Series) Blocked(context.Context, admin.Client) (bool, string, error) { return false, "", nil }

// Check reads a key that is stored only in the database.
func (v *Series) Check(ctx context.Context, c admin.Client) error { return readStore(ctx, c) }

func readStore(ctx context.Context, c admin.Client) error {
	_, err := api{c}.settings(ctx, url.Values{"keys": {"version.spam-filter"}})
	return err
}

// Queued returns the number of messages in the store's queue.
func (v *Series) Queued(ctx context.Context, c admin.Client) (uint32, error) {
	a := api{c}
	data, err := call[struct {
		Total uint32 `json:"total"`
	}](ctx, a, http.MethodGet, "queue/messages?limit=1", nil)
	return data.Total, err
}

// RelayPorts returns the ports of the relay hosts.
func (v *Series) RelayPorts(ctx context.Context, c admin.Client) (ports []uint16, err error) {
	a := api{c}
	routes, err := a.settings(ctx, url.Values{"prefixes": {"queue.route"}})
	for key, value := range routes {
		if port, err := strconv.ParseUint(value, 10, 16); err == nil && strings.HasSuffix(key, ".port") {
			ports = append(ports, uint16(port))
		}
	}
	return ports, err
}

// Sender returns only the unspecified addresses, and an error that says so.
func (v *Series) Sender(context.Context, local.Process, admin.Client) (*filev1.SenderConfig, error) {
	return &filev1.SenderConfig{Addresses: []string{"0.0.0.0", "::"}}, errors.New("the agent does not read how Stalwart 0.15 sends")
}

// CertificateFiles returns the files of the default certificate in the operator's config.
func (v *Series) CertificateFiles(context.Context, admin.Client) (certificate, key string, err error) {
	s, err := v.source()
	for _, name := range slices.Sorted(maps.Keys(s)) {
		id, is := strings.CutSuffix(name, ".cert")
		public, inFile := strings.CutPrefix(s[name], "%{file:")
		private, keyInFile := strings.CutPrefix(s[id+".private-key"], "%{file:")
		isCertificate := is && strings.HasPrefix(id, "certificate.")
		preferred := certificate == "" || s[id+".default"] == "true"
		if isCertificate && inFile && keyInFile && preferred {
			certificate, key = strings.TrimSuffix(public, "}%"), strings.TrimSuffix(private, "}%")
		}
	}
	return certificate, key, err
}

// ReloadCertificate makes Stalwart read its certificates again.
func (v *Series) ReloadCertificate(ctx context.Context, c admin.Client) error {
	_, err := call[any](ctx, api{c}, http.MethodGet, "reload/certificate", nil)
	return err
}

// Allowed returns the networks that Stalwart never bans, and those that it has banned.
func (v *Series) Allowed(ctx context.Context, c admin.Client) (allowed, blocked []netip.Prefix, err error) {
	a := api{c}
	found, err := a.settings(ctx, url.Values{"prefixes": {"server.allowed-ip,server.blocked-ip"}})
	for key := range found {
		if ip, ok := strings.CutPrefix(key, "server.allowed-ip."); ok {
			allowed = append(allowed, admin.ParseNetwork(ip)...)
		}
		if ip, ok := strings.CutPrefix(key, "server.blocked-ip."); ok {
			blocked = append(blocked, admin.ParseNetwork(ip)...)
		}
	}
	return allowed, blocked, err
}

// Exempt returns the calls that protect addresses from bans.
func (v *Series) Exempt(addresses []netip.Addr) []admin.Request {
	values := slice.Map(addresses, func(ip netip.Addr) [2]string { return [2]string{ip.String(), ""} })
	return []admin.Request{
		{Method: http.MethodPost, Path: "/api/settings", Body: []any{insertion("server.allowed-ip", values)}},
		{Method: http.MethodGet, Path: "/api/reload"},
	}
}
