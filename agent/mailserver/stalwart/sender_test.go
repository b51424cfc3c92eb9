package stalwart_test

import (
	"fmt"
	"strings"
	"testing"

	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

func TestContractHowStalwartWouldSend(t *testing.T) {
	require.Real(t)
	inEachSeries(t, func(t *testing.T) {
		type object = program.Object
		n, _ := imapNode(t, func(s settings) { s.users() })
		d := n.driver()
		if s, err := d.Sender(t.Context()); s != nil || err == nil {
			t.Fatal("before its start:", s, err)
		}
		n.set(d, imapOpen)
		n.works(d)
		is := func(want string, unknown bool) {
			t.Helper()
			s, err := d.Sender(t.Context())
			if got := strings.TrimSpace(fmt.Sprintln(s.GetAddresses(), s.GetHelo(), s.GetRelayHost())); got != want || (err != nil) != unknown {
				t.Errorf("%s, %v; want %s", got, err, want)
			}
		}
		is("[0.0.0.0 ::] mail.example.test", false)

		s := n.manage()
		choose := func(key, then, otherwise string) {
			s.update("x:MtaOutboundStrategy", object{key: object{"match": object{"0": object{"if": "sender_domain == 'a.test'", "then": then}}, "else": otherwise}})
		}
		s.create("x:MtaConnectionStrategy", object{"name": "out", "ehloHostname": "out.example.test",
			n.server.Name("MtaConnectionStrategy.localIps"): object{"0": object{n.server.Name("MtaConnectionStrategy.localIp"): "192.0.2.7"}}})
		s.update("x:MtaOutboundStrategy", object{"connection": object{"else": "'out'"}})
		is("[192.0.2.7 ::] out.example.test", false)

		s.create("x:MtaRoute", object{"@type": "Relay", "name": "relay", n.server.Name("MtaRoute.host"): "relay.example.test", "port": 25, "protocol": "smtp"})
		s.create("x:MtaRoute", object{"@type": "Mx", "name": "four", "ipLookupStrategy": "v4Only"})
		choose("route", "'local'", "'relay'")
		is("[] mail.example.test relay.example.test", false)
		choose("route", "'four'", "'relay'") // some mail leaves directly, as with the manual's route
		is("[192.0.2.7] out.example.test", false)
		choose("connection", "'default'", "'out'")
		is("[192.0.2.7] out.example.test", true)
	})
}
