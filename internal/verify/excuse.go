package verify

import (
	"context"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"roster/client"
	noderecord "roster/internal/node"
	"roster/internal/slice"
	"roster/internal/verify/plan"
	v1 "roster/proto/roster/v1"
)

// cluster is what the members say at one moment.
type cluster struct {
	traffic   *v1.Traffic
	balancers []*v1.Balancer
	open      map[door]bool
	nodes     map[string]*v1.Node
	// places has the owners of each account's group, by address. It is empty without `users`.
	places map[string][]*v1.UserPlace
}

func (v *Verifier) readCluster(ctx context.Context, members grpc.ClientConnInterface) (cluster, error) {
	ctx, cancel := v.config.Limit(ctx)
	defer cancel()
	backends, err := v1.NewBackendServiceClient(members).GetBackends(ctx, &v1.GetBackendsRequest{Stale: v.config.Stale})
	if err != nil {
		return cluster{}, err
	}
	nodes, err := client.ListAll(ctx, v1.NewNodeServiceClient(members).ListNodes, &v1.ListNodesRequest{Stale: v.config.Stale})
	if err != nil {
		return cluster{}, err
	}
	traffic := backends.GetTraffic()
	c := cluster{
		traffic: traffic, balancers: backends.GetBalancers(), open: openDoors(traffic),
		nodes: make(map[string]*v1.Node), places: make(map[string][]*v1.UserPlace),
	}
	for _, n := range nodes.GetNodes() {
		c.nodes[n.GetId()] = n
	}
	if !slices.ContainsFunc(nodes.GetNodes(), func(n *v1.Node) bool { return n.GetUserGroups() > 0 }) {
		return c, nil
	}
	for _, a := range v.config.Accounts {
		request := &v1.ExplainUserRequest{User: a.login(), Stale: v.config.Stale}
		explained, _ := v1.NewUserGroupServiceClient(members).ExplainUser(ctx, request) // the groups may just have ended
		c.places[a.Address] = explained.GetPlaces()
	}
	return c, nil
}

// openDoors returns the services of users that are tested.
func openDoors(traffic *v1.Traffic) map[door]bool { return doorsWith(traffic, plan.IsTested) }

// doorsWith returns the chosen ones among the servers of the services that a round tests.
func doorsWith(traffic *v1.Traffic, chosen func(*v1.BackendServer) bool) map[door]bool {
	open := make(map[door]bool)
	for _, b := range traffic.GetBackends() {
		for _, s := range b.GetServers() {
			if chosen(s) && slices.Contains(plan.Services(), b.GetService()) {
				open[door{s.GetNode(), b.GetService()}] = true
			}
		}
	}
	return open
}

// mayBeFault reports whether members may count a result as a failure.
func mayBeFault(r *v1.VerifyResult) bool {
	switch r.GetObstacle() {
	case v1.VerifyObstacle_VERIFY_OBSTACLE_UNREACHABLE, v1.VerifyObstacle_VERIFY_OBSTACLE_UNTRUSTED:
		return true
	}
	return r.GetOutcome() == failed
}

// mostExcused is how many failures of a path in a row a change can explain. A daemon that crashes at each
// login also restarts in each round, and must not stay excused.
const mostExcused = 2

// faultCounts has the rounds in a row in which each path has failed, with or without an excuse.
type faultCounts map[pathKey]int

func keyOf(r *v1.VerifyResult) pathKey { return pathKey{r.GetService(), r.GetAddress()} }

func (c faultCounts) after(results []*v1.VerifyResult) faultCounts {
	next := make(faultCounts)
	for _, r := range slice.Filter(results, mayBeFault) {
		next[keyOf(r)] = c[keyOf(r)] + 1
	}
	return next
}

// excuse turns a new failure into "not tried" if a change of the cluster during the round explains it.
func excuse(results []*v1.VerifyResult, faults faultCounts, before, after cluster) []*v1.VerifyResult {
	return slice.Map(results, func(r *v1.VerifyResult) *v1.VerifyResult {
		why := explanation(r, before, after)
		if why == "" || !mayBeFault(r) || faults[keyOf(r)] > mostExcused {
			return r
		}
		r = proto.CloneOf(r)
		r.Outcome, r.Obstacle, r.Answer = notTried, v1.VerifyObstacle_VERIFY_OBSTACLE_NODE_LEFT, why
		return r
	})
}

// explanation returns the change that can have caused a failure, or "".
func explanation(r *v1.VerifyResult, before, after cluster) string {
	usesAccount := r.GetStep() >= v1.VerifyStep_VERIFY_STEP_LOGIN
	if usesAccount && groupMoved(before.places[r.GetUser()], after.places[r.GetUser()]) {
		return "the account's group was moving to another node"
	}
	if r.GetNode() != "" {
		return change(door{r.GetNode(), r.GetService()}, before, after)
	}
	for d := range before.open {
		if usesAccount && d.service == r.GetService() && change(d, before, after) != "" {
			return "a node behind this address left or restarted during the round"
		}
	}
	return ""
}

func groupMoved(before, after []*v1.UserPlace) bool {
	stayed := func(a, b *v1.UserPlace) bool {
		return a.GetNode() == b.GetNode() && a.GetNextNode() == "" && b.GetNextNode() == ""
	}
	return !slices.EqualFunc(before, after, stayed)
}

func change(d door, before, after cluster) string {
	if !after.open[d] {
		return "the node ceased to get clients during the round"
	}
	if startOf(before.nodes[d.host], d.service) != startOf(after.nodes[d.host], d.service) {
		return "the service restarted during the round"
	}
	return ""
}

// start has the values of which one changes when a service stops and serves again.
type start struct {
	boot                     string
	pid, assigned, restarted int64
}

func startOf(n *v1.Node, service string) start {
	a := noderecord.Assignment(n, service)
	return start{
		boot: n.GetBootId(), pid: noderecord.Report(n, service).GetPid(),
		assigned: a.GetChangeTime().AsTime().UnixNano(), restarted: a.GetRestartTime().AsTime().UnixNano(),
	}
}
