package review

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/evidence"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// watched is a cluster with a verifier. The nodes a and b are MX, and c has only LMTP.
type watched struct {
	Reports
	now         time.Time
	maintenance *v1.Maintenance
	changed     []string
}

// play runs the words of a history. "start" begins a maintenance, and "change-a" starts the service
// of a again. Any other word is a round, with a letter each for a, b and the public address.
func play(history string) *watched {
	w := &watched{now: time.Unix(1000, 0)}
	w.Nodes = []*v1.Node{ready("a", "smtp-inbound"), ready("b", "smtp-inbound"), ready("c", "lmtp")}
	w.Verifiers = []*v1.Verifier{{Name: "office", Interval: durationpb.New(time.Minute)}}
	for word := range strings.FieldsSeq(history) {
		w.now = w.now.Add(time.Second)
		switch verb, id, _ := strings.Cut(word, "-"); verb {
		case "start":
			w.maintenance = &v1.Maintenance{KnownEvidence: w.Known()}
		case "change":
			w.Node(id).Assignments[0].Wanted = v1.Wanted_WANTED_SERVING
			w.Node(id).Assignments[0].ChangeTime = timestamppb.New(w.now)
			w.changed = append(w.changed, id)
		case "drain":
			w.Node(id).Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
		case "cordon":
			w.Node(id).Settings.Cordoned = true
		case "silence":
			w.now = w.now.Add(time.Hour)
		default:
			w.round(word)
		}
	}
	return w
}

func ready(id, service string) *v1.Node {
	n := withFlow(id, service, nil)
	n.Assignments[0].Wanted = v1.Wanted_WANTED_SERVING
	n.Reports = []*v1.ServiceReport{{Service: service, State: v1.ServiceState_SERVICE_STATE_SERVING}}
	return n
}

// round reads the letters as passed, failed, lost, greylisted, unreachable and excused. A dot is no result.
func (w *watched) round(letters string) {
	var results []*v1.VerifyResult
	for i, letter := range letters {
		r := map[rune]*v1.VerifyResult{
			'p': {Outcome: evidence.Passed},
			'f': {Outcome: evidence.Failed, Step: v1.VerifyStep_VERIFY_STEP_SEND},
			'l': {Outcome: evidence.Failed, Step: v1.VerifyStep_VERIFY_STEP_ARRIVE},
			'g': {Outcome: evidence.NotTried, Obstacle: v1.VerifyObstacle_VERIFY_OBSTACLE_CALLER_REFUSED},
			'e': {Outcome: evidence.NotTried, Obstacle: v1.VerifyObstacle_VERIFY_OBSTACLE_NODE_LEFT},
			'u': {Outcome: evidence.NotTried, Obstacle: v1.VerifyObstacle_VERIFY_OBSTACLE_UNREACHABLE},
		}[letter]
		if r != nil {
			r.Service, r.Node, r.Via = "smtp-inbound", []string{"a", "b", ""}[i], []string{"", "", "mx.test"}[i]
			results = append(results, r)
		}
	}
	v, now := w.Verifiers[0], timestamppb.New(w.now)
	v.ReportTime, v.RoundTime = now, now
	v.Paths = evidence.AddRound(v.GetPaths(), results, now, func(string, string) bool { return true })
	if strings.Contains(letters, "p") {
		v.DeliveryTime = now
	}
}

func TestTwoFailuresInARowAreNotOK(t *testing.T) {
	for history, want := range map[string]bool{
		"fp": true, "fp pf": true, "fp pp fp": true, "fp .p fp": true, "fp fp pp": true,
		"up up": true, "pp gp gp": true, "fp fp drain-a": true, "fp fp change-a": true, "ppf ppf pp": true,
		"fp fp": false, "lp fp": false, "pp up up": false, "ppp ppu ppu": false, "pp silence": false, "uu uu": false,
	} {
		w := play(history)
		if got := w.Summary(w.Verifiers[0], w.now); got.GetOk() != want {
			t.Errorf("%s: %v", history, got)
		}
	}
}

