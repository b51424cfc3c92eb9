package judge

import "testing"

// weighted returns three equal nodes that work. The first two have a weight, and the last one has 100.
func weighted(path Path, weight int, more ...func(*Observation)) func(*Observation) {
	return func(o *Observation) {
		nodes([]State{Works, Works, Works}, "n1", "n2", "n3")(o)
		o.Attempts[0].Path, o.Attempts[0].Weights = path, map[string]int{"n1": weight, "n2": weight, "n3": 100}
		for id := range o.Hosts {
			host(id, func(h *Host) { h.Capacity = 100 })(o)
		}
		for _, change := range more {
			change(o)
		}
	}
}

func TestNoNodeGetsMoreThanTwiceItsShare(t *testing.T) {
	newBuilder().looks(1, 90, 0, weighted(Nginx, 25)).breaks(t)
	newBuilder().looks(1, 90, 0, weighted(Nginx, 5)).breaks(t, "clients/weights/twice/nginx")
	newBuilder().looks(1, 60, 0, weighted(Agent, 25)).looks(61, 65, 0, weighted(Agent, 5)).looks(66, 90, 0, weighted(Agent, 25)).breaks(t)
}

func TestALoweredWeightEndsWithoutALeader(t *testing.T) {
	noLeader := func(o *Observation) { o.Leader = false }
	unheard := host("n1", func(h *Host) { h.Heard = false })
	for path, loss := range map[Path]func(*Observation){Nginx: noLeader, Agent: unheard} {
		lost := func() *builder {
			return newBuilder().looks(1, 20, 0, weighted(path, 25)).looks(21, 50, 0, weighted(path, 25, loss))
		}
		lost().looks(51, 90, 0, weighted(path, 100, loss)).breaks(t)
		lost().looks(51, 90, 0, weighted(path, 25, loss)).breaks(t, "clients/weights/no-end/"+string(path))
	}
}
