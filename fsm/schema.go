package fsm

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Schema is the newest schema of commands and snapshots that this build reads.
// It reads all schemas from 1.
const Schema = schema.Sixth

// since reports whether the rules of a schema apply to the current command.
func (d *draft) since(n uint32) bool { return d.env.GetSchema() >= n }

// rules returns the schema of the current command, for the packages that Apply calls.
func (d *draft) rules() schema.Number { return schema.Number(d.env.GetSchema()) }

// SchemaOf returns the lowest schema that a member must read to apply a command.
// A leader never writes a command with a newer schema than the cluster's,
// because a member that cannot read it would have to stop.
func SchemaOf(c *storev1.Command) uint32 { return needOf(c).schema }

// RefuseNewerSchema returns the refusal of a command that needs newer members or agents
// than the cluster has, or nil. The refusal names them. A member calls it before it forwards
// a command, because an older leader would drop the fields that it does not know. The
// leader calls it before it writes the command.
func (s *State) RefuseNewerSchema(c *storev1.Command) *storev1.Result {
	switch c.GetCommand().(type) {
	case *storev1.Command_ReportNode, *storev1.Command_RegisterNode, *storev1.Command_MoveAssignments, *storev1.Command_UpdateNode:
		// These are many or large, and no field of them needs newer agents.
		if s.cluster.GetSchema() == Schema {
			return nil
		}
	}
	needs := needOf(c)
	if needs.schema > max(schema.First, s.cluster.GetSchema()) {
		return s.complete(schemaRefusal(needs.schema, s.MembersBelow(needs.schema), keysAfter(s.cluster.GetSchema(), c.GetApplyTopology().GetTopology())...))
	}
	if old := s.agentsBelow(needs.agents, c); len(old) > 0 {
		return s.complete(refused(codeFailedPrecondition, reasons.AgentsTooOld, "nodes", reasons.List(old), "capability", reasons.Number(needs.agents)))
	}
	return nil
}

// MembersBelow returns the names of the members that keep the cluster below a schema.
func (s *State) MembersBelow(n uint32) (names []string) {
	names = slice.Map(slice.Filter(s.Members(), func(m *v1.Member) bool { return m.GetMaxSchema() < n }), (*v1.Member).GetName)
	slices.Sort(names)
	return names
}

// agentsBelow returns the nodes that a command concerns and whose agents lack a capability.
func (s *State) agentsBelow(capability uint32, c *storev1.Command) (ids []string) {
	if capability == 0 {
		return nil
	}
	for _, n := range s.Nodes() {
		if n.GetAgentCapability() < capability && n.GetRenamedTo() == "" && concerns(c, n.GetId()) {
			ids = append(ids, n.GetId())
		}
	}
	return ids
}

// concerns reports whether a command is about a node. One that names no node concerns all of them.
func concerns(c *storev1.Command, node string) bool {
	if move := c.GetMoveQueue(); move != nil {
		return node == move.GetId() || node == move.GetTo()
	}
	m := c.ProtoReflect()
	one, named := m.Get(m.WhichOneof(m.Descriptor().Oneofs().ByName("command"))).Message().Interface().(nodeCommand)
	return !named || one.GetId() == node
}

func schemaRefusal(needs uint32, behind []string, keys ...string) *storev1.Result {
	return refused(codeFailedPrecondition, reasons.SchemaNotRead, "members", reasons.List(behind), "schema", reasons.Number(needs), "keys", reasons.List(keys))
}

// raiseSchema raises the cluster's schema to the newest one that every member
// can read. The schema never decreases.
func (d *draft) raiseSchema() {
	reads := d.limits.schema
	for _, m := range d.members.list() {
		reads = min(reads, m.GetMaxSchema())
	}
	if reads <= d.cluster.GetSchema() {
		return
	}
	if d.cluster.GetSchema() < schema.Sixth && reads >= schema.Sixth {
		d.keepServices()
	}
	d.cluster = proto.CloneOf(d.cluster)
	d.cluster.Schema = reads
	d.emit(&v1.Event{Kind: EventClusterSchema, Message: reasons.OfEvent(EventClusterSchema, "schema", reasons.Number(reads))})
}
