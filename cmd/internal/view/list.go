package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/hostport"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Assignments returns a table with the services of each node.
func Assignments(look Look, nodes []*v1.NodeAssignments) string {
	t := look.table("NODE", "SERVICE", "WANTED", "READY", "POOL", "SINCE", ">REVISION", "WHY")
	nodes = slices.SortedStableFunc(slices.Values(nodes), func(a, b *v1.NodeAssignments) int {
		return placement.Compare(a.GetNode(), b.GetNode())
	})
	for _, node := range nodes {
		for _, same := range alikeAssignments(look, node) {
			a := same[0]
			ready := table.Paint(look.Paint.Warn, "no")
			if slices.Contains(node.GetReady(), a.GetService()) {
				ready = table.Paint(look.Paint.Good, "yes")
			}
			t.Row(node.GetNode(), word.List(slice.Map(same, (*v1.Assignment).GetService)), readyWord(wantedState(a)), ready, word.Or(a.GetPool()),
				word.Time(a.GetChangeTime()), a.GetRevision(), reasons.Text(a.GetReason()))
		}
	}
	return orNone(look.narrowed(t, "REVISION", "SINCE"), "Nothing is assigned.")
}

// alikeAssignments groups the assignments of a node whose rows would differ only in the service.
func alikeAssignments(look Look, node *v1.NodeAssignments) [][]*v1.Assignment {
	return GroupBy(node.GetAssignments(), func(a *v1.Assignment) string {
		if look.showsAll() {
			return a.GetService()
		}
		isReady := slices.Contains(node.GetReady(), a.GetService())
		return fmt.Sprintln(wantedState(a), isReady, a.GetPool(), word.Time(a.GetChangeTime()), a.GetRevision(), reasons.Key(a.GetReason()))
	})
}

// wantedState returns the wanted state of an assignment, and whether it is a stand-in.
func wantedState(a *v1.Assignment) string {
	if a.GetStandIn() {
		return word.Of(a.GetWanted()) + ", stand-in"
	}
	return word.Of(a.GetWanted())
}

// Endpoints returns a table with one endpoint per line.
func Endpoints(look Look, endpoints []*v1.Endpoint, silent map[string]*v1.Node) string {
	t := look.table("SERVICE", "NODE", "ADDRESS", "TLS", "STATE")
	for _, endpoint := range endpoints {
		tls := word.None
		if endpoint.GetTls() != v1.Tls_TLS_NONE {
			tls = word.Of(endpoint.GetTls())
		}
		state := endpointState(endpoint, silent[endpoint.GetNode()])
		if endpoint.GetVerdict() == v1.Verdict_VERDICT_READY && !endpoint.GetGetsClients() {
			state += ", gets no clients"
		}
		if endpoint.GetGetsClients() && endpoint.GetState() != v1.EndpointState_ENDPOINT_STATE_READY {
			state += ", gets clients"
		}
		t.Row(endpoint.GetService(), endpoint.GetNode(), Address(endpoint), tls, table.Paint(look.StateStyle(endpoint.GetState()), state))
	}
	return orNone(t, "No service answers anywhere: nothing is assigned, or no agent named an endpoint.")
}

// endpointState returns the state of an endpoint. down is its node if that is down, or nil.
func endpointState(endpoint *v1.Endpoint, down *v1.Node) string {
	// An endpoint has no verdict while it drains.
	state := cmp.Or(health.WordOfVerdict(endpoint.GetVerdict()), endpointStates[endpoint.GetState()], word.None)
	if down != nil {
		state += " since " + word.Time(down.GetStateChangeTime())
	}
	return state
}

// endpointStates has the word for each state of an endpoint. A state says less than a verdict.
var endpointStates = map[v1.EndpointState]string{
	v1.EndpointState_ENDPOINT_STATE_READY:     reasons.WordReady,
	v1.EndpointState_ENDPOINT_STATE_NOT_READY: "sick or stopped",
	v1.EndpointState_ENDPOINT_STATE_DRAINING:  "draining",
	v1.EndpointState_ENDPOINT_STATE_UNKNOWN:   reasons.WordDown,
}

// Address returns an endpoint as host:port, with its path if it has one.
func Address(endpoint *v1.Endpoint) string {
	return hostport.Join(endpoint.GetHost(), endpoint.GetPort()) + endpoint.GetPath()
}

// Revisions returns a table with one topology revision per line, from new to
// old.
func Revisions(look Look, revisions []*v1.TopologyRevision) string {
	t := look.table(">REVISION", "NAME", "TIME", "AUTHOR", "")
	for _, revision := range revisions {
		note := ""
		if of := revision.GetRollbackOf(); of != 0 {
			note = fmt.Sprintf("rollback to %d", of)
		}
		t.Row(revision.GetRevision(), revision.GetTopology().GetName(), word.Time(revision.GetCreateTime()),
			word.Who(revision.GetActor()), note)
	}
	return orNone(t, "No topology was applied yet.")
}

// Contexts returns the clusters that the command line knows. files has the file
// of each context, by its name.
func Contexts(look Look, config *filev1.ClientConfig, files map[string]string) string {
	t := look.table("", "CONTEXT", "MEMBERS", "CERTIFICATE", "FILE")
	for _, c := range config.GetContexts() {
		current := ""
		if c.GetName() == config.GetCurrent() {
			current = "*"
		}
		t.Row(current, c.GetName(), strings.Join(c.GetMembers(), " "), word.Or(c.GetCert()), files[c.GetName()])
	}
	return orNone(t, "No context yet: `roster context --help` shows how a file looks.")
}
