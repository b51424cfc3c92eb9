package status

import (
	"slices"
	"strings"
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/explain"
	"roster/internal/slice"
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

// tellOfNodes reports an open port of a balancer, and what it knows of n-1 and n-2, as in "refused,works".
func tellOfNodes(log *fixture.Log, name, nodes string) {
	faults := map[string]string{"refused": "Layer4 connection problem: Connection refused", "slow": "Layer7 timeout", "agent": "agent check: down"}
	report := &storev1.ReportRenderer{Name: name, Ports: []*v1.BalancerPort{{Backend: "imap", Service: "imap", Port: 143, State: portOpen}}}
	for i, word := range strings.Split(nodes, ",") {
		entry := &v1.UnusableServers{Service: "imap", Error: faults[word], Nodes: []string{"n-" + reasons.Number(i+1)}}
		if word == "disabled" {
			report.Disabled = append(report.Disabled, entry)
		} else if word != "works" {
			report.Unusable = append(report.Unusable, entry)
		}
	}
	log.Must(fsm.Command(report))
}

func TestABalancerThatCanUseNoNodeTakesNoClients(t *testing.T) {
	const served, unserved = "BALANCER_HAS_NO_NODE EFFECT_SERVED", "BALANCER_HAS_NO_NODE EFFECT_UNSERVED"
	const mayFail = "BALANCER_CANNOT_USE EFFECT_MAY_FAIL"
	for name, c := range map[string]struct {
		balancers string
		then      func(*fixture.Log)
		state     v1.StatusState
		working   int
		faults    []string
	}{
		"one is blocked":   {"works,works refused,refused", nil, degraded, 1, []string{served}},
		"one is disabled":  {"works,works disabled,disabled", nil, degraded, 1, []string{served}},
		"both are blocked": {"refused,refused refused,refused", nil, broken, 0, []string{unserved, unserved}},
		"causes differ":    {"refused,disabled agent,agent", nil, broken, 0, []string{unserved, unserved}},
		"one node is left": {"refused,works", nil, degraded, 1, []string{mayFail}},
		"the other is closed": {"refused,refused", func(log *fixture.Log) { tellOfBalancer(log, "lb-1", "open,closed") },
			broken, 0, []string{unserved, "BALANCER_FAILS EFFECT_UNSERVED"}},
		"the node that is left gets no clients": {"refused,works", func(log *fixture.Log) { awaitTest(log, "n-2", nil) },
			broken, 0, []string{unserved}},
		"only its checks fail": {"slow,slow", nil, degraded, 1, []string{mayFail}},
		"its checks and a verifier fail": {"slow,slow", func(log *fixture.Log) { tellOfRounds(log, "n-1 n-2 lb-0:greeting") },
			broken, 0, []string{unserved}},
		"the nodes are sick": {"refused,refused", func(log *fixture.Log) { failImap(log, "n-1", "n-2") },
			broken, 1, []string{"DAEMON_FAILS EFFECT_UNSERVED"}},
		"its report is old": {"refused,refused", func(log *fixture.Log) { tellOfBalancer(log, "lb-0", "tested-open") },
			degraded, 1, []string{mayFail}},
	} {
		log := serving(t)
		for i, nodes := range strings.Fields(c.balancers) {
			tellOfNodes(log, "lb-"+reasons.Number(i), nodes)
		}
		if c.then != nil {
			c.then(log)
		}
		s := of(log.Machine.State())
		working := slice.Filter(s.GetBalancers(), func(b *v1.Balancer) bool { return b.GetState() == v1.BalancerState_BALANCER_STATE_WORKS })
		if got := faultCodes(s); s.GetState() != c.state || len(working) != c.working || !slices.Equal(got, c.faults) {
			t.Errorf("%s: %v, %d balancers work, and the faults are %q", name, s.GetState(), len(working), got)
		}
		for _, f := range s.GetFindings() {
			t.Logf("%s: %s; next: %s", name, reasons.Text(f.GetCause()), reasons.Text(f.GetFix()))
		}
	}
}
