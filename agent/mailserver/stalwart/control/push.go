package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/mail/background"
	v1 "roster/proto/roster/v1"
)

// Each process sends the pushes of one shard of the accounts, which it reads at its start. So the service
// push has one extra process for each shard. The process that serves clients gets a shard that does not exist.
const (
	push          = background.Push
	pushTask      = "pushNotifications"
	shardVariable = "STALWART_PUSH_SHARD"
	pushShards    = background.PushShards
	noShard       = 1000
)

func shardSetting(shard uint32) string { return fmt.Sprint(shardVariable, "=", shard) }

// errNoCoordinator means that a sender would not hear of the changes in other processes.
var errNoCoordinator = errors.New("the service push needs a coordinator in Stalwart: set x:Coordinator as docs/mail-servers/stalwart/new.md says")

// leavePush returns the variables that make a serving process leave push to the senders. Without a
// coordinator it goes on sending.
func (ctl *Control) leavePush(ctx context.Context, a api) (env []string, err error) {
	if !ctl.Serves(push) {
		return nil, nil
	}
	if err = a.prepareShards(ctx); errors.Is(err, errNoCoordinator) {
		return nil, nil
	}
	return []string{shardSetting(noShard)}, err
}

// prepareShards sets the number of shards. It needs no reload, because only new processes follow it.
func (a api) prepareShards(ctx context.Context) error {
	if has, err := a.HasCoordinator(ctx); !has {
		return cmp.Or(err, errNoCoordinator)
	}
	total, err := a.shardTotal(ctx)
	if err != nil || total == pushShards {
		return err
	}
	return a.Change(ctx, registry.JMAP, "singleton", object{"pushShardsTotal": pushShards})
}

func (a api) shardTotal(ctx context.Context) (uint32, error) {
	settings, err := a.Singleton(ctx, registry.JMAP)
	return max(uint32(settings.Number("pushShardsTotal")), 1), err
}

// observeShards finds out for which shards the processes of this node send.
func (ctl *Control) observeShards(ctx context.Context, p local.Process, a api) *v1.PushShards {
	if !ctl.Facts.SharedStore || p.Program() == "" { // without access to the process, its shard is unknown
		return nil
	}
	if total, err := a.shardTotal(ctx); err == nil {
		ctl.shardTotal.Store(total)
	}
	seen := &v1.PushShards{Total: ctl.shardTotal.Load()}
	if seen.GetTotal() == 0 {
		return nil
	}
	for _, e := range ctl.extras {
		if e.service == push && e.works() {
			seen.Shards = append(seen.Shards, e.shard)
		}
	}
	if own := effectiveShard(p.Environment(shardVariable), seen.GetTotal()); own != 0 {
		seen.Shards, seen.NeedsRestart = append(seen.Shards, own), ctl.Serves(push)
	}
	return seen
}

// effectiveShard returns the shard for which a process with this variable sends, or 0 for none.
func effectiveShard(variable string, total uint32) uint32 {
	shard, err := strconv.ParseUint(variable, 10, 32)
	switch {
	case err != nil || shard == 0 || total == 1:
		return 1
	case uint32(shard) > total:
		return 0
	}
	return uint32(shard)
}

// WhyNoPush returns why Roster must leave the push of a process as it is, or "".
func WhyNoPush(ctx context.Context, p local.Process, c registry.Client) (string, error) {
	if p.Environment(shardVariable) != "" {
		return "you have set " + shardVariable, nil
	}
	if has, err := c.HasCoordinator(ctx); !has {
		return "Stalwart has no coordinator", err
	}
	return "", nil
}
