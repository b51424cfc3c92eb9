package fakestalwart

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"roster/integration/rig/require"
)

func TestUnknownCommandsBanAnAddressOnAllNodes(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		second := s.start(2)
		for range 31 {
			if !s.greets(clientAddress, 1) {
				t.Fatal("banned too early")
			}
			_, _ = s.node(1).Talk(t, 143, "< * OK …\n> a FOO").In.ReadString('\n')
		}
		synctest.Wait()
		second.Stop()
		s.start(2)
		for node := 1; node <= 2; node++ {
			if s.greets(clientAddress, node) {
				t.Errorf("node %d still talks to a banned address", node)
			}
			if !s.greets("192.0.2.2", node) {
				t.Errorf("node %d bans everybody", node)
			}
		}
		s.calls(1, `["x:BlockedIp/set",{"destroy":["1"]},"0"]`, `["x:Action/set",{"create":{"r":{"@type":"ReloadSettings"}}},"1"]`)
		synctest.Wait()
		if !s.greets(clientAddress, 2) {
			t.Error("the ban was lifted, and node 2 does not talk")
		}
	})
}

func TestRefusedLoginsCountByNameOverAllAddresses(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		refused := 0
		for ; refused < 200; refused++ {
			client := fmt.Sprintf("192.0.2.%d", refused%10+10)
			conn := s.from(client, 1).Talk(t, 993, "TLS\n< * OK …\n> a LOGIN ann wrong")
			if _, err := conn.In.ReadString('\n'); err != nil {
				break
			}
		}
		if refused != 100 {
			t.Errorf("a ban after %d refused logins with one name, not 100", refused)
		}
	})
}

func TestExemptAddressesAreNeverBanned(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.create("x:AllowedIp", object{"address": clientAddress})
		s.start(1)
		for range 40 {
			s.node(1).Talk(t, 143, "< * OK …\n> a FOO\n< a BAD …")
		}
	})
}

func TestADayOfPoliteProbesBansNobody(t *testing.T) {
	require.Slow(t)
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		for range 24 * 60 * 6 {
			s.node(1).Talk(t, 143, "< * OK …\n> a LOGOUT\n< * BYE …\n< a OK …").Conn.Close()
			s.node(1).Talk(t, 25, "< 220 …\n> QUIT\n< 221 …").Conn.Close()
			time.Sleep(10 * time.Second)
		}
	})
}
