// Package users makes a mail server follow the table of users, and reports what it has open. It also
// tests peers, tests its own server in a drain, tests its fence, and runs the fences that the leader orders.
//
// The package must not know Dovecot, or how owners are chosen. Begin reading at [Keeper.Run]. All
// methods are safe for concurrent use.
package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/host/tick"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

const (
	// lookEvery is the usual pause of each loop. closingEvery is that while logins wait for this host.
	lookEvery    = time.Second
	closingEvery = 200 * time.Millisecond
)

// Config is the configuration of a Keeper.
type Config struct {
	Node, Store, Address string
	// RunDir is a folder that a boot empties. DataDir is one that it keeps.
	RunDir, DataDir string
	BootID          string
	Server          usergroup.Server
	// Fence powers the host of a node off. It may be nil.
	Fence func(ctx context.Context, node string) error
	// TestFence returns nil if Fence would work, and changes nothing. It may be nil.
	TestFence func(ctx context.Context, node string) error
	// FenceTimeout limits both. Zero means the default.
	FenceTimeout time.Duration
	// Ports is the number of the server's ports for peers, which begin at Address.
	Ports int
	// Admit lets only some hosts reach them. inUse is false while the server's config lacks
	// those ports. It is called once a second, and may be nil.
	Admit func(ctx context.Context, peers Peers, inUse bool) error
	// Sources returns the IP addresses from which the host with one address connects to others. It may be nil.
	Sources func(own string, peers []string) []string
	// Calls is for the server. It returns what each MTA of the host calls.
	Calls func(context.Context) []usergroup.Calls
	// Set returns the agent's newest set, or nil.
	Set func() *v1.AssignmentSet
	// Acts reports whether the agent may end processes, reload the server, and run fences.
	Acts func() bool
	// Unprobed reports whether the server has users, and no probe shows that it works, as in a drain.
	// CheckFails reports whether its check fails in a drain.
	Unprobed, CheckFails func() bool
	// Report gets each new report. closed says why the server must get no clients, or is nil.
	// needed is true while the server has users, or other hosts may already pass some to it.
	Report func(r *v1.UserReport, closed error, needed bool)
	Ticks  *tick.Clock
	Logger *slog.Logger
}

// FenceLimit returns the time limit of Fence and TestFence.
func (c Config) FenceLimit() time.Duration { return cmp.Or(c.FenceTimeout, usergroup.FenceWithin) }

// ErrNotYet means that the server is closed until something happens that needs no operator.
var ErrNotYet = errors.New("it takes no clients")

// Keeper keeps the users of one mail server.
type Keeper struct {
	cfg Config
	// state is used only by New and follow, and by Leave once Run has closed ended.
	state          state
	changed, ended chan struct{}
	// trustFailed is used only by trustPeers.
	trustFailed bool

	mu     sync.Mutex
	report *v1.UserReport
	// newest is the newest table that names this host. A member with a leader last sent it at heard.
	newest *v1.UserTable
	heard  time.Time
	// applied is the table that the server last got.
	applied *v1.UserTable
	// confirmed is true once the server has had routes since the boot.
	confirmed bool
	// announced is the grouping of the store, if a member has said that its groups are on.
	announced v1.Grouping
	// hadGuard is what the last agent process stored in HadGuard.
	hadGuard bool
	// decided is the last state of the guard that was not unknown.
	decided *v1.UserGuard
	review  usergroup.Review
	// addresses are those in the state.
	addresses []string
}

// New reads what the last agent process stored, and makes the first report.
func New(cfg Config) *Keeper {
	k := &Keeper{cfg: cfg, changed: make(chan struct{}, 1), ended: make(chan struct{}), state: load(cfg)}
	k.newest, k.hadGuard = k.state.Newest, k.state.HadGuard
	k.report = &v1.UserReport{Store: cfg.Store, Ticket: k.state.Ticket, Address: cfg.Address, CanFence: cfg.Fence != nil}
	if cfg.FenceTimeout != 0 {
		k.report.FenceTimeout = durationpb.New(cfg.FenceTimeout)
	}
	k.report.Guard = cmp.Or(k.state.Guard, &v1.UserGuard{Unknown: "its agent has not verified the guard yet"})
	k.publish(k.state.save(cfg))
	return k
}

// Welcome closes a server that has never had a table, if the groups of its store are on. That server
// opens every user, and may be about to get the assignments of a host that it replaces.
func (k *Keeper) Welcome(w *v1.Welcome) { k.announce(w.GetUserGroupings()[k.cfg.Store]) }

func (k *Keeper) announce(by v1.Grouping) {
	if usergroup.On(by) && !k.begun() {
		k.update(func(*v1.UserReport) { k.announced = by })
		k.wake()
	}
}

// begun reports whether the server has ever had routes.
func (k *Keeper) begun() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.report.GetGrouping() != v1.Grouping_GROUPING_UNSPECIFIED
}

// Hear takes the table from an acknowledgement. One without this boot's ticket may be from before a
// fence, since a member can lag.
func (k *Keeper) Hear(ack *v1.HeartbeatAck) {
	t := ack.GetUserTable()
	k.announce(t.GetGrouping()) // a recovery may have found the groups on since the welcome
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.outdated(t) || t.GetStore() != k.cfg.Store || k.own(t) == nil {
		return
	}
	if t.GetEpoch() != k.newest.GetEpoch() {
		if k.own(t).GetSilent() {
			return // the restored cluster has not read this host's report yet
		}
		k.report.FenceId, k.report.FenceError = 0, ""
	}
	if k.newest, k.heard = t, (time.Time{}); ack.GetHasLeader() {
		k.heard = time.Now()
	}
	k.wake()
}

