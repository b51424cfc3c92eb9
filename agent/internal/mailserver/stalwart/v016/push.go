package v016

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/process"
	"roster/agent/daemon/procfs"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	"roster/internal/mail/background"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Each process of 0.16 sends the pushes of one shard of the accounts, which it reads at its start.
// So the service push has senders: one process without listeners for each shard. The process that
// serves clients gets a shard that does not exist, and need not restart when the service moves.
const (
	push          = background.Push
	shardVariable = "STALWART_PUSH_SHARD"
	pushShards    = background.PushShards
	noShard       = 1000
	// roleKeptFor is the time until the driver deletes the role of senders that have started.
	roleKeptFor = 10 * time.Second
)

// pushSenders has the senders of one node.
type pushSenders struct {
	// shards has the driver of each shard's process. It is empty if the node never had the service.
	shards []*process.Driver
	// roleEnds is when the senders' role is deleted, or nil if that is done.
	roleEnds atomic.Pointer[time.Time]
	// total is the number of shards in Stalwart's settings when they were last read, or 0.
	total atomic.Uint32
}

// OpenSenders creates the drivers of the senders. It also does that after the service has left
// the config, so that the senders are stopped.
func (v *Series) OpenSenders() error {
	v.push.roleEnds.Store(new(time.Now().Add(roleKeptFor)))
	for shard := 1; shard <= pushShards; shard++ {
		spec := v.Spec
		spec.Name, spec.Dir = spec.Name+"-"+senderName(shard), filepath.Join(spec.Dir, senderName(shard))
		spec.Services = []*v1.ServiceClaim{{Name: push}}
		if may := spec.MayStart; may != nil { // the serving process runs, so the series must not change
			spec.MayStart = func(ctx context.Context, _ bool) error { return may(ctx, true) }
		}
		if _, err := os.Stat(spec.Dir); err != nil {
			if !v.Serves(push) {
				return nil
			}
			if err := inheritSender(v.Spec.Dir, shard); err != nil {
				return fmt.Errorf("take over a sender of push: %w", err)
			}
		}
		sender, err := process.New(spec, process.Command{
			ProcessConfig: &filev1.ProcessConfig{Argv: []string{v.Config.GetProgram()}, Env: v.Config.GetEnv()},
			RunAs:         v.RunAsUser,
			Arguments: func(ctx context.Context, _ process.Instance) (argv, env []string, err error) {
				return v.senderArguments(ctx, shard)
			},
		})
		if err != nil {
			return err
		}
		v.push.shards = append(v.push.shards, sender)
	}
	return nil
}

// inheritSender moves the folder of a sender to dir, if the daemon had another name before. Only one
// daemon of a node can list push. Without its folder, the old process would send beside a new one.
func inheritSender(dir string, shard int) error {
	daemons := filepath.Dir(dir)
	old, err := fs.Glob(os.DirFS(daemons), "*/"+senderName(shard))
	if len(old) == 0 {
		return err
	}
	return cmp.Or(os.MkdirAll(dir, 0o755), os.Rename(filepath.Join(daemons, old[0]), filepath.Join(dir, senderName(shard))))
}

func senderName(shard int) string { return "push-" + strconv.Itoa(shard) }

func senderRole(host string) string { return "roster-push-" + host }

// set starts or stops all senders.
func (s *pushSenders) set(ctx context.Context, mode daemon.Mode) error {
	for _, sender := range s.shards {
		// A sender has no clients, so one that a signal has stopped is replaced.
		if i := sender.Serving(); i != nil && procfs.Suspended(i.PID) && i.Signal(syscall.SIGKILL) == nil {
			_ = i.Wait(ctx) // Set fails too if ctx has ended
		}
		if err := sender.Set(ctx, daemon.Set{push: mode}); err != nil {
			return err
		}
	}
	return nil
}

func (s *pushSenders) close() (err error) {
	for _, sender := range s.shards {
		err = errors.Join(err, sender.Close())
	}
	return err
}

// sendsPush reports whether the senders must run. If no node has the service, they run on each one
// that serves anything, so that push never ends. want is nil before the first Set.
func (v *Series) sendsPush(want daemon.Set) bool {
	active := want == nil || slices.Contains(slices.Collect(maps.Values(want)), daemon.Open)
	everywhere := v.Serves(push) && !v.Spec.IsPlaced(push)
	return want[push] == daemon.Open || want[push] == daemon.Absent && everywhere && active
}

// StopSenders stops the senders unless they are wanted. They also stop if the serving process has
// ended, because the next one may be of another series.
func (v *Series) StopSenders(ctx context.Context, want daemon.Set) error {
	if len(v.push.shards) == 0 || want.Runs() && v.sendsPush(want) && v.Current(ctx).PID != 0 {
		return nil
	}
	return v.push.set(ctx, daemon.Absent)
}

// StartSenders starts the senders if they are wanted, and later deletes their role. A process
// without outboundMta stops hearing the other nodes after 1,024 reloads of the settings. One whose
// role does not exist refuses each reload, and keeps working.
func (v *Series) StartSenders(ctx context.Context, want daemon.Set) error {
	if !v.sendsPush(want) {
		return nil
	}
	if err := v.push.set(ctx, daemon.Open); err != nil || !v.push.roleIsDue() {
		return err
	}
	next := new(time.Now().Add(time.Minute)) // the check reports a lost login or store
	if v.deleteSenderRole(ctx, v.api(v.Current(ctx))) == nil {
		next = nil
	}
	v.push.roleEnds.Store(next)
	return nil
}

// roleIsDue reports whether the role must be deleted now. All senders must have read it: a
// process that starts without its role opens all listeners.
func (s *pushSenders) roleIsDue() bool {
	at := s.roleEnds.Load()
	return at != nil && time.Now().After(*at) && len(s.started()) == pushShards
}

