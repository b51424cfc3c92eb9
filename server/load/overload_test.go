package load

import (
	"testing"
	"time"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// judged is a board whose pool has a target of 2,000.
type judged struct {
	*Board
	Cluster
	now time.Time
	// store is that of each figure.
	store string
}

func newJudged(nodes int) *judged {
	j := &judged{Board: NewBoard(2 * time.Second), Cluster: clusterWith(nodes), now: began}
	j.Sizes = []*v1.PoolSize{{Pool: "mailbox", Size: uint32(nodes)}}
	return j
}

// after lets the first nodes report some loads for a time. It returns the arguments of the overload, or nil.
func (j *judged) after(d time.Duration, loads ...float64) map[string]string {
	for end := j.now.Add(d); j.now.Before(end); j.now = j.now.Add(5 * time.Second) {
		for i, value := range loads {
			put(j.Board, j.Cluster.Nodes[i], j.now, &v1.Figure{Service: "imap", Metric: j.Pools[0].GetScale().GetMetric(), Value: value, Store: j.store})
		}
		j.Sample(j.Cluster, j.now)
	}
	for _, r := range j.Scaled().GetOverloaded() {
		return r.GetArgs()
	}
	return nil
}

func (j *judged) stores(names ...string) {
	for i, name := range names {
		j.Cluster.Nodes[i].Claims = &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Storage: name}}}
	}
}

func TestANodeIsOverloadedOnlyBesideOneThatCouldTakeItsClients(t *testing.T) {
	for name, c := range map[string]struct {
		prepare     func(*judged)
		loads       []float64
		nodes, room string
	}{
		"after growth":        {nil, []float64{3120, 3280, 80, 0}, "n0000,n0001", "n0002,n0003"},
		"at 120 %":            {nil, []float64{2400, 2400, 0, 0}, "", ""},
		"by chance":           {func(j *judged) { j.Pools[0].GetScale().Target = 25 }, []float64{31, 22, 22, 22}, "", ""},
		"all are full":        {nil, []float64{3000, 2000, 2100, 2200}, "", ""},
		"room is not known":   {nil, []float64{3000, 2100}, "", ""},
		"by capacity":         {func(j *judged) { j.Cluster.Nodes[0].Capacity, j.Cluster.Nodes[1].Capacity = 200, 50 }, []float64{3900, 1300, 2000, 2000}, "n0001", "n0000"},
		"another metric":      {func(j *judged) { j.Pools[0].GetScale().Metric = "logins" }, []float64{3000, 0, 2000, 2000}, "n0000", "n0001"},
		"a shared queue":      {func(j *judged) { j.Pools[0].GetScale().Metric, j.store = "queue", "db" }, []float64{3000, 0, 3000, 3000}, "", ""},
		"two stores":          {func(j *judged) { j.stores("a", "a", "b", "b") }, []float64{3000, 3000, 2500, 0}, "n0002", "n0003"},
		"local mailboxes":     {func(j *judged) { j.stores("local", "local", "local", "local") }, []float64{3000, 0, 0, 0}, "", ""},
		"the other one fails": {func(j *judged) { j.Cluster.Nodes[1].Reports[0].CheckFailed = true }, []float64{3000, 0, 2000, 2000}, "", ""},
	} {
		j := newJudged(4)
		if c.prepare != nil {
			c.prepare(j)
		}
		if got := j.after(time.Minute, c.loads...); got["nodes"] != c.nodes || got["room"] != c.room {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestOnlyTheOverloadMustLastAndNotTheRoom(t *testing.T) {
	j := newJudged(2)
	for range 3 {
		if got := j.after(25*time.Second, 3000, 0); got != nil {
			t.Fatalf("a short peak counts: %v", got)
		}
		j.after(5*time.Second, 2000, 0)
	}
	j.after(time.Minute, 3000)
	if got := j.after(5*time.Second, 3000, 0); got["percent"] != "150" {
		t.Errorf("beside a new node: %v", got)
	}
	if pool := j.Totals(j.Cluster, nil, j.now).GetPools()[0]; pool.GetOverloaded() == nil || pool.GetFullest().GetLoad() != 3000 || pool.GetFullest().GetTarget() != 2000 {
		t.Errorf("the pool is %v", pool)
	}
	if got := j.after(5*time.Second, 1500, 1500); got != nil {
		t.Errorf("once it is even: %v", got)
	}
}

func TestTheOverloadOfAPoolGoesOnAsThatOfItsNodes(t *testing.T) {
	j := newJudged(3)
	j.Sizes[0].Limit = reasons.New(reasons.PoolOverloaded)
	j.after(5*time.Second, 3000, 3000)
	j.Sizes[0].Limit = nil
	for step := range 12 {
		loads := []float64{3000, 3000, 0}
		if step < 2 {
			loads = loads[:2] // the new node is ready, and has no figure yet
		}
		if j.after(5*time.Second, loads...) == nil {
			t.Fatalf("nothing is overloaded in step %d", step)
		}
	}
}
