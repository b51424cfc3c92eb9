package stalwart

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"strconv"
	"time"
)

// v016 implements version for Stalwart 0.16. That version has listeners and
// roles in a database that all nodes share. An environment variable of each
// process names its role.
type v016 struct{ *Driver }

// outboundTask is a task that every process must start with. One without it stops
// accepting mail after exactly 1,024 messages, and probes do not notice that.
const outboundTask = "outboundMta"

const (
	roleVariable = "STALWART_ROLE"
	hostVariable = "STALWART_HOSTNAME"
)

// claimNode does nothing, because 0.16 assigns the node ids itself.
func (v v016) claimNode(context.Context, api) error { return nil }

// blockedTestInterval is the pause between two tests of a process whose role has no
// outboundMta. Each test uses up one of the 1,024 messages; see outboundTask.
const blockedTestInterval = time.Hour

// blocked reports whether the process has stopped accepting mail. It skips processes that
// this driver started, because they began with outboundMta. The only certain test that
// sends no mail is a reload of the settings: a blocked process does not answer it.
func (v v016) blocked(ctx context.Context, a api) (is bool, detail string, err error) {
	p := v.currentProcess(ctx)
	name := p.Environment(roleVariable)
	if name == "" || p.ours() {
		return false, "", nil
	}
	role, err := a.role(ctx, name)
	if err != nil || role == nil || role.performs(outboundTask) {
		return false, "", err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.tested != p.ID || !v.Driver.blocked && time.Since(v.testedAt) > blockedTestInterval {
		err := a.applySettings(ctx)
		if ctx.Err() != nil {
			return false, "", ctx.Err()
		}
		v.tested, v.testedAt, v.Driver.blocked = p.ID, time.Now(), isTimeout(err)
	}
	if v.Driver.blocked {
		return true, fmt.Sprintf("Stalwart takes no mail any more, since its role %s has no task %s: restart it", name, outboundTask), nil
	}
	return false, fmt.Sprintf("Stalwart will take no more mail after 1,024 messages, since its role %s has no task %s: replace its process soon, with `roster node drain` and `roster node undrain`",
		name, outboundTask), nil
}

// isBlocked reports whether the last test found that the current process no
// longer accepts mail.
func (d *Driver) isBlocked(ctx context.Context) bool {
	p := d.currentProcess(ctx)
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.blocked && d.tested == p.ID
}

func (v v016) queued(ctx context.Context, a api) (uint32, error) {
	var answer struct {
		Total uint32 `json:"total"`
	}
	err := a.objects(ctx, "x:QueuedMessage/query", object{"calculateTotal": true, "limit": 1}, &answer)
	return answer.Total, err
}

// check reads the list of cluster nodes from the database.
func (v v016) check(ctx context.Context, a api) error {
	_, err := a.leases(ctx)
	return err
}

func (v v016) allowed(ctx context.Context, a api) (allowed, blocked []netip.Prefix, err error) {
	for kind, into := range map[string]*[]netip.Prefix{"x:AllowedIp": &allowed, "x:BlockedIp": &blocked} {
		found, err := a.all(ctx, kind, "address")
		if err != nil {
			return nil, nil, err
		}
		for _, o := range found {
			*into = append(*into, network(o.text("address"))...)
		}
	}
	return allowed, blocked, nil
}

func (v v016) exempt(addresses []netip.Addr) []request {
	create := make(object)
	for i, ip := range addresses {
		create[strconv.Itoa(i)] = object{"address": ip.String()}
	}
	return []request{{http.MethodPost, "/jmap/", jmapRequest(
		[]any{"x:AllowedIp/set", object{"create": create}, "0"},
		[]any{"x:Action/set", object{"create": object{"r": object{"@type": "ReloadSettings"}}}, "1"},
	)}}
}
