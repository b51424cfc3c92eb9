package status

import (
	"slices"
	"testing"

	"roster/integration/rig/fixture"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestANameThatLosesItsAddressesDegrades(t *testing.T) {
	log := fixture.NewWithSchema(t, 2)
	log.PutMember("m1", "1", 2)
	log.Apply("name: t\npools: [{name: all, services: [imap], all: true}]\ndns: {zone: z.test}\n")
	log.Register("n-1", "imap")
	log.Move("n-1", v1.Action_ACTION_START, "all", "test", "imap")
	for _, header := range []v1.ProxyProtocol{v1.ProxyProtocol_PROXY_PROTOCOL_UNSPECIFIED, v1.ProxyProtocol_PROXY_PROTOCOL_V2} {
		claims := fixture.Claims("imap")
		claims.Services[0].Endpoints[0].ProxyProtocol = header
		log.RegisterAs("n-1", fixture.Instance("n-1"), claims)
		log.Obey("n-1")
		s, want := of(log.Machine.State()), header == v1.ProxyProtocol_PROXY_PROTOCOL_V2
		shown := slices.ContainsFunc(s.GetSentences(), func(r *v1.Reason) bool { return r.GetCode() == reasons.DNSNoAddress })
		if shown != want || (s.GetState() == v1.StatusState_STATUS_STATE_DEGRADED) != want || s.GetDnsSerial() != uint32(log.Machine.State().ZoneVersion()) {
			t.Errorf("%v: %v, serial %d, %v", header, s.GetState(), s.GetDnsSerial(), reasons.Texts(s.GetSentences()))
		}
	}
}
