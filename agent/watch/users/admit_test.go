package users

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestOpenPeerPortsKeepUsersOffAndStopNoServer(t *testing.T) {
	for by, refuses := range map[v1.Grouping]bool{v1.Grouping_GROUPING_OFF: true, v1.Grouping_GROUPING_BY_NAME: false} {
		synctest.Test(t, func(t *testing.T) {
			h := start(t, t.TempDir(), "first")
			h.with(func() { h.review.HasPeerPorts, h.noFirewall = true, errors.New("nft is not installed") })
			table := h.table(1, 128)
			table.Grouping = by
			h.after(table, func() {
				if (h.last.GetGuard().GetFault() != "") != refuses || h.closed != nil {
					t.Errorf("%v: the guard is %v, and the server is closed for %v", by, h.last.GetGuard(), h.closed)
				}
			})
			if notices := h.Notices(); len(notices) != 1 || notices[0].GetCode() != usergroup.WarnPortsOpen {
				t.Errorf("%v: the notices are %v", by, notices)
			}
		})
	}
}

func TestTheFirstRulesWaitForTheAddressesOfAllPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "first")
		h.after(h.table(1, 128), func() {
			refusal := admitPeers(Config{}, OpenPeerPorts(t.TempDir()))(t.Context(), Peers{Unknown: h.unknown}, true)
			if h.unknown == nil || !errors.Is(refusal, h.unknown) {
				t.Errorf("host b has not named its addresses, and the first rules give %v", refusal)
			}
		})
		table := h.table(2, 128)
		table.Hosts[1].Sources = []string{"192.0.2.2"}
		h.after(table, func() {
			if h.unknown != nil || !slices.Contains(h.admitted, "192.0.2.2") {
				t.Errorf("it admits %v, and waits for %v", h.admitted, h.unknown)
			}
		})
	})
}

func TestAHostWithASecondaryAddressNamesItsPrimaryOneToo(t *testing.T) {
	got := sourcesFor("127.0.0.3:7430", []string{"127.0.0.1:7440", "127.0.0.9", "no address"})
	if !slices.Equal(got, []string{"127.0.0.1", "127.0.0.3"}) {
		t.Errorf("got %v", got)
	}
}
