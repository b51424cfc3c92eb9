package render

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// A config leaves out each port and each node that would be unsafe. But a refusal must not stop mail that runs.
// So a risk that the last file has stays, and status reports it.

// ErrUnsafe means that a config would have an unsafe part.
var ErrUnsafe = errors.New("a part of the config would be unsafe")

// hazard is one risk of an endpoint or a port.
type hazard struct {
	kind   v1.RiskKind
	detail string
}

// finding is a hazard of a backend on some nodes.
type finding struct {
	hazard
	leftOut bool
	nodes   []string
	// obstacle is as in choice.
	obstacle string
}

// addRisk notes a finding. Those of several backends that read alike become one risk.
func (c *Config) addRisk(b *Backend, f finding) {
	i := slices.IndexFunc(c.risks, func(r *v1.BalancerRisk) bool {
		return r.GetKind() == f.kind && r.GetLeftOut() == f.leftOut && r.GetDetail() == f.detail && r.GetObstacle() == f.obstacle
	})
	if i < 0 {
		i, c.risks = len(c.risks), append(c.risks, &v1.BalancerRisk{Kind: f.kind, LeftOut: f.leftOut, Detail: f.detail, Obstacle: f.obstacle})
	}
	r := c.risks[i]
	if !slices.Contains(r.GetBackends(), b.Name) {
		r.Backends = append(r.Backends, b.Name)
	}
	r.Nodes = append(r.Nodes, f.nodes...)
	r.OfSmtp = r.GetOfSmtp() || service.Of(b.Service).Queues
}

// collectRisks takes the findings of the backends that clients can reach. A template may use any backend.
func (c *Config) collectRisks(can abilities) {
	for _, b := range c.Backends {
		if !can.own && !c.hasPort(b) {
			continue
		}
		for _, f := range b.findings {
			c.addRisk(b, f)
		}
	}
	for _, r := range c.risks {
		slices.Sort(r.Nodes)
		r.Nodes = slices.Compact(r.GetNodes())
		r.OfTemplate = can.own
		kind := Kept
		switch {
		case isRefusal(r):
			kind = Refused
		case r.GetLeftOut():
			kind = NoPort
		}
		c.note(kind, "%s", riskText(r))
	}
}

func riskText(r *v1.BalancerRisk) string { return reasons.Text(reasons.OfBalancerRisk("", r)) }

// isRefusal reports whether a part is left out until a config changes. A daemon that only awaits its start
// needs the balancer's other ports for that start.
func isRefusal(r *v1.BalancerRisk) bool {
	return r.GetLeftOut() && r.GetKind() != v1.RiskKind_RISK_KIND_AWAITS_START
}

// refusal returns an ErrUnsafe that names what a config leaves out, or nil.
func refusal(risks []*v1.BalancerRisk) error {
	texts := slice.Map(slice.Filter(risks, isRefusal), riskText)
	if len(texts) == 0 {
		return nil
	}
	return fmt.Errorf("%w:\n  %s", ErrUnsafe, strings.ReplaceAll(strings.Join(texts, "\n  "), "; fix: ", "\n  fix: "))
}

// Refusal returns an ErrUnsafe if the file leaves a port or a node out because it is unsafe.
func (f File) Refusal() error { return refusal(f.Risks) }
