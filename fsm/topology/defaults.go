package topology

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/schema"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// knownServices are the services that Roster has defaults for, in the order in
// which they are shown. drain is the default drain timeout in seconds. Apply depends on
// this list, so it must not follow internal/mail/service.
var knownServices = []struct {
	name  string
	drain int64
}{
	{"imap", 10 * 60},
	{"jmap", 5 * 60},
	{"webdav", 2 * 60},
	{"smtp-inbound", 1 * 60},
	{"smtp-outbound", 30 * 60},
	{"submission", 2 * 60},
	{"pop3", otherDrain},
	{"managesieve", otherDrain},
	{"lmtp", otherDrain},
}

// otherDrain is the default drain timeout, in seconds, of all other services.
const otherDrain = 5 * 60

// KnownServices lists the services that a file may name without declaring them.
func KnownServices() []string {
	names := make([]string, len(knownServices))
	for i, s := range knownServices {
		names[i] = s.name
	}
	return names
}

// Effective returns a copy of t with all defaults filled in: an entry for each service that
// a pool names, a complete policy, and stand_in and min of each pool. It adds no canary,
// and keeps all values that are set. New service entries are appended in the order in which
// the pools name the services.
func Effective(t *v1.Topology) *v1.Topology { return EffectiveUnder(0, t) }

// EffectiveUnder is like Effective, with the defaults of a schema.
func EffectiveUnder(defaults schema.Number, t *v1.Topology) *v1.Topology {
	if t == nil {
		return nil
	}
	e := proto.CloneOf(t)
	for _, pool := range e.GetPools() {
		pool.StandIn = cmp.Or(pool.StandIn, new(true))
		if s := pool.GetScale(); s != nil {
			s.Min, s.ShrinkAfter = cmp.Or(s.Min, proto.Uint32(1)), cmp.Or(s.ShrinkAfter, seconds(10*60))
		} else {
			pool.Min = cmp.Or(pool.Min, proto.Uint32(1))
		}
		for _, name := range pool.GetServices() {
			if !slices.ContainsFunc(e.Services, func(s *v1.Service) bool { return s.GetName() == name }) {
				e.Services = append(e.Services, &v1.Service{Name: name})
			}
		}
	}
	if e.Dns != nil {
		e.Dns.Ttl = cmp.Or(e.Dns.Ttl, seconds(5))
	}
	e.Policy = cmp.Or(e.Policy, &v1.Policy{})
	if defaults.Since(schema.Sixth) {
		completeDrains(e)
	}
	for _, s := range e.GetServices() {
		completeService(s)
	}
	completePolicy(e.Policy)
	return e
}

// EffectiveOf is like Effective, for a stored revision. That keeps the defaults that it had when it was applied.
func EffectiveOf(r *v1.TopologyRevision) *v1.Topology {
	return EffectiveUnder(schema.Number(max(r.GetSchema(), schema.First)), r.GetTopology())
}

const (
	// imapIdle is the default drain_idle of imap, in seconds. It is longer than the pause between two
	// progress messages that Dovecot sends during a long command.
	imapIdle = 30
	// drainDelay is the default drain_delay, in seconds.
	drainDelay = 5
)

// completeDrains lets a drain wait until resolvers have forgotten the node, and not wait for idle IMAP clients.
func completeDrains(t *v1.Topology) {
	if imap := slice.Find(t.GetServices(), (*v1.Service).GetName, "imap"); imap != nil {
		imap.DrainIdle = cmp.Or(imap.DrainIdle, seconds(imapIdle))
	}
	if t.Dns != nil {
		t.Policy.DrainDelay = cmp.Or(t.Policy.DrainDelay, seconds(t.Dns.Ttl.GetSeconds()+drainDelay))
	}
}

func completeService(s *v1.Service) {
	s.Floor = cmp.Or(s.Floor, proto.Uint32(1))
	for _, known := range knownServices {
		if known.name == s.GetName() {
			s.DrainTimeout = cmp.Or(s.DrainTimeout, seconds(known.drain))
		}
	}
	s.DrainTimeout = cmp.Or(s.DrainTimeout, seconds(otherDrain))
}

func completePolicy(p *v1.Policy) {
	p.MaxMoving = cmp.Or(p.MaxMoving, &v1.Percent{Value: 25})
	p.DownAfter = cmp.Or(p.DownAfter, seconds(10))
	p.ReplaceAfter = cmp.Or(p.ReplaceAfter, seconds(5*60))
	p.ReturnAfter = cmp.Or(p.ReturnAfter, seconds(60))
	p.DrainDelay = cmp.Or(p.DrainDelay, seconds(drainDelay))
	p.SafeModeAbove = cmp.Or(p.SafeModeAbove, &v1.Percent{Value: 30})
	p.SafeModeMax = cmp.Or(p.SafeModeMax, seconds(15*60))
	p.Repair = cmp.Or(p.Repair, v1.Automation_AUTOMATION_AUTO)
	p.Rebalance = cmp.Or(p.Rebalance, v1.Automation_AUTOMATION_AUTO)
	// A policy without `rollout` has no canary, and needs no defaults for it.
	if r := p.Rollout; r != nil {
		r.Bake = cmp.Or(r.Bake, seconds(10*60))
		r.OnFail = cmp.Or(r.OnFail, v1.OnFail_ON_FAIL_PAUSE)
	}
}

func seconds(n int64) *durationpb.Duration { return &durationpb.Duration{Seconds: n} }