func TestWorkGoesOnOnlyAfterAMessageHasPassed(t *testing.T) {
	const (
		goesOn = ""
		waits  = reasons.VerifyAwaited
		stuck  = reasons.VerifyAwaited + "true"
		holds  = reasons.EvidenceHolds
	)
	for _, c := range []struct{ name, history, want string }{
		{"no round yet", "pp start pp change-a", waits},
		{"a round before it was ready", "pp start change-a .p", waits},
		{"a pass", "pp start .p change-a pp", goesOn},
		{"no pass before", "up start change-a", goesOn},
		{"a spare", "pp drain-a .p .p start change-a", waits},
		{"a silent verifier", "pp start change-a silence", stuck},
		{"not tried", "pp start change-a gp gp", stuck},
		{"not tried before either", "pp gp gp start change-a gp", goesOn},
		{"a failure", "pp start change-a fp fp", holds},
		{"a first failure after a pass", "pp start change-a pp fp", waits},
		{"an excuse after a pass", "pp start change-a pp ep", waits},
		{"a pass after an excuse", "pp start change-a pp ep pp", goesOn},
		{"a failure that no pass has followed", "pp start change-a pp fp gp", stuck},
		{"a node that is new to the verifier", ".p start change-a .p", waits},
		{"an excuse of that node", ".p start change-a ep", waits},
		{"a failure of another node", "pp start change-a pf pf", goesOn},
		{"the repair of a failure", "pp fp start change-a fp fp", goesOn},
		{"a broken node that is given up", "pp start change-a lp cordon-a drain-a .p .p", holds},
		{"an untried node that is given up", "pp start change-a gp gp cordon-a", goesOn},
		{"a node that was given up before", "fp cordon-a drain-a .p start change-a .p", goesOn},
		{"a new failure of the public address", "ppp start change-a ppf ppf", holds},
		{"an inner node before a round", "pp start change-c", waits},
		{"an inner node that works", "pp start change-c pp", goesOn},
		{"an inner node that loses mail", "pp start change-c ll ll", holds},
		{"a spare during the repair of lost mail", "pp drain-a .l .l start change-a ll ll", goesOn},
		{"a second node that loses mail", "pp pl pl start change-a ll ll", stuck},
	} {
		w := play(c.history)
		work := w.Maintenance(w.maintenance, w.changed...)
		why := cmp.Or(work.NewFault(), work.Awaited(w.now))
		if got := why.GetCode() + why.GetArgs()["stuck"]; got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestOnlyARepeatedFailureAfterItsStartDisprovesTheWorkOnANode(t *testing.T) {
	for history, want := range map[string]bool{
		"pp start change-a lp lp": true,
		"pp start change-a lp":    false,
		"pp start change-a pf pf": false,
		"pp start .l .l change-a": false,
		"lp start change-a lp lp": false,
	} {
		w := play(history)
		if why := w.Maintenance(w.maintenance, w.changed...).Disproved(); (why != nil) != want {
			t.Errorf("%s: %v", history, why)
		}
	}
}

func TestNothingHoldsARollback(t *testing.T) {
	w, canary := play("pp change-a fp fp"), &v1.Canary{Nodes: []string{"a"}}
	for rollbackOf, want := range []bool{true, false} {
		work := w.Canary(canary, &v1.TopologyRevision{RollbackOf: uint64(rollbackOf)})
		if fault, awaited := work.NewFault(), work.Awaited(w.now); (fault != nil) != want || (awaited != nil) != want {
			t.Errorf("rollback of %d: %v, %v", rollbackOf, fault, awaited)
		}
	}
}

func TestOneFaultOfABalancerIsOneSentence(t *testing.T) {
	w := play("drain-b")
	w.Nodes[0].Assignments = append(w.Nodes[0].Assignments, w.Nodes[2].Assignments...)
	w.Nodes[0].Reports = append(w.Nodes[0].Reports, w.Nodes[2].Reports...)
	w.Renderers = []*v1.Renderer{{Name: "lb", ReportTime: timestamppb.New(w.now), Unusable: []*v1.UnusableServers{
		{Service: "lmtp", Error: "timeout", Nodes: []string{"a"}},
		{Service: "smtp-inbound", Error: "timeout", Nodes: []string{"a", "b", "removed"}},
	}}}
	all := w.Reasons()
	if len(all) != 1 || all[0].GetArgs()["nodes"] != "a" || all[0].GetArgs()["services"] != "lmtp,smtp-inbound" {
		t.Errorf("got %v", reasons.Keys(all))
	}
}
