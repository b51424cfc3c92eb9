package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/effect"
	"roster/fsm/schema"
	"roster/internal/node"
	"roster/proto/naming"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// reportNode records the states of an agent's services. Each report has all
// services.
//
// Two rules prevent wrong results from old reports. First, a report with a lower generation
// than the stored report is refused. Second, an agent that lacks the node's newest set
// cannot make a service ready, because that set may restart the service.
func (d *draft) reportNode(c *storev1.ReportNode) *storev1.Result {
	before := d.nodes.get(c.GetId())
	if refusal := d.againstReport(before, c); refusal != nil {
		return refusal
	}
	reports, err := normalizeReports(c.GetReports())
	if err != nil {
		return invalid(fmt.Errorf("node %s: %w", c.GetId(), err))
	}
	version, err := newerSet(c)
	if err != nil {
		return invalid(fmt.Errorf("node %s: %w", c.GetId(), err))
	}
	// The second rule does not apply to observing or unconfirmed nodes, because Roster
	// restarts nothing there.
	if c.GetReportedGeneration() < node.SetGeneration(before) && !node.Observes(before) && !before.GetUnconfirmed() {
		reports = effect.MarkStarting(reports, func(service string) bool { return !node.Serving(before, service) }, d.now())
	}
	after := node.Copy(before)
	after.ReportedGeneration = c.GetReportedGeneration()
	if !sameReports(reports, before.GetReports()) {
		after.Reports = reports
	}
	if d.since(schema.Second) {
		after.HostMembers = d.knownMembers(c.GetHostMembers())
		d.recordDaemons(before, after, c.GetDaemons())
	}
	d.recordAgentStatus(before, after, clip(c.GetHostFreeze()), version)
	d.emitNotices(before, after)
	// A comparison of the whole records takes long, and most reports fail one of the first two.
	if before.GetReportedGeneration() == after.GetReportedGeneration() && sameReports(before.GetReports(), after.GetReports()) && proto.Equal(before, after) {
		return &storev1.Result{Generation: before.GetGeneration()}
	}
	return d.putNode(before, after)
}

// againstReport returns a refusal if a report is old, or is not from the node's present agent.
func (d *draft) againstReport(before *v1.Node, c *storev1.ReportNode) *storev1.Result {
	switch {
	case before == nil:
		return noNode(c.GetId())
	case before.GetInstance() != c.GetInstance():
		return refused(codeFailedPrecondition, reasons.OtherInstance, "node", c.GetId())
	case d.retired(before):
		return refused(codeFailedPrecondition, reasons.NodeRemoved, "node", c.GetId())
	case before.GetRenamedTo() != "" && d.since(schema.Third):
		return refused(codeAborted, reasons.NodeRenamed, "node", c.GetId(), "name", before.GetRenamedTo())
	case c.GetReportedGeneration() < before.GetReportedGeneration():
		return refused(codeAborted, reasons.StaleReport, "node", c.GetId(), "generation", reasons.Number(before.GetReportedGeneration()), "reported", reasons.Number(c.GetReportedGeneration()))
	}
	return nil
}

// knownMembers returns the ids that belong to members, sorted and each once.
func (d *draft) knownMembers(ids []string) []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(ids))), func(id string) bool { return d.members.get(id) == nil })
}

// emitNotices emits an event for each new notice of a node.
func (d *draft) emitNotices(before, after *v1.Node) {
	known := node.Notices(before)
	for _, n := range node.Notices(after) {
		if !slices.ContainsFunc(known, func(k node.Notice) bool { return node.SameNotice(k.Notice, n.Notice) }) {
			d.emit(&v1.Event{Kind: EventNodeNotice, Node: after.GetId(), Reason: n.Reason()})
		}
	}
}

// newerSet returns the version of the agent's set if it is newer than the
// cluster's, or nil.
func newerSet(c *storev1.ReportNode) (*v1.SetVersion, error) {
	v := c.GetAhead()
	switch {
	case v == nil:
		return nil, nil
	case v.GetEpoch() > maxVersion || v.GetGeneration() > maxVersion:
		return nil, fmt.Errorf("its agent reports epoch %d and generation %d; each can be at most %d", v.GetEpoch(), v.GetGeneration(), uint64(maxVersion))
	}
	return &v1.SetVersion{Epoch: v.GetEpoch(), Generation: v.GetGeneration()}, nil
}

