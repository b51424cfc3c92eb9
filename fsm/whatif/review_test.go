package whatif

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"roster/fsm/rollout"
	v1 "roster/proto/roster/v1"
)

func TestAReviewAgreesWithTheWholePlan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c, effective := drawCluster(t, rapid.Bool().Draw(t, "disturbed")), drawTopology(t)
		if proto.Equal(effective, c.Topology) {
			effective = c.Topology
		}
		plan, err := c.Plan(effective)
		if err != nil {
			t.Skip(err)
		}
		target, _ := c.place(effective) // as in the plan
		review, err := c.Review(effective, target, false)
		for _, one := range slices.Concat(plan.GetBelowFloor(), review.GetBelowFloor()) {
			one.Reason = nil // it quotes the reason of a slot, which a plan computes again
		}
		want := &v1.Plan{Needs: plan.GetNeeds(), Ends: plan.GetEnds(), Notices: plan.GetNotices(), BelowFloor: plan.GetBelowFloor(), Unkept: plan.GetUnkept()}
		if err != nil || !proto.Equal(review, want) {
			t.Fatalf("the review is %v, %v; the plan has %v", review, err, want)
		}
	})
}

func TestASteadyTargetGivesTheSameWavesWithoutAnotherPlacement(t *testing.T) {
	steady := 0
	rapid.Check(t, func(t *rapid.T) {
		c, effective := drawCluster(t, rapid.Bool().Draw(t, "disturbed")), drawTopology(t)
		target, err := c.place(effective)
		if err != nil || !target.Steady(c.Placement(effective)) {
			return
		}
		steady++
		view := c.Rollout(effective, target)
		again := rollout.PlanMoves(rollout.Plan(view))
		view.Retarget = nil
		if once := rollout.PlanMoves(rollout.Plan(view)); !slices.EqualFunc(once, again, func(a, b *v1.Move) bool {
			return a.GetNode() == b.GetNode() && a.GetService() == b.GetService() && a.GetAction() == b.GetAction() && a.GetPool() == b.GetPool()
		}) {
			t.Fatalf("with one placement: %v\nwith several: %v", once, again)
		}
	})
	t.Logf("%d targets were steady", steady)
}
