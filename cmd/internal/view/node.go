package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/internal/usergroup"
	"roster/proto/reasons"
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
	return orNone(t.DropIfSame("VERSION"), "No node has registered yet.")
}

func byID(a, b *v1.Node) int { return placement.Compare(a.GetId(), b.GetId()) }

// nodeNotes returns the special conditions of a node, one word or phrase each.
func nodeNotes(node *v1.Node) (notes []string) {
	settings := node.GetSettings()
	notes = conditions(record.Drained(node), settings.GetDrain() != nil, settings.GetCordoned(), node.GetMode())
	if node.GetHostFreeze() != "" {
		notes = append(notes, "frozen by its host")
	}
	if node.GetAhead() != nil {
		notes = append(notes, "ahead")
	}
	if node.GetUnconfirmed() {
		notes = append(notes, "unconfirmed")
	}
	return notes
}

func assigned(node *v1.Node) string {
	var services []string
	for _, a := range node.GetAssignments() {
		text := a.GetService()
		if notes := serviceNotes(node, a); len(notes) > 0 {
			text += " (" + strings.Join(notes, ", ") + ")"
		}
		services = append(services, text)
	}
	return word.List(services)
}

// serviceNotes returns the special conditions of a service. The reports of a node that is down are old.
func serviceNotes(node *v1.Node, a *v1.Assignment) (notes []string) {
	if a.GetWanted() == v1.Wanted_WANTED_DRAINING {
		return []string{"draining"}
	}
	if a.GetStandIn() {
		notes = append(notes, "stand-in")
	}
	switch is := health.Of(node, a.GetService()); {
	case !record.Live(node), is.Outlook == health.Good:
		return notes
	case is.Sick && is.Grade != health.Gone:
		return append(notes, "sick")
	default:
		return append(notes, "grade "+word.Of(is.Grade))
	}
}

// Node returns all details of one node.
func Node(look Look, answer *v1.GetNodeResponse) string {
	var out strings.Builder
	node := answer.GetNode()
	settings := cmp.Or(node.GetSettings(), &v1.NodeSettings{}) // nil until an operator changes them

	fmt.Fprintf(&out, "%s  %s since %s\n", look.Paint.Bold(node.GetId()),
		look.StateStyle(node.GetState())(word.Of(node.GetState())), word.Time(node.GetStateChangeTime()))
	for _, sentence := range nodeSentences(node, settings) {
		out.WriteString(look.Paint.Warn(sentence) + "\n")
	}

	facts := look.table("", "IN FORCE", "AGENT SAYS", "OPERATOR SET")
	facts.Row("region", word.Or(node.GetRegion()), word.Or(node.GetClaims().GetRegion()), optional(settings.Region))
	facts.Row("zone", word.Or(node.GetZone()), word.Or(node.GetClaims().GetZone()), optional(settings.Zone))
	facts.Row("capacity", node.GetCapacity(), word.Or(reasons.NumberOrEmpty(node.GetClaims().GetCapacity())), optional(settings.Capacity))
	facts.Row("labels", labels(node.GetLabels()), labels(node.GetClaims().GetLabels()), labels(settings.GetLabels()))
	section(&out, facts)

	if all := nodeServiceTable(Look{}, node).String(); look.height(all) == strings.Count(all, "\n") {
		section(&out, nodeServiceTable(look, node))
	} else { // the terminal is too narrow for one table
		section(&out, nodeServiceTable(look, node).Drop("DRIVER", "ENDPOINTS"))
		section(&out, nodeServiceTable(look, node).Drop("WANTED", "POOL", "REPORTS", "SESSIONS", "QUEUED", "DETAIL"))
	}
	nodeHealth(&out, look, answer.GetHealth())
	section(&out, daemonTable(look, node))
	section(&out, certificateTable(look, node.GetDaemons()...))
	section(&out, backoffTable(look, node))

	rest := look.table("", "") // without a header
	rest.Row("instance", word.Or(node.GetInstance()))
	rest.Row("generation", fmt.Sprintf("%d, its agent holds %d", node.GetGeneration(), node.GetReportedGeneration()))
	rest.Row("agent", word.Or(node.GetAgentVersion()))
	if capability := node.GetAgentCapability(); capability > 0 {
		rest.Row("capability", capability)
	}
	if members := node.GetHostMembers(); len(members) > 0 {
		rest.Row("member on its host", word.List(members))
	}
	if groups := int(node.GetUserGroups()); usergroup.On(record.Users(node).GetGrouping()) {
		rest.Row("users", fmt.Sprintf("%d %% of store %s (%d of %d groups)", usergroup.Percent(groups), record.Users(node).GetStore(), groups, usergroup.Count))
	}
	if s := record.Sender(node); s != nil {
		rest.Row("would send", sending(s))
	}
	rest.Row("registered", word.Time(node.GetRegisterTime()))
	section(&out, rest)
	return look.Wrapped(out.String())
}

