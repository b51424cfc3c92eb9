package status

import (
	"slices"
	"strings"
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/explain"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// tellOfBalancer writes the states that the port of a balancer has had, in their order.
func tellOfBalancer(log *fixture.Log, name, states string) {
	for word := range strings.SplitSeq(states, ",") {
		tested, isTest := strings.CutPrefix(word, "tested-")
		state := v1.PortState(v1.PortState_value["PORT_STATE_"+strings.ToUpper(tested)])
		if !isTest {
			log.Must(fsm.Command(&storev1.ReportRenderer{Name: name, Ports: []*v1.BalancerPort{{Backend: "imap", Service: "imap", Port: 143, State: state}}}))
			continue
		}
		all := log.Machine.State().Renderers()
		log.Must(fsm.Command(&storev1.NoteBalancer{Name: name, ReportTime: all[len(all)-1].GetReportTime(), Tested: state}))
	}
}

func TestNoWorkingBalancerIsAnOutageAndOneOfTwoIsNot(t *testing.T) {
	for _, c := range []struct {
		balancers string
		state     v1.StatusState
		effect    string
	}{
		{"open open", ok, ""},
		{"open open,closed", degraded, reasons.EffectServed},
		{"open open,tested-unreached", degraded, reasons.EffectServed},
		{"open open,stalled", broken, reasons.EffectMayFail},
		{"open,closed open,closed", broken, reasons.EffectUnserved},
		{"open,closed open,tested-unreached", broken, reasons.EffectUnserved},
		{"open,closed,closed", broken, reasons.EffectUnserved},
		{"open,tested-unreached,open", ok, ""},
		// Only its renderer has stopped.
		{"open,tested-open", ok, ""},
		{"open,closed,tested-open", ok, ""},
		// It runs in a container, so its renderer never sees the port.
		{"closed,closed", ok, ""},
		{"closed open,closed", degraded, reasons.EffectServed},
	} {
		log := serving(t)
		for i, states := range strings.Fields(c.balancers) {
			tellOfBalancer(log, "lb-"+reasons.Number(i), states)
		}
		s := of(log.Machine.State())
		var effects []*v1.Reason
		for _, f := range s.GetFindings() {
			if explain.Is(f.GetCause(), reasons.BalancerFails) {
				effects = append(effects, f.GetEffects()...)
			}
		}
		if s.GetState() != c.state || explain.WorstEffect(effects...).GetCode() != c.effect || len(s.GetBalancers()) != len(strings.Fields(c.balancers)) {
			t.Errorf("%s: %v with %v, want %v with %s", c.balancers, s.GetState(), reasons.Texts(effects), c.state, c.effect)
		}
	}
}

func TestDisabledServersAreAFaultOnlyIfNoneIsLeft(t *testing.T) {
	for nodes, want := range map[string]v1.StatusState{"n-1": ok, "n-1 n-2": degraded} {
		log := serving(t)
		log.Must(fsm.Command(&storev1.ReportRenderer{Name: "lb", Disabled: []*v1.UnusableServers{{Service: "imap", Nodes: strings.Fields(nodes)}}}))
		s := of(log.Machine.State())
		isNamed := slices.ContainsFunc(s.GetSentences(), func(r *v1.Reason) bool { return explain.Is(r, reasons.ServersDisabled) })
		if s.GetState() != want || !isNamed {
			t.Errorf("with %s disabled: %v, %v", nodes, s.GetState(), reasons.Texts(s.GetSentences()))
		}
	}
}
