package stalwart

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
	// senderWithin limits the preparation of a sender, which delays the daemon's other services.
	senderWithin = time.Minute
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

// openSenders creates the drivers of the senders. It also does that after the service has left
// the config, so that the senders are stopped.
func (d *Driver) openSenders() error {
	d.push.roleEnds.Store(new(time.Now().Add(roleKeptFor)))
	for shard := 1; shard <= pushShards; shard++ {
		spec := d.spec
		spec.Name, spec.Dir = spec.Name+"-"+senderName(shard), filepath.Join(spec.Dir, senderName(shard))
		spec.Services = []*v1.ServiceClaim{{Name: push}}
		if may := spec.MayStart; may != nil { // the serving process runs, so the series must not change
			spec.MayStart = func(ctx context.Context, _ bool) error { return may(ctx, true) }
		}
		if _, err := os.Stat(spec.Dir); err != nil {
			if !serves(d.spec.Services, push) {
				return nil
			}
			if err := inheritSender(d.spec.Dir, shard); err != nil {
				return fmt.Errorf("take over a sender of push: %w", err)
			}
		}
		sender, err := process.New(spec, process.Command{
			ProcessConfig: &filev1.ProcessConfig{Argv: []string{d.config.GetProgram()}, Env: d.config.GetEnv()},
			Arguments: func(ctx context.Context, _ process.Instance) (argv, env []string, err error) {
				return v016{d}.senderArguments(ctx, shard)
			},
		})
		if err != nil {
			return err
		}
		d.push.shards = append(d.push.shards, sender)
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
func (d *Driver) sendsPush(want daemon.Set) bool {
	active := want == nil || slices.Contains(slices.Collect(maps.Values(want)), daemon.Open)
	everywhere := serves(d.spec.Services, push) && !d.spec.IsPlaced(push)
	return want[push] == daemon.Open || want[push] == daemon.Absent && everywhere && active
}

// stopSenders stops the senders unless they are wanted. They also stop if the serving process has
// ended, because the next one may be of another series.
func (d *Driver) stopSenders(ctx context.Context, want daemon.Set) error {
	if len(d.push.shards) == 0 || want.Runs() && d.sendsPush(want) && d.currentProcess(ctx).PID != 0 {
		return nil
	}
	return d.push.set(ctx, daemon.Absent)
}

// startSenders starts the senders if they are wanted, and later deletes their role. A process
// without outboundMta stops hearing the other nodes after 1,024 reloads of the settings. One whose
// role does not exist refuses each reload, and keeps working.
func (d *Driver) startSenders(ctx context.Context, want daemon.Set) error {
	if !d.sendsPush(want) {
		return nil
	}
	if err := d.push.set(ctx, daemon.Open); err != nil || !d.push.roleIsDue() {
		return err
	}
	next := new(time.Now().Add(time.Minute)) // the check reports a lost login or store
	if (v016{d}).deleteSenderRole(ctx, d.api(d.currentProcess(ctx))) == nil {
		next = nil
	}
	d.push.roleEnds.Store(next)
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

func (v v016) deleteSenderRole(ctx context.Context, a api) error {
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
func (v v016) senderArguments(ctx context.Context, shard int) (argv, env []string, err error) {
	host, err := v.hostname()
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, senderWithin)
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
	env = append(v.environment(), hostVariable+"="+name, roleVariable+"="+senderRole(host), shardSetting(shard), noWebPages)
	return []string{"--config", v.config.GetConfig()}, env, err
}

func shardSetting(shard int) string { return shardVariable + "=" + strconv.Itoa(shard) }

// errNoCoordinator means that a sender would not hear of the changes in other processes.
var errNoCoordinator = errors.New("the service push needs a coordinator in Stalwart: set x:Coordinator as docs/mail-servers/stalwart.md says")

// leavePush returns the variables that make a serving process leave push to the senders. Without a
// coordinator it goes on sending.
func (v v016) leavePush(ctx context.Context, a api) (env []string, err error) {
	if !serves(v.spec.Services, push) {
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

// observeSenders adds the service push to the observation of the serving process.
func (d *Driver) observeSenders(ctx context.Context, o *daemon.Observation) {
	d.mu.Lock()
	want := d.want
	d.mu.Unlock()
	if serves(d.spec.Services, push) && o.Running {
		// Senders that run because no node has the service do not make it a service of this one.
		on := len(d.push.started()) == pushShards && (want == nil || want[push] == daemon.Open)
		o.Services[push] = daemon.Service{Mode: d.mode(push, on), Sessions: new(uint32)}
	} else if serves(d.spec.Services, push) {
		o.Services[push] = daemon.Service{}
	}
	for _, sender := range d.push.shards {
		seen, err := sender.Observe(ctx)
		o.Unfinished = o.Unfinished || seen.Unfinished || seen.Running != (o.Running && d.sendsPush(want)) || d.push.roleIsDue()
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
func (d *Driver) observeShards(ctx context.Context, p serverProcess, a api) *v1.PushShards {
	if !d.facts.SharedStore || p.Program() == "" { // without access to the process, its shard is unknown
		return nil
	}
	if total, err := a.shardTotal(ctx); err == nil {
		d.push.total.Store(total)
	}
	seen := &v1.PushShards{Total: d.push.total.Load(), Shards: d.push.started()}
	if seen.GetTotal() == 0 {
		return nil
	}
	if own := effectiveShard(p.Environment(shardVariable), seen.GetTotal()); own != 0 {
		seen.Shards, seen.NeedsRestart = append(seen.Shards, own), serves(d.spec.Services, push)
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
