package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"roster/fsm/freeze"
	"roster/fsm/location"
	"roster/fsm/topology"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Scopes of freezes. All except scopeAll are followed by a name, as in "node:mail-1".
const (
	scopeAll     = "all"
	scopeNode    = "node:"
	scopePool    = "pool:"
	scopeService = "service:"
	scopeRegion  = "region:"
	scopeZone    = "zone:"
)

var errScope = errors.New("fix: write all, node:ID, pool:NAME, service:NAME, region:NAME or zone:REGION/NAME")

// createFreeze stores a freeze, which stops Roster from changing anything in a
// scope until a given time. The caller chooses the id, so that a repeated
// request has the same content.
func (d *draft) createFreeze(c *storev1.CreateFreeze) *storev1.Result {
	f := c.GetFreeze()
	if err := cmp.Or(checkIdentifier("freeze id", f.GetId()), checkReason(quotedText(f.GetReason()))); err != nil {
		return invalid(err)
	}
	scope, err := d.resolveScope(f.GetScope())
	if err != nil {
		return invalid(err)
	}
	expires, err := d.endTime("a freeze", f.GetExpireTime(), c.GetDuration(), minRestraint, maxFreeze)
	if err != nil {
		return invalid(err)
	}
	if d.freezes.get(f.GetId()) != nil {
		return refused(codeAlreadyExists, reasons.FreezeExists, "id", f.GetId())
	}
	if r := d.refuseWithoutRoom("freezes", slice.Map(d.freezes.list(), (*v1.Freeze).GetActor), d.limits.freezes); r != nil {
		return r
	}
	freeze := &v1.Freeze{
		Id: f.GetId(), Scope: scope, CreateTime: d.env.GetTime(), ExpireTime: expires, Actor: d.env.GetCaller(), Reason: f.GetReason(),
		NoRestart: f.GetNoRestart(),
	}
	d.freezes.put(freeze)
	d.emit(freezeEvent(EventFreezeCreated, freeze, reasons.New(reasons.Frozen, "scope", scope, "until", reasons.Time(expires.AsTime())), freeze.GetReason()))
	return &storev1.Result{Changed: true}
}

// deleteFreezes ends freezes. Operators name them by id or scope. The leader
// ends those that have expired.
func (d *draft) deleteFreezes(c *storev1.DeleteFreezes) *storev1.Result {
	id, scope := c.GetId() != "", c.GetScope() != ""
	switch {
	case id && scope, id && c.GetExpired(), scope && c.GetExpired():
		return invalid(errors.New("select the freezes in only one way: by id, by scope, or all that have expired"))
	case !id && !scope && !c.GetExpired():
		return invalid(errors.New("say which freezes to end: by id, or by scope"))
	}
	freezes, named := d.freezes.list(), c.GetScope()
	if place, err := location.Resolve(named, frozenPlaces(freezes)); errors.Is(err, location.ErrAmbiguous) {
		return invalid(fmt.Errorf("scope %.80q: %w", named, err))
	} else if err == nil {
		named = place.String()
	}
	result := &storev1.Result{}
	for _, f := range freezes {
		over := !freeze.InForce(f, d.now())
		switch {
		case c.GetExpired() && over:
			d.emit(freezeEvent(EventFreezeExpired, f, reasons.New(reasons.FreezeEnded, "scope", f.GetScope()), reasons.New(reasons.FreezeExpired)))
		case id && f.GetId() == c.GetId(), scope && f.GetScope() == named:
			d.emit(freezeEvent(EventFreezeEnded, f, reasons.New(reasons.FreezeEnded, "scope", f.GetScope()), reasons.New(reasons.FreezeEndedEarly, "until", reasons.Time(f.GetExpireTime().AsTime()))))
		default:
			continue
		}
		d.freezes.drop(f.GetId())
		result.Changed = true
		result.Ended++
	}
	switch {
	case result.GetChanged() || c.GetExpired():
		return result
	case id:
		return refused(codeNotFound, reasons.NoFreeze, "id", clip(c.GetId()))
	}
	return refused(codeNotFound, reasons.NoFreeze, "scope", clip(c.GetScope()))
}

// freezeEvent returns an event about a freeze. It sets the event's node, pool
// or service from the scope, so that searches for events find it.
func freezeEvent(kind string, f *v1.Freeze, message, reason *v1.Reason) *v1.Event {
	e := &v1.Event{Kind: kind, Message: message, Reason: reason}
	what, name, _ := strings.Cut(f.GetScope(), ":")
	switch what + ":" {
	case scopeNode:
		e.Node = name
	case scopePool:
		e.Pool = name
	case scopeService:
		e.Service = name
	}
	return e
}

// frozenPlaces returns the regions and zones that have a freeze.
func frozenPlaces(freezes []*v1.Freeze) []location.Place {
	var places []location.Place
	for _, f := range freezes {
		if place, err := location.Parse(f.GetScope()); err == nil && !slices.Contains(places, place) {
			places = append(places, place)
		}
	}
	return places
}

// resolveScope returns the scope in its stored form. It returns an error if the scope
// does not exist, because a freeze with a misspelt name would have no effect.
func (d *draft) resolveScope(written string) (string, error) {
	if written == "" || written == scopeAll {
		return scopeAll, nil
	}
	kind, name, _ := strings.Cut(written, ":")
	if name == "" {
		return "", fmt.Errorf("scope %.80q has no name; %w", written, errScope)
	}
	known, list := true, "roster node list"
	switch kind + ":" {
	case scopeNode:
		known = d.nodes.get(name) != nil
	case scopePool:
		known, list = d.pool(name) != nil, "roster topology get"
	case scopeService:
		known, list = d.hasService(name), "roster status"
	case scopeRegion, scopeZone:
		nodes := d.nodes.list()
		place, err := location.Resolve(written, slices.Concat(location.Regions(nodes), location.Zones(nodes)))
		switch {
		case errors.Is(err, location.ErrUnknown):
			known = false
		case err != nil:
			return "", fmt.Errorf("scope %.80q: %w", written, err)
		default:
			written = place.String()
		}
	default:
		return "", fmt.Errorf("scope %.80q has an unknown kind; %w", written, errScope)
	}
	if !known {
		return "", fmt.Errorf("scope %.80q: there is no %s %.80q; `%s` shows them", written, kind, name, list)
	}
	return written, nil
}

// hasService reports whether a pool has the service, or a node is assigned it
// or can run it.
func (d *draft) hasService(name string) bool {
	return slices.Contains(topology.Placed(d.effective), name) || slices.ContainsFunc(d.nodes.list(), func(n *v1.Node) bool {
		return node.Claim(n, name) != nil || node.Assignment(n, name) != nil
	})
}

// Freezes returns all stored freezes, sorted by id. Expired ones are included
// until the leader deletes them, but have no effect.
func (s *State) Freezes() []*v1.Freeze { return tableFreezes.all(s.db.Txn(false)) }

// FreezesAndWatch returns the freezes, and a channel that is closed when they
// change. The channel may also be closed without a change, so callers must
// compare.
func (s *State) FreezesAndWatch() ([]*v1.Freeze, <-chan struct{}) {
	it := must(s.db.Txn(false).Get(tableFreezes.name, byID))
	return s.Freezes(), it.WatchCh()
}