// recordAgentStatus records what an agent reports about itself. It also updates the
// assignments if the agent is in observe mode, or if this is its first report
// after a restore.
func (d *draft) recordAgentStatus(before, after *v1.Node, frozen string, ahead *v1.SetVersion) {
	id := after.GetId()
	if after.HostFreeze = frozen; (frozen == "") != (before.GetHostFreeze() == "") {
		e := &v1.Event{Kind: EventNodeFrozen, Node: id, Reason: reasons.Quote(frozen)}
		if frozen == "" {
			e.Kind, e.Reason = EventNodeUnfrozen, reasons.Quote(before.GetHostFreeze())
		}
		d.emit(e)
	}
	if after.Ahead = ahead; ahead != nil && before.GetAhead() == nil {
		d.emit(&v1.Event{
			Kind: EventNodeAhead, Node: id,
			Message: reasons.OfEvent(EventNodeAhead, "epoch", reasons.Number(ahead.GetEpoch()), "generation", reasons.Number(ahead.GetGeneration())),
		})
	}
	if before.GetUnconfirmed() {
		d.confirm(after)
	}
	if node.Observes(after) {
		d.mirror(after)
	}
}

// normalizeReports checks reports and returns them sorted by service.
func normalizeReports(reports []*v1.ServiceReport) ([]*v1.ServiceReport, error) {
	if len(reports) > maxServices {
		return nil, fmt.Errorf("%d services are reported; at most %d", len(reports), maxServices)
	}
	for _, r := range reports {
		if err := naming.Err(naming.Plain(r.GetService())); err != nil {
			return nil, fmt.Errorf("reported service: %w", err)
		}
		if _, known := v1.ServiceState_name[int32(r.GetState())]; !known || r.GetState() == v1.ServiceState_SERVICE_STATE_UNSPECIFIED {
			return nil, fmt.Errorf("service %s is reported with a missing or unknown state", r.GetService())
		}
		if len(r.GetNotices()) > MaxNotices {
			return nil, fmt.Errorf("service %s is reported with %d notices; at most %d", r.GetService(), len(r.GetNotices()), MaxNotices)
		}
		r.Service, r.Detail = interned(r.GetService()), clip(r.GetDetail()) // Apply has decoded it, so it is not shared yet
	}
	slices.SortFunc(reports, func(a, b *v1.ServiceReport) int { return cmp.Compare(a.GetService(), b.GetService()) })
	for i := 1; i < len(reports); i++ {
		if reports[i].GetService() == reports[i-1].GetService() {
			return nil, fmt.Errorf("service %s is reported twice", reports[i].GetService())
		}
	}
	return reports, nil
}

// Reported reports whether an agent's reports equal those in the node's record,
// apart from counts and times. Callers must compare with the record and not
// with the reports that they sent last: Apply can mark a service as not ready,
// and the agent must then report again that it serves.
func Reported(n *v1.Node, generation uint64, reports []*v1.ServiceReport) bool {
	if n.GetReportedGeneration() != generation || len(n.GetReports()) != len(reports) {
		return false
	}
	for _, r := range reports {
		k := node.Report(n, r.GetService())
		if k == nil || !k.SameState(r) || k.GetDetail() != clip(r.GetDetail()) || !proto.Equal(k.GetRetryTime(), r.GetRetryTime()) ||
			!slices.EqualFunc(k.GetNotices(), r.GetNotices(), func(a, b *v1.Notice) bool { return proto.Equal(a, b) }) {
			return false
		}
	}
	return true
}

func sameReports(a, b []*v1.ServiceReport) bool {
	return slices.EqualFunc(a, b, func(x, y *v1.ServiceReport) bool { return x.GetState() == y.GetState() }) &&
		slices.EqualFunc(a, b, func(x, y *v1.ServiceReport) bool { return proto.Equal(x, y) })
}
