package fsm

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Limits for the servers that a balancer cannot use.
const (
	maxUnusableEntries = 64
	maxUnusableNodes   = 4096
)

// Limits for the risks of a balancer, and for the backends or nodes of one risk.
const (
	maxRisks     = 16
	maxRiskNames = 100
)

// Limits for the addresses and the ports of a balancer.
const (
	maxRendererAddresses = 64
	maxBalancerPorts     = 256
)

// Renderers returns the last report of each renderer, sorted by name.
func (s *State) Renderers() []*v1.Renderer { return tableRenderers.all(s.db.Txn(false)) }

// reportRenderer stores a renderer's report. Another user cannot report under the same name, since
// that would hide a failure.
func (d *draft) reportRenderer(c *storev1.ReportRenderer) *storev1.Result {
	err := cmp.Or(checkIdentifier("name", c.GetName()), checkText("failure", c.GetFailure(), MaxText),
		checkUnusable(c.GetUnusable()), checkRisks(c.GetRisks()), checkRendererAddresses(c.GetAddresses()),
		checkUnusable(c.GetDisabled()), checkBalancerPorts(c.GetPorts()), checkSharedAddress(c.GetSharedAddress()))
	if err != nil {
		return invalid(err)
	}
	before := d.renderers.get(c.GetName())
	switch {
	case before == nil:
		if r := d.refuseWithoutRoom("renderers", slice.Map(d.renderers.list(), (*v1.Renderer).GetActor), d.limits.renderers); r != nil {
			return r
		}
	case before.GetActor() != d.env.GetCaller():
		return refused(codeAlreadyExists, reasons.RendererExists, "name", c.GetName(), "identity", before.GetActor())
	}
	d.renderers.put(RendererAfter(before, c, d.env.GetCaller(), d.env.GetTime()))
	return &storev1.Result{Changed: true}
}

// RendererAfter returns the record that a report gives. before may be nil.
func RendererAfter(before *v1.Renderer, c *storev1.ReportRenderer, actor string, at *timestamppb.Timestamp) *v1.Renderer {
	return &v1.Renderer{
		Name: c.GetName(), Failure: c.GetFailure(), Unusable: c.GetUnusable(), PlainToNodes: c.GetPlainToNodes(), Risks: c.GetRisks(),
		Addresses: c.GetAddresses(), Ports: portsAfter(before.GetPorts(), c.GetPorts()), Disabled: c.GetDisabled(), Actor: actor, ReportTime: at,
		SharedAddress: c.GetSharedAddress(),
	}
}

// portsAfter leaves the state of a closed port unknown until it has been open once. The balancer may run in another
// network namespace than its renderer, or may not have started yet.
func portsAfter(before, reported []*v1.BalancerPort) (all []*v1.BalancerPort) {
	for _, p := range reported {
		wasSeen := slices.ContainsFunc(before, func(old *v1.BalancerPort) bool {
			return old.GetPort() == p.GetPort() && old.GetState() != v1.PortState_PORT_STATE_UNSPECIFIED
		})
		if p.GetState() == v1.PortState_PORT_STATE_CLOSED && !wasSeen {
			p = proto.CloneOf(p)
			p.State = v1.PortState_PORT_STATE_UNSPECIFIED
		}
		all = append(all, p)
	}
	return all
}

func (d *draft) noteBalancer(c *storev1.NoteBalancer) *storev1.Result {
	before := d.renderers.get(c.GetName())
	if before == nil || !proto.Equal(before.GetReportTime(), c.GetReportTime()) {
		return &storev1.Result{}
	}
	after := proto.CloneOf(before)
	after.Tested = c.GetTested()
	d.renderers.put(after)
	return &storev1.Result{Changed: true}
}

func checkBalancerPorts(all []*v1.BalancerPort) error {
	if len(all) > maxBalancerPorts {
		return fmt.Errorf("ports has %d entries; at most %d", len(all), maxBalancerPorts)
	}
	for _, p := range all {
		if _, err := netip.ParseAddr(p.GetHost()); err != nil && p.GetHost() != "" {
			return fmt.Errorf("ports.host %q is not an IP address", clip(p.GetHost()))
		}
		if p.GetPort() == 0 || p.GetPort() > math.MaxUint16 {
			return fmt.Errorf("ports.port is %d; it must be from 1 to 65535", p.GetPort())
		}
		err := cmp.Or(checkText("ports.backend", p.GetBackend(), MaxText), checkText("ports.host", p.GetHost(), maxIdentity), checkIdentifier("ports.service", p.GetService()))
		if err != nil {
			return err
		}
	}
	return nil
}

// checkSharedAddress admits only an IP address, because `roster doctor` prints it in a command.
func checkSharedAddress(text string) error {
	if ip, err := netip.ParseAddr(text); text != "" && (err != nil || ip.Zone() != "") {
		return fmt.Errorf("shared_address %q is not an IP address", clip(text))
	}
	return nil
}

func checkUnusable(all []*v1.UnusableServers) error {
	nodes := 0
	for _, u := range all {
		err := cmp.Or(checkIdentifier("unusable.service", u.GetService()), checkText("unusable.error", u.GetError(), MaxText))
		for _, id := range u.GetNodes() {
			err = cmp.Or(err, checkIdentifier("unusable.nodes", id))
		}
		if err != nil {
			return err
		}
		nodes += len(u.GetNodes())
	}
	if len(all) > maxUnusableEntries || nodes > maxUnusableNodes {
		return fmt.Errorf("unusable has %d entries with %d nodes; at most %d with %d", len(all), nodes, maxUnusableEntries, maxUnusableNodes)
	}
	return nil
}

func checkRisks(all []*v1.BalancerRisk) error {
	if len(all) > maxRisks {
		return fmt.Errorf("risks has %d entries; at most %d", len(all), maxRisks)
	}
	for _, risk := range all {
		if most := max(len(risk.GetBackends()), len(risk.GetNodes())); most > maxRiskNames {
			return fmt.Errorf("a risk has %d backends or nodes; at most %d", most, maxRiskNames)
		}
		for _, text := range slices.Concat(risk.GetBackends(), risk.GetNodes(), []string{risk.GetDetail(), risk.GetObstacle()}) {
			if err := checkText("risks", text, MaxText); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkRendererAddresses(all []string) error {
	if len(all) > maxRendererAddresses {
		return fmt.Errorf("addresses has %d entries; at most %d", len(all), maxRendererAddresses)
	}
	for _, address := range all {
		if err := checkText("addresses", address, maxIdentity); err != nil {
			return err
		}
	}
	return nil
}

func (d *draft) forgetRenderer(c *storev1.ForgetRenderer) *storev1.Result {
	last := d.renderers.get(c.GetName())
	host := hostLeftBy(last.GetActor(), slice.Map(d.renderers.list(), (*v1.Renderer).GetActor))
	wasTrusted := d.distrust(v1.TokenKind_TOKEN_KIND_BALANCER, c.GetName(), host) // it may never have reported
	if last == nil && !wasTrusted {
		return refused(codeNotFound, reasons.NoRenderer, "name", clip(c.GetName()))
	}
	d.renderers.drop(c.GetName())
	d.emit(&v1.Event{Kind: EventRendererForgotten, Message: reasons.OfEvent(EventRendererForgotten, "name", c.GetName())})
	return &storev1.Result{Changed: true}
}