// started returns the shards whose senders run. The last step of Stalwart's start is to catch SIGTERM.
func (s *pushSenders) started() (shards []uint32) {
	for n, sender := range s.shards {
		if i := sender.Serving(); i != nil && i.Catches(syscall.SIGTERM) && !procfs.Suspended(i.PID) {
			shards = append(shards, uint32(n+1))
		}
	}
	return shards
}

func (v *Series) deleteSenderRole(ctx context.Context, a api) error {
	host, err := v.hostname()
	if err != nil {
		return err
	}
	role, err := a.role(ctx, senderRole(host))
	if role == nil {
		return err
	}
	return a.destroy(ctx, "x:ClusterRole", role.text("id"))
}

// senderArguments prepares the database for the sender of a shard.
func (v *Series) senderArguments(ctx context.Context, shard int) (argv, env []string, err error) {
	host, err := v.hostname()
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, prepareWithin)
	defer cancel()
	name := senderName(shard) + "." + host
	err = v.prepare(ctx, name, func(a api) error {
		if err := a.prepareShards(ctx); err != nil {
			return err
		}
		_, err := a.create(ctx, "x:ClusterRole", object{"name": senderRole(host), "listeners": object{"@type": "DisableAll"},
			"tasks": object{"@type": "EnableSome", "taskTypes": object{"pushNotifications": true}}})
		if errors.Is(err, errTaken) { // the other shard's start created it
			return nil
		}
		return err
	})
	v.push.roleEnds.Store(new(time.Now().Add(roleKeptFor)))
	env = append(v.Environment(), hostVariable+"="+name, roleVariable+"="+senderRole(host), shardSetting(shard), noWebPages)
	return []string{"--config", v.Config.GetConfig()}, env, err
}

func shardSetting(shard int) string { return shardVariable + "=" + strconv.Itoa(shard) }

// errNoCoordinator means that a sender would not hear of the changes in other processes.
var errNoCoordinator = errors.New("the service push needs a coordinator in Stalwart: set x:Coordinator as docs/mail-servers/stalwart/new.md says")

// leavePush returns the variables that make a serving process leave push to the senders. Without a
// coordinator it goes on sending.
func (v *Series) leavePush(ctx context.Context, a api) (env []string, err error) {
	if !v.Serves(push) {
		return nil, nil
	}
	if err = a.prepareShards(ctx); errors.Is(err, errNoCoordinator) {
		return nil, nil
	}
	return []string{shardSetting(noShard)}, err
}

// prepareShards sets the number of shards. It needs no reload, because only new processes follow it.
func (a api) prepareShards(ctx context.Context) error {
	if has, err := a.hasCoordinator(ctx); !has {
		return cmp.Or(err, errNoCoordinator)
	}
	total, err := a.shardTotal(ctx)
	if err != nil || total == pushShards {
		return err
	}
	return a.change(ctx, "x:Jmap", "singleton", object{"pushShardsTotal": pushShards})
}

func (a api) shardTotal(ctx context.Context) (uint32, error) {
	settings, err := a.singleton(ctx, "x:Jmap")
	total, _ := settings["pushShardsTotal"].(float64)
	return max(uint32(total), 1), err
}

// ObserveSenders adds the service push to the observation of the serving process.
func (v *Series) ObserveSenders(ctx context.Context, o *daemon.Observation) {
	want := v.Wanted()
	if v.Serves(push) && o.Running {
		// Senders that run because no node has the service do not make it a service of this one.
		on := len(v.push.started()) == pushShards && (want == nil || want[push] == daemon.Open)
		o.Services[push] = daemon.Service{Mode: v.Mode(push, on), Sessions: new(uint32)}
	} else if v.Serves(push) {
		o.Services[push] = daemon.Service{}
	}
	for _, sender := range v.push.shards {
		seen, err := sender.Observe(ctx)
		shouldRun := o.Running && v.sendsPush(want)
		o.Unfinished = o.Unfinished || seen.Unfinished || seen.Running != shouldRun || v.push.roleIsDue()
		if err != nil {
			why := diagnosis.Of(err)
			seen.Detail, seen.Fix = why.Cause, why.Fix
		}
		if o.Detail == "" && seen.Detail != "" {
			o.Detail, o.Fix = "a sender of push: "+seen.Detail, seen.Fix
		}
	}
}

// observeShards finds out for which shards the processes of this node send.
func (v *Series) observeShards(ctx context.Context, p local.Process, a api) *v1.PushShards {
	if !v.Facts.SharedStore || p.Program() == "" { // without access to the process, its shard is unknown
		return nil
	}
	if total, err := a.shardTotal(ctx); err == nil {
		v.push.total.Store(total)
	}
	seen := &v1.PushShards{Total: v.push.total.Load(), Shards: v.push.started()}
	if seen.GetTotal() == 0 {
		return nil
	}
	if own := effectiveShard(p.Environment(shardVariable), seen.GetTotal()); own != 0 {
		seen.Shards, seen.NeedsRestart = append(seen.Shards, own), v.Serves(push)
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

// EndSenders stops the senders, whether they are wanted or not.
func (v *Series) EndSenders(ctx context.Context) error { return v.push.set(ctx, daemon.Absent) }

// WhyNoPush returns why Roster must leave the push of a process as it is, or "".
func WhyNoPush(ctx context.Context, p local.Process, c admin.Client) (string, error) {
	if p.Environment(shardVariable) != "" {
		return "you have set " + shardVariable, nil
	}
	a := api{c}
	if has, err := a.hasCoordinator(ctx); !has {
		return "Stalwart has no coordinator", err
	}
	return "", nil
}
