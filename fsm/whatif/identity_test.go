package whatif

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/fsm/rollout"
	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	fourNodes = `[{id: "n-[1-4]"}]`
	oneSender = "name: x\npools: [{name: out, services: [smtp-outbound], count: 1, nodes: [n-1]}]\n"
	domains   = "services: [{name: smtp-outbound, domains: [example.org]}]\n"
)

// withSenders gives each node the result that its letter names: passes, PTR, SPF, HELO, unknown, or not yet checked.
func withSenders(c *Cluster, results string) *Cluster {
	checks := map[rune]v1.SenderCheck{'P': v1.SenderCheck_SENDER_CHECK_PTR, 'S': v1.SenderCheck_SENDER_CHECK_SPF, 'H': v1.SenderCheck_SENDER_CHECK_HELO}
	for i, letter := range results {
		s := &v1.Sender{Domains: []string{"example.org"}}
		switch {
		case letter == '?':
			s.Unknown = "private address"
		case letter == '-':
			s.Domains = nil
		case letter != '.':
			s.Faults = []*v1.SenderFault{{Check: checks[letter], Name: "example.org", Fix: "a record"}}
		}
		c.Nodes[i] = proto.CloneOf(c.Nodes[i])
		c.Nodes[i].Daemons = []*v1.DaemonReport{{Sender: s}}
	}
	return c
}

func startsIn(waves []*v1.Wave) (nodes []string) {
	for _, w := range waves {
		for _, m := range rollout.WaveMoves(w) {
			if m.GetAction() == v1.Action_ACTION_START {
				nodes = append(nodes, m.GetNode())
			}
		}
	}
	return nodes
}

func standIn(t *testing.T, c *Cluster) string {
	_, answer := simulated(t, c, false, "n-1")
	return strings.Join(startsIn(answer.GetStages()[1].GetWaves()), " ")
}

func TestOnlyANodeThatReceiversAcceptStandsIn(t *testing.T) {
	for results, want := range map[string]string{"....": "n-2", ".PS.": "n-4", ".PH.": "n-3", ".?P.": "n-4", ".P?S": "n-3", ".PSP": ""} {
		c := withSenders(offline(t, oneSender+domains, []byte(fourNodes)), results)
		fatal := lost(c.Survive(SurviveOptions{}).GetFatal())
		if got := standIn(t, c); got != want || (len(fatal) > 0) != (want == "") {
			t.Errorf("%s: the stand-in is %q, want %q; %v", results, got, want, fatal)
		}
	}
	_, answer := simulated(t, withSenders(offline(t, oneSender+domains, []byte(fourNodes)), ".PSP"), false, "n-1")
	if stage := answer.GetStages()[1]; !strings.Contains(strings.Join(reasons.Keys(stage.GetWaiting()), " "), reasons.FloorShort) {
		t.Errorf("the placement counts on a node that must not send: %v", stage)
	}
	if got := standIn(t, withSenders(offline(t, oneSender, []byte(fourNodes)), ".PSP")); got != "n-2" {
		t.Errorf("without domains, the stand-in is %q", got)
	}
}

func TestSurviveNamesTheMissingRecord(t *testing.T) {
	fatal := withSenders(offline(t, oneSender+domains, []byte(fourNodes)), ".PSP").Survive(SurviveOptions{}).GetFatal()
	if len(fatal) == 0 || !slices.Contains(reasons.Texts(fatal[0].GetFixes()), "a record") {
		t.Error(fatal)
	}
}

func TestANodeThatSendsIsNeverStoppedForItsRecords(t *testing.T) {
	plan, err := withSenders(offline(t, "name: x\npools: [{name: out, services: [smtp-outbound], count: 1}]\n"+domains, []byte(fourNodes)), "P...").Plan(nil)
	if err != nil || len(plan.GetWaves())+len(plan.GetShortages()) > 0 {
		t.Error(plan, err)
	}
}

func TestANodeWithASlotWaitsForItsChecks(t *testing.T) {
	c := withSenders(offline(t, "name: x\npools: [{name: all, services: [imap], all: true}]", []byte(fourNodes)), "P-..")
	c.Revision, c.Topology = 2, topology.Effective(parsed(t, "name: x\npools: [{name: all, services: [imap, smtp-outbound], all: true}]\n"+domains))
	for _, n := range c.Nodes {
		n.Claims.Services = []*v1.ServiceClaim{{Name: "imap"}, {Name: "smtp-outbound"}}
	}
	plan, err := c.Plan(nil)
	if got := startsIn(plan.GetWaves()); err != nil || !slices.Equal(got, []string{"n-3", "n-4"}) {
		t.Error(got, err)
	}
}

func TestAPlanSaysOnceThatSendingCanMove(t *testing.T) {
	for source, want := range map[string]int{oneSender: 1, oneSender + domains: 0, "name: x\npools: [{name: all, services: [smtp], all: true}]": 0} {
		plan, err := offline(t, source, []byte(fourNodes)).Plan(nil)
		if got := strings.Count(strings.Join(reasons.Keys(plan.GetNotices()), " "), reasons.SendingMayMove); err != nil || got != want {
			t.Errorf("%s: %d notices, %v", source, got, err)
		}
	}
}

func TestAnExpiredCertificateIsTheLastChoice(t *testing.T) {
	const pools = "name: x\npools: [{name: a, services: [imap], count: 1}, {name: b, services: [jmap], count: 1, nodes: [n-4]}]"
	for expired, want := range []string{"n-2", "n-3", "n-4", "n-2"} {
		c := offline(t, pools, []byte(fourNodes))
		for i := 1; i <= expired; i++ {
			c.Nodes[i] = node.Copy(c.Nodes[i])
			c.Nodes[i].Reports = health.WithReport(c.Nodes[i].GetReports(), &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, Certificate: v1.Validity_VALIDITY_EXPIRED})
		}
		if got := standIn(t, c); got != want {
			t.Errorf("with %d expired, the stand-in is %q, want %s", expired, got, want)
		}
	}
}
