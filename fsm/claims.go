package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unique"

	"google.golang.org/protobuf/proto"

	"roster/internal/node"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// normalizeClaims checks an agent's claims and returns them in normal form, with
// services sorted by name and default modes filled in.
func normalizeClaims(c *v1.NodeClaims) (*v1.NodeClaims, error) {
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
	if err := checkText("address of the port for balancers", c.GetBalancerAddress(), maxHost); err != nil {
		return nil, err
	}
	n := &v1.NodeClaims{
		Region: c.GetRegion(), Zone: c.GetZone(), Labels: c.GetLabels(), Capacity: c.GetCapacity(), BalancerAddress: c.GetBalancerAddress(),
	}
	switch n.Mode = c.GetMode(); n.Mode {
	case v1.AgentMode_AGENT_MODE_ACT, v1.AgentMode_AGENT_MODE_OBSERVE:
	case v1.AgentMode_AGENT_MODE_UNSPECIFIED:
		n.Mode = v1.AgentMode_AGENT_MODE_ACT
	default:
		return nil, errors.New("the agent claims a mode that this build does not know; use act or observe")
	}
	for _, s := range c.GetServices() {
		s, err := normalizeClaim(s)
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

func normalizeClaim(s *v1.ServiceClaim) (*v1.ServiceClaim, error) {
	if err := naming.Err(naming.Plain(s.GetName())); err != nil {
		return nil, fmt.Errorf("claimed service: %w", err)
	}
	if err := cmp.Or(
		checkText("daemon of "+s.GetName(), s.GetDaemon(), maxName),
		checkText("driver of "+s.GetName(), s.GetDriver(), maxName),
		checkText("storage of "+s.GetName(), s.GetStorage(), maxName),
		checkText("store for the deliveries of "+s.GetName(), s.GetDeliversTo(), maxName),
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
		Name: interned(s.GetName()), ChangeMode: mode, Daemon: interned(s.GetDaemon()),
		Storage: storageOf(s), LocalQueue: s.GetLocalQueue(), AlwaysOn: s.GetAlwaysOn(), Task: s.GetTask(), UserProxy: s.GetUserProxy(),
		Endpoints: s.GetEndpoints(), Driver: s.GetDriver(), NeverStop: s.GetNeverStop(), DeliversTo: s.GetDeliversTo(),
	}, nil
}

// storageOf returns the store of a claim. No other node can take the clients of an MTA that delivers to its
// own disk. Members derive that, so that it begins with the schema that has `delivers_to` and can undo it.
func storageOf(s *v1.ServiceClaim) string {
	if s.GetDeliversTo() == node.Local && len(s.GetEndpoints()) > 0 {
		return node.Local
	}
	return s.GetStorage()
}

// interned returns a text in memory that equal texts share. Thousands of nodes have the same names,
// and comparing them is faster if they are in the processor's cache.
func interned(text string) string { return unique.Make(text).Value() }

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

// reservedLabels are the label keys that come from other fields of the node.
var reservedLabels = map[string]bool{"region": true, "zone": true, "id": true}

func checkLabel(key, value string) error {
	if reservedLabels[strings.ToLower(key)] {
		return fmt.Errorf("label %q is reserved; fix: set the node's %s instead", key, strings.ToLower(key))
	}
	ok := key != "" && len(key) <= maxName
	for i, c := range []byte(key) {
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		ok = ok && (letter || i > 0 && (c >= '0' && c <= '9' || strings.IndexByte("-_./", c) >= 0))
	}
	if !ok {
		return fmt.Errorf("label %.80q: a label has letters, digits, `-`, `_`, `.` and `/`, begins with a letter, and has at most %d characters", key, maxName)
	}
	if value == "" {
		return fmt.Errorf("label %q is empty; give it a value", key)
	}
	return checkText(`value of label "`+key+`"`, value, maxLabelValue)
}
