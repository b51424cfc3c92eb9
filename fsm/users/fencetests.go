package users

import (
	"cmp"
	"slices"

	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// testResult is what the agent of one node knows about its fence for another node. A lower value is better.
type testResult int

const (
	testPassed testResult = iota
	untested
	testFailed
)

func fenceTest(runner *v1.Node, id string) testResult {
	switch passed, tested := node.Users(runner).GetFenceTests()[id]; {
	case passed:
		return testPassed
	case tested:
		return testFailed
	}
	return untested
}

// withResult returns the runners whose test for a node has a result.
func withResult(result testResult, runners []*v1.Node, node string) []*v1.Node {
	return slice.Filter(runners, func(runner *v1.Node) bool { return fenceTest(runner, node) == result })
}

// failedTest returns a reason if the test for a node has failed on some runners, and passed on none.
func failedTest(runners []*v1.Node, node string) *v1.Reason {
	failed := withResult(testFailed, runners, node)
	if len(failed) == 0 || len(withResult(testPassed, runners, node)) > 0 {
		return nil
	}
	return reasons.New(reasons.FenceTestFails, "nodes", reasons.List(slice.Map(failed, (*v1.Node).GetId)), "peers", node)
}

// fenceTargets returns the nodes that a fence may have to power off. Agents do not test silent hosts.
func (t *table) fenceTargets() []string {
	hosts := slice.Filter(t.hosts, func(h *host) bool { return !h.GetSilent() })
	return slices.Sorted(slices.Values(slice.Map(hosts, (*host).GetNode)))
}

// failedTests returns one reason for all tests that fail, since a wrong script fails on every agent.
func (t *table) failedTests() []*v1.Reason {
	var runners, peers []string
	firstError, targets := "", t.fenceTargets()
	for _, runner := range t.fencers() {
		failed := slice.Filter(targets, func(node string) bool { return fenceTest(runner.node, node) == testFailed })
		if len(failed) > 0 {
			runners, peers = append(runners, runner.GetNode()), append(peers, failed...)
			firstError = cmp.Or(firstError, runner.report.GetFenceTestError())
		}
	}
	if len(runners) == 0 {
		return nil
	}
	slices.Sort(peers)
	why := reasons.New(reasons.FenceTestFails, "nodes", reasons.List(runners), "peers", reasons.List(slices.Compact(peers)))
	return []*v1.Reason{reasons.With(why, reasons.Quote(firstError))}
}

// UntestedFences names the nodes for which other agents have a fence, but no result of a test.
func (c Cluster) UntestedFences() (all []*v1.Reason) {
	for _, t := range c.inUse() {
		all = append(all, t.untestedFences()...)
	}
	return all
}

func (t *table) untestedFences() (all []*v1.Reason) {
	runners := slice.Map(t.fencers(), func(h *host) *v1.Node { return h.node })
	for _, node := range t.fenceTargets() {
		others := slice.Filter(runners, func(n *v1.Node) bool { return n.GetId() != node })
		if len(others) > 0 && len(withResult(untested, others, node)) == len(others) {
			all = append(all, reasons.New(reasons.FenceUntested, "nodes", node))
		}
	}
	return reasons.Merged(all)
}
