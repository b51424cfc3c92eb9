package fsm

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"roster/fsm/record"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// initCluster creates the cluster's record. It succeeds only once.
func (d *draft) initCluster(c *storev1.InitCluster) *storev1.Result {
	if d.cluster != nil {
		return refused(codeAlreadyExists, reasons.AlreadyInitialised, "name", d.cluster.GetName())
	}
	if c.GetCluster().GetId() != d.env.GetClusterId() {
		return invalid(fmt.Errorf("the cluster's id %q is not that of the envelope, %q", c.GetCluster().GetId(), d.env.GetClusterId()))
	}
	if err := checkCluster(c.GetCluster()); err != nil {
		return invalid(err)
	}
	cluster := proto.CloneOf(c.GetCluster())
	cluster.CreateTime = d.env.GetTime()
	if cluster.GetEpoch() == 0 {
		cluster.Epoch = max(1, uint64(max(0, d.now().UnixMilli())))
	}
	if cluster.GetSchema() == 0 {
		cluster.Schema = d.env.GetSchema()
	}
	d.cluster = cluster
	d.emit(&v1.Event{Kind: EventClusterInitialised, Message: reasons.OfEvent(EventClusterInitialised, "name", cluster.GetName())})
	return &storev1.Result{Changed: true}
}

func checkCluster(c *v1.Cluster) error {
	if err := cmp.Or(checkMemberName("cluster id", c.GetId()), checkClusterName(c.GetName())); err != nil {
		return err
	}
	if c.GetSchema() > Schema {
		return ErrSchema
	}
	return nil
}

// checkClusterName accepts only names that are valid as the host of a URI,
// because certificates contain the name in one.
func checkClusterName(name string) error {
	ok := name != "" && len(name) <= maxName
	for i, c := range []byte(name) {
		edge := i == 0 || i == len(name)-1
		ok = ok && (c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || !edge && (c == '-' || c == '.'))
	}
	if !ok {
		return fmt.Errorf("cluster name %.80q: use 1 to %d lower-case letters, digits, `-` and `.`, a letter or digit at both ends", name, maxName)
	}
	return nil
}

// raiseEpoch increases the epoch after a recovery or a restore. The restored
// state may be older than what the nodes really do. So a node gets no new
// assignments until its agent has reported what it serves. Until then, services
// that are ready on such a node are not taken away from other nodes.
func (d *draft) raiseEpoch(c *storev1.RaiseEpoch) *storev1.Result {
	switch {
	case c.GetEpoch() <= d.cluster.GetEpoch():
		return refused(codeAborted, reasons.StaleEpoch, "epoch", reasons.Number(d.cluster.GetEpoch()), "next", reasons.Number(c.GetEpoch()))
	case c.GetEpoch() > maxVersion:
		return invalid(fmt.Errorf("epoch %d is too large; at most %d", c.GetEpoch(), uint64(maxVersion)))
	}
	if err := checkText("reason", quotedText(c.GetReason()), maxText); err != nil {
		return invalid(err)
	}
	d.cluster = proto.CloneOf(d.cluster)
	d.cluster.Epoch = c.GetEpoch()
	for _, before := range d.nodes.list() {
		after := record.Copy(before)
		after.Unconfirmed = true
		// With a new epoch, agents accept older sets again. An agent that still
		// holds something newer will report it again.
		after.Ahead = nil
		if after.GetSupersedes().GetEpoch() < c.GetEpoch() {
			after.Supersedes = nil
		}
		d.putNode(before, after)
	}
	d.emit(&v1.Event{
		Kind: EventEpochRaised, Reason: c.GetReason(),
		Message: reasons.OfEvent(EventEpochRaised, "epoch", reasons.Number(c.GetEpoch())),
	})
	return &storev1.Result{Changed: true}
}

// confirm handles the first report of an agent after a restore. Services that
// the node serves outside its set join the set without a slot, so that they are
// drained in order. Assigned services that the node does not serve stay
// assigned.
func (d *draft) confirm(n *v1.Node) {
	n.Unconfirmed = false
	joined := d.joinServing(n, reasons.New(reasons.ServedAtRestore))
	// Generations never decrease, even when the epoch changes.
	n.Generation = max(n.GetGeneration(), n.GetReportedGeneration()) + 1
	d.emit(&v1.Event{
		Kind: EventNodeConfirmed, Node: n.GetId(),
		Message: reasons.OfEvent(EventNodeConfirmed, "joined", reasons.NumberOrEmpty(joined)),
	})
}

// schemaFeature describes the changes of one schema after the first.
type schemaFeature struct {
	schema uint32
	// in reports whether a command uses a feature of this schema.
	in func(*storev1.Command) bool
}

// newerSchemas lists every schema after the first, newest first. There are none yet. A
// new feature must not affect the state before every member can read it, so its
// handler must check the schema of the envelope.
var newerSchemas []schemaFeature

// SchemaOf returns the lowest schema that a member must read to apply a command.
// A leader never writes a command with a newer schema than the cluster's,
// because a member that cannot read it would have to stop.
func SchemaOf(c *storev1.Command) uint32 {
	for _, l := range newerSchemas {
		if l.in(c) {
			return l.schema
		}
	}
	return 1
}

// Unread returns the refusal of a command that some member cannot read yet, or
// nil. The leader calls it before it writes the command. Apply raises the
// cluster's schema as soon as the records of all members say that they can read
// a newer one. The schema never decreases.
func (s *State) Unread(c *storev1.Command) *storev1.Result {
	needs, written := SchemaOf(c), s.cluster.GetSchema()
	if written == 0 || needs <= written {
		return nil
	}
	var behind []string
	for _, m := range s.Members() {
		if m.GetMaxSchema() < needs {
			behind = append(behind, m.GetName())
		}
	}
	return s.complete(unread(needs, behind))
}

func unread(needs uint32, behind []string) *storev1.Result {
	return refused(codeFailedPrecondition, reasons.SchemaNotRead, "members", reasons.List(behind), "schema", reasons.Number(needs))
}

// raiseSchema raises the cluster's schema to the newest one that every member
// can read.
func (d *draft) raiseSchema() {
	reads := d.limits.schema
	for _, m := range d.members.list() {
		reads = min(reads, m.GetMaxSchema())
	}
	if reads <= d.cluster.GetSchema() {
		return
	}
	d.cluster = proto.CloneOf(d.cluster)
	d.cluster.Schema = reads
	d.emit(&v1.Event{Kind: EventClusterSchema, Message: reasons.OfEvent(EventClusterSchema, "schema", reasons.Number(reads))})
}
