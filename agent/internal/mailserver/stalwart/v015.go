package stalwart

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"roster/agent/daemon/process"
	"roster/internal/slice"
)

// v015 implements version for Stalwart 0.15. That version has a config file for
// each host, and settings that one process can change for itself.
type v015 struct{ *Driver }

func (v v015) arguments(ctx context.Context, i process.Instance) (argv, env []string, err error) {
	source, node, err := v.startSettings(v.variables())
	if err != nil {
		return nil, nil, err
	}
	other := v.currentProcess(ctx)
	if other.PID != 0 {
		_ = v.claimNode(ctx, v.api(other)) // a claim needs the API of a running process
	}
	if err := v.nodeTaken(source["cluster.node-id"]); err != nil {
		return nil, nil, err
	}
	if other.PID != 0 && !other.ours() && source["server.socket.reuse-port"] != "true" {
		return nil, nil, fmt.Errorf("process %d does not share its ports, so no other can take its place without a gap: set server.socket.reuse-port = true in %s and restart Stalwart once, or write `change_mode: restart` for this daemon in this agent's config",
			other.PID, v.config.GetConfig())
	}
	all, err := source.forRoster(v.spec.Services, v.spec.Names(), true)
	if err != nil {
		return nil, nil, err
	}
	now, err := source.forRoster(v.spec.Services, v.opened(i.Services), v.sends.Load())
	if err != nil {
		return nil, nil, err
	}
	if err := refresh(v.file(), all, now, v.uid, v.gid); err != nil {
		return nil, nil, err
	}
	if i.Name == "b" {
		node += maxNodeID + 1
	}
	return []string{"--config", v.file()}, []string{nodeVariable + "=" + strconv.Itoa(node)}, nil
}

// queue is the state of outbound SMTP in one process.
type queue struct {
	// ours is true if the process reads the file that this driver wrote. Otherwise the driver
	// must not change settings, because Stalwart would write them to the operator's file.
	ours bool
	// threads are the stored settings. If changing is true, they take effect
	// only with the next reload.
	threads  settings
	changing bool
	// runs is false if the process's whole queue was stopped by an API call.
	runs bool
}

func (a api) queue(ctx context.Context) (q queue, err error) {
	keys := slices.Sorted(maps.Keys(threads))
	now, err := a.settings(ctx, url.Values{"keys": {strings.Join(append(keys, sourceKey, changingKey), ",")}})
	if err != nil {
		return q, err
	}
	q.ours, q.changing = now[sourceKey] != "", now[changingKey] == "true"
	delete(now, sourceKey)
	delete(now, changingKey)
	q.threads = now
	q.runs, err = call015[bool](ctx, a, http.MethodGet, "queue/status", nil)
	return q, err
}

// sends reports whether the process delivers mail to other servers.
func (q queue) sends() bool {
	off := slices.Contains(slices.Collect(maps.Values(q.threads)), "0")
	return q.runs && (!q.ours || off == q.changing)
}

// switchOutbound starts or stops the delivery of mail to other servers.
func (v v015) switchOutbound(ctx context.Context, a api, on bool) error {
	q, err := a.queue(ctx)
	if err != nil || q.sends() == on && !q.changing {
		return err
	}
	if !q.ours {
		return a.runQueue(ctx, on)
	}
	source, err := readSettings(v.config.GetConfig())
	if err != nil {
		return err
	}
	values := [][2]string{{changingKey, "true"}}
	for key, value := range source.threads(on) {
		values = append(values, [2]string{key, value})
	}
	if err := a.insert(ctx, "", values); err != nil {
		return err
	}
	if err := a.reload(ctx); err != nil {
		return err
	}
	if err := a.insert(ctx, "", [][2]string{{changingKey, "false"}}); err != nil || !on || q.runs {
		return err
	}
	return a.runQueue(ctx, true)
}

func (a api) runQueue(ctx context.Context, on bool) error {
	verb := map[bool]string{true: "start", false: "stop"}[on]
	_, err := call015[bool](ctx, a, http.MethodPatch, "queue/status/"+verb, nil)
	return err
}

func (v v015) queued(ctx context.Context, a api) (uint32, error) {
	data, err := call015[struct {
		Total uint32 `json:"total"`
	}](ctx, a, http.MethodGet, "queue/messages?limit=1", nil)
	return data.Total, err
}

// check reads a key that is stored only in the database.
func (v v015) check(ctx context.Context, a api) error {
	_, err := a.settings(ctx, url.Values{"keys": {"version.spam-filter"}})
	return err
}

func (v v015) allowed(ctx context.Context, a api) (allowed, blocked []netip.Prefix, err error) {
	found, err := a.settings(ctx, url.Values{"prefixes": {"server.allowed-ip,server.blocked-ip"}})
	for key := range found {
		if ip, ok := strings.CutPrefix(key, "server.allowed-ip."); ok {
			allowed = append(allowed, network(ip)...)
		}
		if ip, ok := strings.CutPrefix(key, "server.blocked-ip."); ok {
			blocked = append(blocked, network(ip)...)
		}
	}
	return allowed, blocked, err
}

func (v v015) exempt(addresses []netip.Addr) []request {
	values := slice.Map(addresses, func(ip netip.Addr) [2]string { return [2]string{ip.String(), ""} })
	return []request{
		{http.MethodPost, "/api/settings", []any{insertion("server.allowed-ip", values)}},
		{http.MethodGet, "/api/reload", nil},
	}
}
