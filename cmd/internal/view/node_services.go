package view

import (
	"cmp"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// serviceNames returns the services that a node can run, should run, or reports.
func serviceNames(node *v1.Node) []string {
	names := slices.Concat(
		slice.Map(node.GetClaims().GetServices(), (*v1.ServiceClaim).GetName),
		slice.Map(node.GetAssignments(), (*v1.Assignment).GetService),
		slice.Map(node.GetReports(), (*v1.ServiceReport).GetService),
	)
	slices.Sort(names)
	return slices.Compact(names)
}

// serviceReports writes the table of a node's services. On a terminal, the agent's explanations are
// below it, and the services that are not in use share one line.
func serviceReports(out *strings.Builder, look Look, n *v1.Node) {
	t := look.table("SERVICE", "WANTED", "POOL", "REPORTS", ">SESSIONS", ">QUEUED", "DRIVER", "ENDPOINTS", "DETAIL")
	var unused []string
	var details namesByText
	for _, name := range serviceNames(n) {
		r, a := cmp.Or(node.Report(n, name), &v1.ServiceReport{}), node.Assignment(n, name)
		if text := detail(r); text != "" && !look.inPipe() {
			details.add(text, name)
		}
		if a == nil && isStoppedAndEmpty(r) && !look.showsAll() {
			unused = append(unused, name)
			continue
		}
		claim := node.Claim(n, name)
		wanted := word.Of(a.GetWanted())
		if a.GetStandIn() {
			wanted += ", " + standInWord(n, a)
		}
		t.Row(name, readyWord(wanted), word.Or(a.GetPool()), table.Paint(look.StateStyle(r.GetState()), readyWord(reported(r))),
			optional(r.Sessions), optional(r.QueuedMessages), driverText(claim), word.List(slice.Map(claim.GetEndpoints(), Address)), detail(r))
	}
	if !look.inPipe() {
		t.Drop("DRIVER", "DETAIL")
	}
	out.WriteString("\n" + orNone(t, "It runs no service."))
	if len(unused) > 0 {
		look.text(out, look.Paint.Dim("Not in use: "), word.List(unused))
	}
	details.writeItems(out, look, "")
}

// readyWord gives the state "serving" at the start of a cell the name that people read.
func readyWord(cell string) string {
	if rest, isServing := strings.CutPrefix(cell, "serving"); isServing {
		return reasons.WordReady + rest
	}
	return cell
}

func isStoppedAndEmpty(r *v1.ServiceReport) bool {
	isEmpty := r.GetSessions() == 0 && r.GetQueuedMessages() == 0
	return r.GetState() == v1.ServiceState_SERVICE_STATE_STOPPED && isEmpty && !r.GetStandby()
}

// drivers says how the agent runs the services of a node.
func drivers(n *v1.Node) []string {
	var services namesByText
	names := serviceNames(n)
	for _, name := range names {
		services.add(driverText(node.Claim(n, name)), name)
	}
	services.shorten(len(names), "all services")
	return slice.Map(services.texts, func(text string) string { return text + ": " + word.List(services.names[text]) })
}

func driverText(claim *v1.ServiceClaim) string {
	if claim == nil {
		return "cannot run"
	}
	text := cmp.Or(claim.GetDriver(), unknown)
	if daemon := claim.GetDaemon(); daemon != "" {
		if daemon != claim.GetName() {
			text += ", daemon " + daemon
		}
		text += ", change mode " + word.Of(claim.GetChangeMode())
	}
	if claim.GetNeverStop() {
		text += ", never stopped"
	}
	return text
}

// reported returns the state that an agent reports.
func reported(r *v1.ServiceReport) string {
	state := word.Of(r.GetState())
	hasStarted := r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING || r.GetState() == v1.ServiceState_SERVICE_STATE_FAILING
	if is := health.OfReport(r); hasStarted && is.Sick {
		state = is.Word()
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
