package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/word"
	"roster/fsm/placement"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Nodes returns a table with one node per line.
func Nodes(look Look, nodes []*v1.Node) string {
	t := look.table("NODE", "REGION", "ZONE", "STATE", "SINCE", ">CAPACITY", ">GENERATION", "VERSION", "SERVICES")
	for _, node := range slices.SortedStableFunc(slices.Values(nodes), byID) {
		t.Row(node.GetId(), word.Or(node.GetRegion()), word.Or(node.GetZone()),
			nodeState(look, node.GetState(), nodeNotes(node)), word.Time(node.GetStateChangeTime()),
			fmt.Sprint(node.GetCapacity()), node.GetGeneration(), word.Or(node.GetAgentVersion()), assigned(node))
	}
	if !look.inPipe() {
		t.Drop("GENERATION") // only scripts need it, and they count the columns
	}
	t = look.narrowed(t.DropIfSame("VERSION"), "CAPACITY", "SINCE")
	return orNone(t, "No node has registered yet.")
}

func byID(a, b *v1.Node) int { return placement.Compare(a.GetId(), b.GetId()) }

// nodeNotes returns the special conditions of a node, one word or phrase each.
func nodeNotes(n *v1.Node) (notes []string) {
	settings := n.GetSettings()
	notes = conditions(node.Drained(n), settings.GetDrain() != nil, settings.GetCordoned(), n.GetMode())
	if n.GetHostFreeze() != "" {
		notes = append(notes, "frozen")
	}
	if n.GetAhead() != nil {
		notes = append(notes, "ahead")
	}
	if n.GetUnconfirmed() {
		notes = append(notes, "unconfirmed")
	}
	return notes
}

func assigned(node *v1.Node) string {
	var services namesByText
	for _, a := range node.GetAssignments() {
		services.add(strings.Join(serviceNotes(node, a), ", "), a.GetService())
	}
	return services.line()
}

// serviceNotes returns the special conditions of a service. The reports of a node that is down are old.
func serviceNotes(n *v1.Node, a *v1.Assignment) (notes []string) {
	if a.GetWanted() == v1.Wanted_WANTED_DRAINING {
		return []string{"draining"}
	}
	if a.GetStandIn() {
		notes = append(notes, standInWord(n, a))
	}
	is := health.Of(n, a.GetService())
	// The outlook assumes that the agent starts a stopped service, which a freeze forbids.
	staysStopped := node.Report(n, a.GetService()).GetState() == v1.ServiceState_SERVICE_STATE_STOPPED && !node.AgentLags(n)
	isFine := is.Outlook == health.Good && !staysStopped
	if !node.Live(n) || isFine {
		return notes
	}
	return append(notes, is.Word())
}

// standInWord returns the note of an assignment that has the stand-in flag.
func standInWord(n *v1.Node, a *v1.Assignment) string {
	if explain.StandsIn(n, a) {
		return "stand-in"
	}
	return "no slot"
}
