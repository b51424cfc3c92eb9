package fsm

import (
	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// The schemas. docs/state.md says when a change needs one.
const (
	schema1 = 1
	schema2 = 2

	// Schema is the newest schema of commands and snapshots that this build reads.
	// It reads all schemas from 1.
	Schema = schema2
)

// since reports whether the rules of a schema apply to the current command.
func (d *draft) since(schema uint32) bool { return d.env.GetSchema() >= schema }

// SchemaOf returns the lowest schema that a member must read to apply a command.
// A leader never writes a command with a newer schema than the cluster's,
// because a member that cannot read it would have to stop.
func SchemaOf(c *storev1.Command) uint32 { return needOf(c).schema }

// RefuseNewerSchema returns the refusal of a command that some member cannot read yet, or
// nil. The leader calls it before it writes the command. Apply raises the
// cluster's schema as soon as the records of all members say that they can read
// a newer one. The schema never decreases.
func (s *State) RefuseNewerSchema(c *storev1.Command) *storev1.Result {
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
	return s.complete(schemaRefusal(needs, behind))
}

func schemaRefusal(needs uint32, behind []string) *storev1.Result {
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
