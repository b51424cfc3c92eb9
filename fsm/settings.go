package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/effect"
	"roster/fsm/schema"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// updateNode changes the operator's settings of a node. An empty region or
// zone, or a capacity of 0, removes the setting, so that the agent's claim
// applies again.
func (d *draft) updateNode(before *v1.Node, c *storev1.UpdateNode) *storev1.Result {
	if err := checkPlace(c.GetRegion(), c.GetZone(), c.GetCapacity()); err != nil {
		return invalid(fmt.Errorf("node %s: %w", c.GetId(), err))
	}
	for _, k := range c.GetRemoveLabels() {
		_, set := before.GetSettings().GetLabels()[k]
		if _, claimed := before.GetClaims().GetLabels()[k]; claimed && !set {
			return invalid(fmt.Errorf("label %.80q of node %s is from its agent's config; remove it there, or set another value", k, c.GetId()))
		}
	}
	labels, err := changedLabels(before.GetSettings().GetLabels(), c)
	if err != nil {
		return invalid(fmt.Errorf("node %s: %w", c.GetId(), err))
	}
	settings := copySettings(before.GetSettings())
	settings.Labels = labels
	if c.Region != nil {
		settings.Region = orNil(c.GetRegion())
	}
	if c.Zone != nil {
		settings.Zone = orNil(c.GetZone())
	}
	if c.Capacity != nil {
		settings.Capacity = orNil(c.GetCapacity())
	}
	return d.setSettings(before, settings, &v1.Event{Kind: EventNodeUpdated})
}

// changedLabels returns the operator's labels after a command.
func changedLabels(before map[string]string, c *storev1.UpdateNode) (map[string]string, error) {
	if len(c.GetSetLabels()) > maxLabels || len(c.GetRemoveLabels()) > maxLabels {
		return nil, fmt.Errorf("%d labels to set and %d to remove; at most %d each", len(c.GetSetLabels()), len(c.GetRemoveLabels()), maxLabels)
	}
	if len(c.GetSetLabels()) == 0 && len(c.GetRemoveLabels()) == 0 {
		return before, nil
	}
	after := make(map[string]string, len(before)+len(c.GetSetLabels()))
	maps.Copy(after, before)
	for _, k := range c.GetRemoveLabels() {
		if _, both := c.GetSetLabels()[k]; both {
			return nil, fmt.Errorf("label %.80q is both set and removed; fix: choose one", k)
		}
		delete(after, k)
	}
	for _, k := range sortedKeys(c.GetSetLabels()) {
		if err := checkLabel(k, c.GetSetLabels()[k]); err != nil {
			return nil, err
		}
		after[k] = c.GetSetLabels()[k]
	}
	if len(after) > maxLabels {
		return nil, fmt.Errorf("it would have %d labels set by operators; at most %d", len(after), maxLabels)
	}
	return after, nil
}

// cordonNode stops new services from being placed on a node, or allows it
// again. Services that the node already has continue.
func (d *draft) cordonNode(before *v1.Node, c *storev1.CordonNode) *storev1.Result {
	if err := checkText("reason", c.GetReason(), maxText); err != nil {
		return invalid(err)
	}
	settings := copySettings(before.GetSettings())
	settings.Cordoned, settings.CordonReason = c.GetCordoned(), nil
	event := &v1.Event{Kind: EventNodeUncordoned, Reason: reasons.Quote(c.GetReason())}
	if c.GetCordoned() {
		settings.CordonReason = reasons.Quote(c.GetReason())
		event.Kind = EventNodeCordoned
	}
	return d.setSettings(before, settings, event)
}

// setSettings stores the operator's new settings for a node. Unless the node is cordoned or
// drained, it also clears the backoffs, because the operator has just examined the node.
func (d *draft) setSettings(before *v1.Node, settings *v1.NodeSettings, event *v1.Event) *storev1.Result {
	forgets := len(before.GetBackoffs()) > 0 && !settings.GetCordoned() && settings.GetDrain() == nil
	if maps.Equal(before.GetSettings().GetLabels(), settings.GetLabels()) && proto.Equal(cmp.Or(before.GetSettings(), &v1.NodeSettings{}), settings) && !forgets {
		return &storev1.Result{Generation: before.GetGeneration()}
	}
	after := node.Copy(before)
	after.Settings = settings
	if forgets {
		after.Backoffs = nil
		d.loopIndex = d.index // even if the command only sets labels
	}
	takeEffect(after)
	if !d.since(schema.Third) || !proto.Equal(before.GetSettings().GetDrain().GetDeadlineTime(), settings.GetDrain().GetDeadlineTime()) {
		effect.ShortenDrains(after)
	}
	event.Node = after.GetId()
	d.emit(event)
	return d.putNode(before, after)
}

// copySettings returns a shallow copy of the settings. Its fields may be set, but the values
// that they point to are shared.
func copySettings(s *v1.NodeSettings) *v1.NodeSettings {
	s = cmp.Or(s, &v1.NodeSettings{})
	return &v1.NodeSettings{
		Region: s.Region, Zone: s.Zone, Capacity: s.Capacity, Labels: s.GetLabels(),
		Cordoned: s.GetCordoned(), CordonReason: s.GetCordonReason(), Drain: s.GetDrain(), Activated: s.GetActivated(),
	}
}

// orNil returns nil for a zero value, which removes a setting.
func orNil[T comparable](v T) *T {
	var zero T
	if v == zero {
		return nil
	}
	return &v
}

// retryNode ends the backoff of failed services on a node. If a service should serve but is
// not ready, or its health is unknown, retryNode also tells the agent to try it again immediately.
func (d *draft) retryNode(before *v1.Node, c *storev1.RetryNode) *storev1.Result {
	chosen := func(service string) bool { return c.GetService() == "" || c.GetService() == service }
	after := node.Copy(before)
	after.Backoffs = slices.DeleteFunc(slices.Clone(before.GetBackoffs()), func(b *v1.Backoff) bool { return chosen(b.GetService()) })
	var retried []string
	for _, a := range before.GetAssignments() {
		if chosen(a.GetService()) && a.GetWanted() == v1.Wanted_WANTED_SERVING && d.mayWait(before, a.GetService()) {
			retried = append(retried, a.GetService())
		}
	}
	hadFailure := forgetFailedClients(after, chosen)
	if len(retried) == 0 && len(after.GetBackoffs()) == len(before.GetBackoffs()) && !hadFailure {
		return refused(codeFailedPrecondition, reasons.NothingFailed, "node", c.GetId(), "service", clip(c.GetService()))
	}
	if len(retried) > 0 {
		effect.Retry(after, retried, d.now())
	}
	d.emit(&v1.Event{Kind: EventNodeRetried, Node: c.GetId(), Service: clip(c.GetService())})
	return d.putNode(before, after)
}

// mayWait reports whether the agent may be waiting before it tries a service or its check again. The
// health is unknown during the wait after a refused login. With rebalance_sessions, the leader may
// be waiting for a change. An unsteady service waits for a time without failures.
func (d *draft) mayWait(n *v1.Node, service string) bool {
	unknownHealth := slices.ContainsFunc(node.Report(n, service).GetNotices(), func(notice *v1.Notice) bool {
		return notice.GetUnknown() == v1.Observed_OBSERVED_HEALTH
	})
	if node.Report(n, service).GetUnsteady() {
		return true
	}
	return !node.CountsForFloor(n, service) || unknownHealth && d.since(schema.Fifth) || d.rebalancesSessions(service)
}
