package session

import (
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/users/usergroup"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestTheTicketOfAnotherNodeGetsNoTableAndNoGroups(t *testing.T) {
	for schema, counted := range map[uint32]uint32{3: usergroup.Count, 4: 0} {
		log := fixture.NewWithSchema(t, schema)
		for _, id := range []string{"n-1", "n-2"} {
			log.Register(id, "imap")
			daemons := []*v1.DaemonReport{{Name: "dovecot", Users: &v1.UserReport{Store: "nfs", Ticket: "first"}}}
			log.Must(fsm.Command(&storev1.ReportNode{Id: id, Instance: fixture.Instance(id), Daemons: daemons}))
		}
		log.Must(fsm.Command(&storev1.PutUserTable{Table: &v1.UserTable{
			Store: "nfs", Epoch: 1, Version: 1, Grouping: v1.Grouping_GROUPING_BY_NAME,
			Hosts: []*v1.UserHost{{Node: "n-1", Ticket: "first", Routed: usergroup.All().Bytes()}, {Node: "n-2", Ticket: "second"}},
		}}))
		state := log.Machine.State()
		for id, want := range map[string]bool{"n-1": true, "n-2": false} {
			if got := userTable(state, state.Node(id)) != nil; got != want {
				t.Errorf("schema %d: %s gets the table: %v, want %v", schema, id, got, want)
			}
		}
		if got := state.Node("n-2").GetUserGroups(); got != counted {
			t.Errorf("schema %d: the record of n-2 counts %d groups, want %d", schema, got, counted)
		}
	}
}
