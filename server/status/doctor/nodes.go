package doctor

import (
	"maps"
	"slices"
	"strings"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// nodes is open unless Roster manages each node, and `roster agent check` would find no fault there. An agent makes
// the probes and checks of that command all the time, and reports their results.
func nodes(in Input) *v1.ChecklistItem {
	if len(in.Status.GetNodes()) == 0 {
		return doesNotApply()
	}
	var faulty, observed []string
	for _, row := range in.Status.GetNodes() {
		n := in.State.Node(row.GetId())
		if hasFault(n) && !row.GetPlannedOutage() {
			faulty = append(faulty, n.GetId())
		}
		if node.Observes(n) {
			observed = append(observed, n.GetId())
		}
	}
	var causes []*v1.Reason
	next := step{command: "roster node activate " + strings.Join(observed, " ")}
	if len(faulty) > 0 {
		causes = append(causes, reasons.New(reasons.AgentCheckFails, "nodes", reasons.List(faulty)))
		next = run("agent", "roster agent check")
	}
	if len(observed) > 0 {
		causes = append(causes, reasons.New(reasons.NodesUnmanaged, "nodes", reasons.List(observed)))
	}
	return openIf(next, causes...)
}

func hasFault(n *v1.Node) bool {
	isFault := func(notice node.Notice) bool { return !notice.GetAdvice() && notice.GetHappenTime() == nil }
	fails := func(a *v1.Assignment) bool { return health.Of(n, a.GetService()).Sick }
	return !node.Live(n) || slices.ContainsFunc(node.Notices(n), isFault) || slices.ContainsFunc(n.GetAssignments(), fails)
}

// setTimeouts needs no restart of PostgreSQL.
const setTimeouts = `runuser -u postgres -- psql -c "ALTER SYSTEM SET idle_in_transaction_session_timeout='5s'"` +
	` -c 'ALTER SYSTEM SET tcp_keepalives_idle=2' -c 'ALTER SYSTEM SET tcp_keepalives_interval=1'` +
	` -c 'ALTER SYSTEM SET tcp_keepalives_count=3' -c 'SELECT pg_reload_conf()'`

// postgreSQL is open unless each PostgreSQL of Stalwart soon frees the locks of a dead node.
func postgreSQL(in Input) *v1.ChecklistItem {
	var causes []*v1.Reason
	applies := false
	reports := timeoutsByStore(in.State.Nodes())
	for _, store := range slices.Sorted(maps.Keys(reports)) {
		var tooLong []string
		isKnown, obstacle := false, ""
		for _, r := range reports[store] {
			tooLong = append(tooLong, r.GetTooLong()...)
			isKnown = isKnown || r != nil && r.GetUnknown() == ""
			obstacle = max(obstacle, r.GetUnknown())
			applies = applies || r.GetPostgresql()
		}
		slices.Sort(tooLong)
		if len(tooLong) > 0 {
			causes = append(causes, reasons.New(reasons.TimeoutsTooLong, "store", store, "settings", reasons.List(slices.Compact(tooLong))))
		} else if !isKnown {
			causes = append(causes, reasons.With(reasons.New(reasons.TimeoutsUnknown, "store", store), reasons.Quote(obstacle)))
		}
	}
	if !applies && len(causes) == 0 {
		return doesNotApply()
	}
	return openIf(run("database", setTimeouts), causes...)
}

// timeoutsByStore returns the reports of the Stalwarts on each shared store. A missing report is nil.
func timeoutsByStore(all []*v1.Node) map[string][]*v1.StoreTimeouts {
	reports := map[string][]*v1.StoreTimeouts{}
	for _, n := range slice.Filter(all, health.HasStalwart) {
		for _, claim := range n.GetClaims().GetServices() {
			store := claim.GetStorage()
			if store == "" || store == node.Local || !health.IsStalwart(n, claim) {
				continue
			}
			var report *v1.StoreTimeouts
			if node.Live(n) {
				report = node.Daemon(n, claim.GetDaemon()).GetStoreTimeouts()
			}
			reports[store] = append(reports[store], report)
		}
	}
	return reports
}
