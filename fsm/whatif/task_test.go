package whatif

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAPlanNamesTheNodesThatRunATaskAnyway(t *testing.T) {
	const src = `name: mail
pools:
  - {name: mail, services: [imap], count: 2, where: {region: a}}
  - {name: relay, services: [smtp-outbound], count: 1, where: {region: b}}
`
	for own, want := range map[bool][]string{
		false: {"ALSO_SENDS nodes=node-1 service=smtp-outbound", "ALSO_SENDS nodes=node-2 own=true service=smtp-outbound", "ALSO_RUNS_TASK nodes=node-1 service=indexing", "ALSO_RUNS_TASK nodes=node-1 service=push"},
		true:  {"ALSO_SENDS nodes=node-1 service=smtp-outbound", "ALSO_SENDS nodes=node-2 own=true service=smtp-outbound"},
	} {
		c := storing(t, src, func(*v1.Node) string { return "" })
		alwaysOn(c)
		for _, n := range c.Nodes {
			if node.Claim(n, "imap").Driver = "stalwart"; n.GetId() != "node-1" { // that one has an older agent
				node.Claim(n, "smtp-outbound").Task = true
				n.Claims.Services = append(n.Claims.Services, &v1.ServiceClaim{Name: "indexing", Task: !own}, &v1.ServiceClaim{Name: "push", Task: !own})
				slices.SortFunc(n.Claims.Services, func(a, b *v1.ServiceClaim) int { return strings.Compare(a.GetName(), b.GetName()) })
			}
		}
		plan, err := c.Plan(parsed(t, src+"  - {name: index, services: [indexing, push], count: 1, shared: true}\n"))
		if err != nil {
			t.Fatal(err)
		}
		got := slices.DeleteFunc(reasons.Keys(plan.GetNotices()), func(key string) bool { return !strings.HasPrefix(key, "ALSO_") })
		if !slices.Equal(got, want) {
			t.Errorf("with an own service %t: %q, want %q", own, got, want)
		}
	}
}

const sharedSender = `name: mail
pools:
  - {name: mail, services: [imap], all: true}
  - {name: out, services: [smtp-outbound, submission], count: 1, shared: true}
`

func TestOneNodeStandsInForSubmissionAndSending(t *testing.T) {
	result, err := offline(t, sharedSender, []byte(`[{id: "node-[1-3]"}]`)).Simulate([]string{"node-1"}, false)
	if err != nil {
		t.Fatal(err)
	}
	if moves := result.GetStages()[1].GetWaves()[0].GetMoves(); len(moves) != 2 || moves[0].GetNode() != moves[1].GetNode() {
		t.Errorf("%v", moves)
	}
}

func TestAFixForASharedServiceTakesNoWholeNode(t *testing.T) {
	source := sharedSender + "  - {name: files, services: [webdav], count: 1, shared: true, nodes: [node-1]}\n"
	fixes := lost(offline(t, source, []byte(`[{id: node-1, region: a}, {id: "node-[2-3]", region: b}]`)).Survive(SurviveOptions{}).GetFatalAtOnce())
	pools := slices.DeleteFunc(fixes, func(fix string) bool { return !strings.Contains(fix, reasons.FixAddPool) })
	if len(pools) == 0 || slices.ContainsFunc(pools, func(fix string) bool { return !strings.Contains(fix, "shared=true") }) {
		t.Errorf("%q", pools)
	}
}

func TestAPlanSaysThatAMoveOfATaskPublishesSettings(t *testing.T) {
	const pools = `name: mail
pools:
  - {name: mail, services: [imap], all: true}
  - {name: out, services: [smtp-outbound], count: %d, shared: true}
  - {name: files, services: [webdav], count: %d, shared: true}
`
	for name, c := range map[string]struct {
		senders, files int
		isTask, says   bool
	}{
		"a task starts":          {senders: 3, files: 1, isTask: true, says: true},
		"a task stops":           {senders: 1, files: 1, isTask: true, says: true},
		"another service starts": {senders: 2, files: 2, isTask: true},
		"another mail server":    {senders: 3, files: 1},
	} {
		cluster := storing(t, fmt.Sprintf(pools, 2, 1), func(*v1.Node) string { return "" })
		for _, n := range cluster.Nodes {
			node.Claim(n, "smtp-outbound").Task = c.isTask
		}
		plan, err := cluster.Plan(parsed(t, fmt.Sprintf(pools, c.senders, c.files)))
		if got := reasons.Keys(plan.GetNotices()); err != nil || slices.Contains(got, reasons.PublishesSettings) != c.says {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}
