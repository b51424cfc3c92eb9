package users

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAStoredTicketOfAnotherHostIsDropped(t *testing.T) {
	for node, keeps := range map[string]bool{"a": true, "renamed": true, "b": false} {
		cfg := Config{Node: node, RunDir: t.TempDir(), DataDir: t.TempDir()}
		stored := load(cfg)
		stored.Table = &v1.UserTable{Hosts: []*v1.UserHost{{Node: "a", Ticket: stored.Ticket}, {Node: "b", Ticket: "b"}}}
		if err := stored.save(cfg); err != nil {
			t.Fatal(err)
		}
		if got := load(cfg).Ticket == stored.Ticket; got != keeps {
			t.Errorf("node %s keeps the ticket of a: %v, want %v", node, got, keeps)
		}
	}
}
