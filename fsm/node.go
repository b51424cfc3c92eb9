package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/fsm/effect"
	"roster/fsm/record"
	"roster/proto/naming"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// defaultCapacity is used if the claimed capacity is 0.
const defaultCapacity = 100

// putNode stores a node's record and updates everything that depends on it:
// index, ready counts, events about readiness, and the list of local mailboxes.
// before is nil for a new node. It returns the result of a command that changed the node.
func (d *draft) putNode(before, after *v1.Node) *storev1.Result {
	after.Index = d.index
	if before != nil && before.GetClaims() != after.GetClaims() {
		effect.KeepMailboxes(after)
	}
	d.nodeCount += counts(before == nil)
	d.unconfirmed += counts(after.GetUnconfirmed()) - counts(before.GetUnconfirmed())
	if d.trackReady(before, after) || before.GetGeneration() != after.GetGeneration() {
		after.AssignmentIndex = d.index
	}
	d.nodes.put(after)
	d.notePlanning(before, after)
	if record.Drained(after) && !record.Drained(before) {
		d.emit(&v1.Event{Kind: EventNodeDrained, Node: after.GetId()})
	}
	return &storev1.Result{Generation: after.GetGeneration(), Changed: true}
}

func counts(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// takeEffect computes the values in force. The operator's settings override the
// agent's claims.
func takeEffect(n *v1.Node) {
	claims, settings := n.GetClaims(), n.GetSettings()
	n.Region = cmp.Or(settings.GetRegion(), claims.GetRegion())
	n.Zone = cmp.Or(settings.GetZone(), claims.GetZone())
	n.Capacity = cmp.Or(settings.GetCapacity(), claims.GetCapacity(), defaultCapacity)
	n.Mode = claims.GetMode()
	if settings.GetActivated() && n.Mode == v1.AgentMode_AGENT_MODE_OBSERVE {
		n.Mode = v1.AgentMode_AGENT_MODE_ACT
	}
	n.Labels = nil
	if size := len(claims.GetLabels()) + len(settings.GetLabels()); size > 0 {
		n.Labels = make(map[string]string, size)
		maps.Copy(n.Labels, claims.GetLabels())
		maps.Copy(n.Labels, settings.GetLabels())
	}
}

// normalClaims checks an agent's claims and returns them in normal form, with
// services sorted by name and default modes filled in.
func normalClaims(c *v1.NodeClaims) (*v1.NodeClaims, error) {
	if size := proto.Size(c); size > MaxClaims {
		return nil, fmt.Errorf("the agent's claims have %d bytes; at most %d", size, MaxClaims)
	}
	if err := checkPlace(c.GetRegion(), c.GetZone(), c.GetCapacity()); err != nil {
		return nil, err
	}
	if len(c.GetLabels()) > maxLabels {
		return nil, fmt.Errorf("the agent claims %d labels; at most %d", len(c.GetLabels()), maxLabels)
	}
	for _, k := range sortedKeys(c.GetLabels()) {
		if err := checkLabel(k, c.GetLabels()[k]); err != nil {
			return nil, err
		}
	}
	if len(c.GetServices()) > maxServices {
		return nil, fmt.Errorf("the agent claims %d services; at most %d", len(c.GetServices()), maxServices)
	}
	n := &v1.NodeClaims{Region: c.GetRegion(), Zone: c.GetZone(), Labels: c.GetLabels(), Capacity: c.GetCapacity()}
	switch n.Mode = c.GetMode(); n.Mode {
	case v1.AgentMode_AGENT_MODE_ACT, v1.AgentMode_AGENT_MODE_OBSERVE:
	case v1.AgentMode_AGENT_MODE_UNSPECIFIED:
		n.Mode = v1.AgentMode_AGENT_MODE_ACT
	default:
		return nil, errors.New("the agent claims a mode that this build does not know; use act or observe")
	}
	for _, s := range c.GetServices() {
		s, err := normalClaim(s)
		if err != nil {
			return nil, err
		}
		n.Services = append(n.Services, s)
	}
	slices.SortFunc(n.Services, func(a, b *v1.ServiceClaim) int { return cmp.Compare(a.GetName(), b.GetName()) })
	for i := 1; i < len(n.Services); i++ {
		if n.Services[i].GetName() == n.Services[i-1].GetName() {
			return nil, fmt.Errorf("the agent claims service %s twice; configure it once", n.Services[i].GetName())
		}
	}
	return n, nil
}

func normalClaim(s *v1.ServiceClaim) (*v1.ServiceClaim, error) {
	if err := naming.Err(naming.Plain(s.GetName())); err != nil {
		return nil, fmt.Errorf("claimed service: %w", err)
	}
	if err := cmp.Or(
		checkText("daemon of "+s.GetName(), s.GetDaemon(), maxName),
		checkText("driver of "+s.GetName(), s.GetDriver(), maxName),
		checkText("storage of "+s.GetName(), s.GetStorage(), maxName),
	); err != nil {
		return nil, err
	}
	mode := s.GetChangeMode()
	switch mode {
	case v1.ChangeMode_CHANGE_MODE_UNSPECIFIED:
		mode = v1.ChangeMode_CHANGE_MODE_LIVE
	case v1.ChangeMode_CHANGE_MODE_LIVE, v1.ChangeMode_CHANGE_MODE_GATE:
	case v1.ChangeMode_CHANGE_MODE_OVERLAP, v1.ChangeMode_CHANGE_MODE_RESTART:
		if s.GetDaemon() == "" {
			return nil, fmt.Errorf("service %s restarts when it changes, but names no daemon; name one", s.GetName())
		}
	default:
		return nil, fmt.Errorf("service %s has a change mode that this build does not know; use live, gate, overlap or restart", s.GetName())
	}
	if len(s.GetEndpoints()) > maxEndpoints {
		return nil, fmt.Errorf("service %s has %d endpoints; at most %d", s.GetName(), len(s.GetEndpoints()), maxEndpoints)
	}
	for _, e := range s.GetEndpoints() {
		if err := checkEndpoint(s.GetName(), e); err != nil {
			return nil, err
		}
	}
	return &v1.ServiceClaim{
		Name: s.GetName(), ChangeMode: mode, Daemon: s.GetDaemon(),
		Storage: s.GetStorage(), LocalQueue: s.GetLocalQueue(), AlwaysOn: s.GetAlwaysOn(),
		Endpoints: s.GetEndpoints(), Driver: s.GetDriver(), NeverStop: s.GetNeverStop(),
	}, nil
}

func checkEndpoint(service string, e *v1.Endpoint) error {
	if e.GetPort() == 0 || e.GetPort() > 65535 {
		return fmt.Errorf("an endpoint of %s has port %d; use 1 to 65535", service, e.GetPort())
	}
	return cmp.Or(checkText("host of an endpoint of "+service, e.GetHost(), maxHost), checkText("path of an endpoint of "+service, e.GetPath(), maxPath))
}

func checkPlace(region, zone string, capacity uint32) error {
	if err := cmp.Or(checkText("region", region, maxName), checkText("zone", zone, maxName)); err != nil {
		return err
	}
	if strings.Contains(region, "/") {
		return fmt.Errorf("region %q has a slash, which separates a region from its zone; fix: write %q", region, strings.ReplaceAll(region, "/", "-"))
	}
	if capacity > maxCapacity {
		return fmt.Errorf("capacity %d is too large; at most %d", capacity, maxCapacity)
	}
	return nil
}
