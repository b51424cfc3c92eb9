package status

import (
	"slices"
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/health"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestStatusShowsHowFarAnUpgradeIs(t *testing.T) {
	log := fixture.NewWithSchema(t, 1)
	agent := func(id, version string) {
		log.Must(fsm.Command(&storev1.RegisterNode{Id: id, Instance: id, Claims: fixture.Claims("imap"), Version: version}))
	}
	expect := func(want ...string) {
		t.Helper()
		var got []string
		s := of(log.Machine.State())
		for _, r := range s.GetSentences() {
			if r.GetCode() == reasons.SchemaHeld {
				got = append(got, r.GetCode()+" "+r.GetArgs()["members"])
			}
			for _, d := range r.GetDetails() {
				got = append(got, r.GetCode()+" "+d.GetArgs()["version"]+" "+d.GetArgs()["names"])
			}
		}
		if !slices.Equal(got, want) || s.GetState() != ok {
			t.Errorf("status is %v with %q, want OK with %q", s.GetState(), got, want)
		}
	}
	log.PutMember("m1", "0.1.0", 1)
	log.PutMember("m2", "0.2.0", fsm.Schema)
	agent("n-1", "0.1.0")
	agent("n-2", "0.1.0")
	expect("MEMBER_VERSIONS 0.1.0 m1", "MEMBER_VERSIONS 0.2.0 m2", "SCHEMA_HELD m1")
	log.PutMember("m1", "0.2.0", 1)
	expect("AGENT_VERSIONS 0.1.0 n-1,n-2", "SCHEMA_HELD m1")
	log.PutMember("m1", "0.2.0", fsm.Schema)
	agent("n-1", "0.2.0")
	expect("AGENT_VERSIONS 0.1.0 n-2")
	agent("n-2", "0.2.0")
	expect()
}

func TestStatusAdvisesNoRestartThatWouldFail(t *testing.T) {
	for failing, want := range map[string]int{"imap": 0, "smtp-inbound": 1} {
		d := &v1.DaemonReport{Name: "mail", Running: true, Version: "1.4.0", ProgramChanged: true}
		n := &v1.Node{
			Id:      "a",
			Claims:  &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Daemon: "mail"}, {Name: "smtp-inbound", Daemon: "other"}}},
			Reports: []*v1.ServiceReport{{Service: failing, Notices: []*v1.Notice{{Code: health.WarnCannotStart}}}},
		}
		s := &softwareState{versions: map[string][]string{}, restarts: map[string][]string{}}
		if s.add(n, d); len(s.restarts) != want {
			t.Errorf("if %s cannot start, the restarts are %v, want %d", failing, s.restarts, want)
		}
	}
}
