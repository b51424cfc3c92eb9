package rpc

import (
	"net/netip"
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestOnlyAHostWithoutAMemberCanHaveTheBackup(t *testing.T) {
	log := fixture.New(t)
	member := &v1.Member{Id: "m1", Name: "m1", Address: "192.0.2.1:7401", RaftAddress: "[2001:db8::1]:7400", MaxSchema: fsm.Schema}
	log.Must(fsm.Command(&storev1.PutMember{Member: member}))
	for caller, want := range map[string]bool{"192.0.2.1": true, "2001:db8::1": true, "127.0.0.1": true, "unknown": true, "192.0.2.9": false, "2001:db8::9": false} {
		address, _ := netip.ParseAddr(caller)
		if got := mayHaveMember(t.Context(), log.Machine.State(), address); got != want {
			t.Errorf("%s may have a member: %t", caller, got)
		}
	}
}
