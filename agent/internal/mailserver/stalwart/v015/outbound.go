package v015

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"roster/agent/internal/mailserver/stalwart/admin"
)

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
	q.runs, err = call[bool](ctx, a, http.MethodGet, "queue/status", nil)
	return q, err
}

// sends reports whether the process delivers mail to other servers.
func (q queue) sends() bool {
	off := slices.Contains(slices.Collect(maps.Values(q.threads)), "0")
	return q.runs && (!q.ours || off == q.changing)
}

// IsSending reports whether a process delivers mail to other servers.
func (v *Series) IsSending(ctx context.Context, c admin.Client) (bool, error) {
	q, err := api{c}.queue(ctx)
	return q.sends(), err
}

// SwitchOutbound starts or stops the delivery of mail to other servers.
func (v *Series) SwitchOutbound(ctx context.Context, c admin.Client, on bool) error {
	a := api{c}
	q, err := a.queue(ctx)
	if err != nil || q.sends() == on && !q.changing {
		return err
	}
	if !q.ours {
		return a.runQueue(ctx, on)
	}
	source, err := readSettings(v.Config.GetConfig())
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
	_, err := call[bool](ctx, a, http.MethodPatch, "queue/status/"+verb, nil)
	return err
}