// nodeSentences returns the special conditions of a node as sentences.
func nodeSentences(node *v1.Node, settings *v1.NodeSettings) (all []string) {
	say := func(format string, a ...any) { all = append(all, fmt.Sprintf(format, a...)) }
	if drain := settings.GetDrain(); drain != nil {
		state, until := "draining", ""
		if record.Drained(node) {
			state = "drained"
		}
		if drain.GetDeadlineTime() != nil {
			until = ", to be empty by " + word.Time(drain.GetDeadlineTime())
		}
		say("%s since %s%s (%s)", state, word.Time(drain.GetCreateTime()), until, word.By(drain.GetActor(), reasons.Text(drain.GetReason())))
	}
	if settings.GetCordoned() {
		if why := reasons.Text(settings.GetCordonReason()); why != "" {
			say("cordoned: gets nothing new (%s)", why)
		} else {
			say("cordoned: gets nothing new")
		}
	}
	if node.GetState() == v1.NodeState_NODE_STATE_SUSPECT || node.GetState() == v1.NodeState_NODE_STATE_DOWN {
		say("its agent has not reported since %s; REPORTS shows its last report", word.Time(node.GetStateChangeTime()))
	}
	if node.GetMode() == v1.AgentMode_AGENT_MODE_OBSERVE {
		say("observes: its agent touches nothing; `roster node activate %s` hands it over", node.GetId())
	}
	if node.GetHostFreeze() != "" {
		say("frozen by its host: %s", node.GetHostFreeze())
	}
	if ahead := node.GetAhead(); ahead != nil {
		say("ahead: its agent holds epoch %d, generation %d, and follows nothing older; `roster node adopt %s` lets it follow",
			ahead.GetEpoch(), ahead.GetGeneration(), node.GetId())
	}
	if node.GetUnconfirmed() {
		say("unconfirmed: since the restore its agent has not told what it serves, and is told nothing")
	}
	for _, n := range record.Notices(node) {
		say("%s", reasons.Text(n.Reason()))
	}
	faults := slice.Map(record.Sender(node).GetFaults(), func(f *v1.SenderFault) *v1.Reason { return reasons.OfSenderFault(f, node.GetId()) })
	all = append(all, reasons.Texts(slices.Concat(record.CertificateProblems(node), faults, record.Queues(node, time.Now())))...)
	if record.RunningQueueMove(node) != nil {
		all = append(all, QueueMoveLines(node)...)
	}
	if node.GetFlaps() > 1 {
		say("came back %d times lately, last at %s", node.GetFlaps(), word.Time(node.GetReturnTime()))
	}
	return all
}

// backoffTable returns the services that failed on a node.
func backoffTable(look Look, node *v1.Node) *table.Table {
	t := look.table("FAILED HERE", ">TIMES", "LAST", "WHAT WAS SEEN")
	for _, backoff := range node.GetBackoffs() {
		t.Row(table.Paint(look.Paint.Bad, backoff.GetService()), backoff.GetFailures(), word.Time(backoff.GetLastFailureTime()), reasons.Text(backoff.GetReason()))
	}
	return t
}

// nodeServiceTable returns a table with the services that a node can run, those
// that it should run, and its reports.
func nodeServiceTable(look Look, node *v1.Node) *table.Table {
	services := slices.Concat(
		slice.Map(node.GetClaims().GetServices(), (*v1.ServiceClaim).GetName),
		slice.Map(node.GetAssignments(), (*v1.Assignment).GetService),
		slice.Map(node.GetReports(), (*v1.ServiceReport).GetService),
	)
	slices.Sort(services)
	t := look.table("SERVICE", "WANTED", "POOL", "REPORTS", ">SESSIONS", ">QUEUED", "DRIVER", "ENDPOINTS", "DETAIL")
	for _, name := range slices.Compact(services) {
		claim, report, assignment := record.Claim(node, name), cmp.Or(record.Report(node, name), &v1.ServiceReport{}), record.Assignment(node, name)
		endpoints := slice.Map(claim.GetEndpoints(), Address)
		driver := claim.GetDriver()
		if claim == nil {
			driver = "cannot run it"
		}
		if daemon := claim.GetDaemon(); daemon != "" {
			driver += ", " + word.Of(claim.GetChangeMode()) + " in " + daemon
		}
		if claim.GetNeverStop() {
			driver += ", never stopped"
		}
		t.Row(name, wantedState(assignment), word.Or(assignment.GetPool()), table.Paint(look.StateStyle(report.GetState()), reported(report)),
			optional(report.Sessions), optional(report.QueuedMessages), word.Or(driver), word.List(endpoints), detail(report))
	}
	return t
}

// reported returns the state that an agent reports.
func reported(r *v1.ServiceReport) string {
	state := word.Of(r.GetState())
	if r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && health.OfReport(r).Sick {
		state = "check fails"
	}
	if r.GetStandby() {
		state += ", on standby"
	}
	if r.GetRefusesClients() {
		state += ", gets no clients"
	}
	return state
}

// detail returns the agent's explanation for a service, and the time of the
// next attempt.
func detail(r *v1.ServiceReport) string {
	if r.GetRetryTime() == nil {
		return r.GetDetail()
	}
	return strings.TrimPrefix(r.GetDetail()+"; tries again at "+word.Time(r.GetRetryTime()), "; ")
}

// optional returns a value, or "-" if there is none.
func optional[T any](value *T) string {
	if value == nil {
		return word.None
	}
	return fmt.Sprint(*value)
}

func labels(all map[string]string) string {
	parts := slice.Map(slices.Sorted(maps.Keys(all)), func(key string) string { return key + "=" + all[key] })
	return word.Or(strings.Join(parts, " "))
}
