package fsm

import (
	"cmp"
	"fmt"
	"slices"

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

// maxRendererAddresses limits the addresses of a balancer.
const maxRendererAddresses = 64

// Renderers returns the last report of each renderer, sorted by name.
func (s *State) Renderers() []*v1.Renderer { return tableRenderers.all(s.db.Txn(false)) }

// reportRenderer stores a renderer's report. Another user cannot report under the same name, since
// that would hide a failure.
func (d *draft) reportRenderer(c *storev1.ReportRenderer) *storev1.Result {
	err := cmp.Or(checkIdentifier("name", c.GetName()), checkText("failure", c.GetFailure(), MaxText),
		checkUnusable(c.GetUnusable()), checkRisks(c.GetRisks()), checkRendererAddresses(c.GetAddresses()))
	if err != nil {
		return invalid(err)
	}
	switch before := d.renderers.get(c.GetName()); {
	case before == nil:
		if r := d.refuseWithoutRoom("renderers", slice.Map(d.renderers.list(), (*v1.Renderer).GetActor), d.limits.renderers); r != nil {
			return r
		}
	case before.GetActor() != d.env.GetCaller():
		return refused(codeAlreadyExists, reasons.RendererExists, "name", c.GetName(), "identity", before.GetActor())
	}
	d.renderers.put(&v1.Renderer{
		Name: c.GetName(), Failure: c.GetFailure(), Unusable: c.GetUnusable(), PlainToNodes: c.GetPlainToNodes(), Risks: c.GetRisks(),
		Addresses: c.GetAddresses(), Actor: d.env.GetCaller(), ReportTime: d.env.GetTime(),
	})
	return &storev1.Result{Changed: true}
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
	if d.renderers.get(c.GetName()) == nil {
		return refused(codeNotFound, reasons.NoRenderer, "name", clip(c.GetName()))
	}
	d.renderers.drop(c.GetName())
	d.emit(&v1.Event{Kind: EventRendererForgotten, Message: reasons.OfEvent(EventRendererForgotten, "name", c.GetName())})
	return &storev1.Result{Changed: true}
}
