package status

import (
	"slices"
	"testing"
	"time"

	"roster/fsm"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAPoolThatLacksNodesIsNeitherOKNorPlannedWork(t *testing.T) {
	log := serving(t)
	log.Apply("name: t\npools: [{name: mailbox, services: [imap], scale: {metric: sessions, target: 10, min: 2, max: 4}}]")
	log.Register("n-3", "imap")
	log.Must(fsm.Command(&storev1.DrainNode{Id: "n-3", Drained: true}))
	capped := reasons.New(reasons.FigureCapped, "node", "n-1", "reported", "900", "pool", "mailbox", "load", "40", "metric", "sessions")
	compute := func() *v1.Status {
		return new(Cache).Compute(Input{
			State: log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m1", Voters: []string{"m1"}, Contacts: map[string]Contact{"m1": {}}, Capped: []*v1.Reason{capped},
		})
	}
	if s := compute(); s.GetState() != v1.StatusState_STATUS_STATE_OK || !s.GetPlannedWork() || !slices.Contains(s.GetSentences(), capped) {
		t.Fatalf("without a limit: %v", s)
	}
	limit := reasons.New(reasons.PoolWaits, "pool", "mailbox", "needed", "4", "load", "40", "metric", "sessions")
	log.Must(fsm.Command(&storev1.ResizePools{Basis: log.Machine.State().PlanningIndex(), Sizes: []*v1.PoolSize{{Pool: "mailbox", Size: 2, Needed: 4, Limit: limit}}}))
	if s := compute(); s.GetState() != v1.StatusState_STATUS_STATE_DEGRADED || s.GetPlannedWork() {
		t.Errorf("with a limit: %v", s)
	}
}
