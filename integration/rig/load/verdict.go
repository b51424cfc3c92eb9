package load

import (
	"fmt"
	"time"

	"github.com/anishathalye/porcupine"
)

// judgeBound bounds the search for a linearizable order of all calls.
const judgeBound = time.Minute

// Verdict is the result of a load.
type Verdict struct {
	// Writes were acknowledged, and Reads had an answer.
	Writes, Reads int
	// Failed counts calls that returned an error. Writers repeat theirs.
	Failed int
	// Lost counts acknowledged writes that the cluster did not have at the end.
	Lost int
	// Twice counts requests that were applied again when they were repeated.
	Twice int
	// Stale counts reads that returned an older value than one that a client already knew.
	Stale int
	// Disorder counts registers whose calls have no linearizable order.
	Disorder int
	// Gap is the longest time that one writer waited for its next acknowledgement.
	Gap time.Duration
}

// And returns the combined result of two loads.
func (v Verdict) And(o Verdict) Verdict {
	return Verdict{
		Writes: v.Writes + o.Writes, Reads: v.Reads + o.Reads, Failed: v.Failed + o.Failed, Lost: v.Lost + o.Lost, Twice: v.Twice + o.Twice,
		Stale: v.Stale + o.Stale, Disorder: v.Disorder + o.Disorder, Gap: max(v.Gap, o.Gap),
	}
}

// Err returns an error if a write was lost or applied twice, or if a read was stale.
func (v Verdict) Err() error {
	if v.Lost+v.Twice+v.Stale+v.Disorder == 0 {
		return nil
	}
	return fmt.Errorf("%d acknowledged writes lost, %d requests applied twice, %d stale reads, %d histories that are not linearizable",
		v.Lost, v.Twice, v.Stale, v.Disorder)
}

// verify checks the whole history. final is the value after the last call.
func (r *register) verify(final int) Verdict {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.verdict
	v.Lost = max(0, r.acked-final)
	if porcupine.CheckOperationsTimeout(model(r.first), r.ops, judgeBound) != porcupine.Ok {
		v.Disorder = 1
	}
	return v
}

// model describes a register: each write replaces its value.
func model(first int) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return first },
		Step: func(state, input, output any) (bool, any) {
			if op, _ := input.(operation); op.write {
				return true, op.value
			}
			return output == state, state
		},
	}
}
