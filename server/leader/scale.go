package leader

import (
	"context"
	"time"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/whatif"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/pause"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/scale"
)

// runScaling decides the sizes of the pools with `scale` until ctx ends. It runs beside the passes,
// because its trial placements must not delay a repair.
func (l *Loop) runScaling(ctx context.Context, liveness *Liveness) {
	var scaler scale.Scaler
	for pause.For(ctx, scale.Every) {
		state := l.cfg.Machine.State()
		if len(state.PoolSizes()) == 0 {
			scaler = scale.Scaler{}
			continue
		}
		clock := time.Now()
		figures := liveness.Board().All(clock)
		changed, err := scaler.Decide(l.scalingInput(state, clock, func(node string) []*v1.Figure { return figures[node] }))
		if err != nil || len(changed) == 0 { // the passes log a topology that cannot be placed
			continue
		}
		if l.write(ctx, fsm.Command(&storev1.ResizePools{Basis: state.PlanningIndex(), Sizes: changed})) {
			for _, s := range changed {
				l.cfg.Logger.Info("size of a pool", "pool", s.GetPool(), "size", s.GetSize(), "reason", reasons.Text(s.GetReason()), "limit", reasons.Text(s.GetLimit()))
			}
		}
	}
}

func (l *Loop) scalingInput(state *fsm.State, clock time.Time, figures scale.Figures) scale.Input {
	in := scale.Input{
		Now: clock, Topology: state.Effective(), Sizes: state.PoolSizes(), Keeps: state.KeepsSizes(),
		// The next drain of a maintenance needs the reserve.
		Reserve: maintenance.Connected(state.Maintenance(), state.Later(l.cfg.Now())) && !maintenance.InPlace(state.Maintenance()),
		Cluster: func() *whatif.Cluster {
			return planner.Cluster(state, l.cfg.Timings.Over(state.Effective()), l.cfg.Now())
		},
		Emptiest: func(pool string) []string { return scale.Emptiest(pool, state.Nodes(), figures) },
		// Placements also depend on the time, and the emptiest nodes on the figures.
		Version: [2]int64{int64(state.LoopIndex()), clock.Unix() / 60},
	}
	for _, s := range in.Sizes {
		pool := slice.Find(in.Topology.GetPools(), (*v1.Pool).GetName, s.GetPool())
		in.Demands = append(in.Demands, scale.DemandOf(pool, state.Nodes(), figures))
	}
	return in
}