// outdated reports whether a table must not replace the newest one.
func (k *Keeper) outdated(t *v1.UserTable) bool {
	held := k.cfg.Set()
	superseded := func(epoch uint64) bool { return held.GetEpoch() < epoch && epoch <= held.GetSupersedes().GetEpoch() }
	if superseded(t.GetEpoch()) || superseded(k.newest.GetEpoch()) { // `node adopt` has gone back to a lower epoch
		return t.GetEpoch() != held.GetEpoch()
	}
	return cmp.Or(cmp.Compare(t.GetEpoch(), k.newest.GetEpoch()), cmp.Compare(t.GetVersion(), k.newest.GetVersion())) < 0
}

// wake makes Run follow the table, and store the state, now.
func (k *Keeper) wake() {
	select {
	case k.changed <- struct{}{}:
	default:
	}
}

// own returns this host's entry in a table, or nil.
func (k *Keeper) own(t *v1.UserTable) *v1.UserHost {
	return slice.Find(t.GetHosts(), (*v1.UserHost).GetTicket, k.state.Ticket)
}

// Run works until ctx ends. It may be called only once.
func (k *Keeper) Run(ctx context.Context) {
	defer close(k.ended)
	var wait sync.WaitGroup
	defer wait.Wait()
	looks := []func(context.Context){k.checkGuard, k.testSilent, (&ownTest{Keeper: k}).run, (&links{Keeper: k}).test, k.fence}
	if k.cfg.TestFence != nil {
		looks = append(looks, (&fenceTests{Keeper: k, results: map[string]fenceResult{}}).run)
	}
	if k.cfg.Admit != nil {
		looks = append(looks, k.admit)
	}
	if k.cfg.Sources != nil {
		looks = append(looks, k.findSources)
	}
	for _, look := range looks {
		wait.Go(func() {
			for look(ctx); k.cfg.Ticks.Wait(ctx, lookEvery); {
				look(ctx)
			}
		})
	}
	for ctx.Err() == nil {
		if err := k.catchUp(ctx); ctx.Err() == nil {
			k.publish(err)
		}
		rest := k.cfg.Ticks.Until(lookEvery)
		if k.state.Table != nil && k.state.Open != k.state.Owned {
			rest = closingEvery
		}
		select {
		case <-ctx.Done():
		case <-k.changed:
		case <-time.After(rest):
		}
	}
}

// current returns the newest table and the last known state of the guard.
func (k *Keeper) current() (*v1.UserTable, *v1.UserGuard) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.newest, k.decided
}

// publish reports the state, and the error of the last attempt to follow the table.
func (k *Keeper) publish(err error) {
	s := &k.state
	k.update(func(r *v1.UserReport) {
		k.confirmed, k.applied = s.Confirmed, s.Table
		k.addresses = s.Addresses
		r.Epoch, r.Version, r.Grouping, r.Peers = s.Epoch, s.Version, s.Grouping, s.Peers
		tests, owned, open := s.reported()
		r.TestAccounts, r.Owned, r.Open = tests.Hashes(), owned.Bytes(), open.Bytes()
		r.Error, r.ErrorDiagnosis = diagnosis.Of(err).Stored()
	})
}

func (k *Keeper) update(change func(*v1.UserReport)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if change(k.report); k.report.GetGuard().GetProven() || k.report.GetGuard().GetFault() != "" {
		if k.decided.GetFault() != k.report.GetGuard().GetFault() {
			k.wake()
		}
		k.decided = k.report.GetGuard()
	}
	var closed error
	if fault := usergroup.Fault(k.report.GetGuard(), k.report.GetGrouping()); fault.Cause != "" {
		closed = fault.Wrap(nil)
	} else if !k.confirmed && k.needsFiles() {
		closed = fmt.Errorf("%w until a member confirms its users, since the host has booted", ErrNotYet)
	} else if usergroup.On(k.report.GetGrouping()) && !k.decided.GetProven() {
		guard := k.report.GetGuard()
		closed = diagnosis.Errorf("%w until its guard is proven: %s", ErrNotYet, diagnosis.Read(guard.GetUnknown(), guard.GetUnknownDiagnosis()))
	}
	has := usergroup.On(k.report.GetGrouping()) && len(k.report.GetOwned()) > 0
	report := proto.CloneOf(k.report)
	report.Guard = k.review.Reported(report.GetGuard(), report.GetGrouping())
	k.cfg.Report(report, closed, has || k.getsUsers(k.newest) || k.getsUsers(k.applied))
}

// needsFiles reports whether the server may refuse or open all users until it has its routes and groups.
func (k *Keeper) needsFiles() bool {
	guard := k.report.GetGuard()
	return usergroup.On(cmp.Or(k.report.GetGrouping(), k.announced)) || guard.GetProven() || k.hadGuard && guard.GetFault() == ""
}

// getsUsers reports whether hosts that follow a table may pass sessions to this one.
func (k *Keeper) getsUsers(t *v1.UserTable) bool {
	return usergroup.On(t.GetGrouping()) && !usergroup.Local(k.own(t)).Empty()
}
