package dns

import (
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"roster/fsm"
	"roster/integration/rig/await"
	"roster/integration/rig/fixture"
	"roster/internal/slice"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func twoMembers(t *testing.T) *fixture.Log {
	l := newCluster(t, "10.0.0.1")
	l.PutMember("m1", "1", fsm.Schema)
	l.PutMember("m2", "1", fsm.Schema)
	return l
}

func TestWhatTheReportsOfSecondariesMean(t *testing.T) {
	state := twoMembers(t).Machine.State()
	version := state.ZoneVersion()
	type report = []*peerv1.Secondary
	at := func(address string, lead int64, failure string) report {
		return report{{Address: address, Serial: new(uint32(int64(version) + lead)), Failure: failure}}
	}
	for name, test := range map[string]struct {
		m1, m2  report
		seconds int
		codes   []string
		lag     uint64
	}{
		"current":                     {nil, at("a", 0, ""), 60, nil, 0},
		"just behind":                 {nil, at("a", -5, ""), 3, nil, 5},
		"behind":                      {at("a", -5, ""), at("a", -5, ""), 60, []string{reasons.DNSSecondaryBehind}, 5},
		"the slowest counts":          {at("a", -5, ""), at("b", 0, ""), 3, nil, 5},
		"ahead":                       {at("a", 1<<31-1, ""), nil, 60, []string{reasons.DNSSecondaryAhead}, 0},
		"not asked yet":               {report{{Address: "a"}}, nil, 1, nil, version},
		"silent":                      {at("a", -5, "timeout"), nil, 20, []string{reasons.DNSSecondaryUnknown}, 5},
		"dead":                        {at("a", -5, "timeout"), nil, 60, []string{reasons.DNSSecondaryUnknown}, 0},
		"another member hears it":     {at("a", -5, "timeout"), at("a", 0, ""), 20, nil, 0},
		"it takes NOTIFY and no more": {report{{Address: "a", NotifyOnly: true}}, nil, 20, []string{reasons.DNSSecondaryNotifyOnly}, 0},
	} {
		var table Secondaries
		now := time.Now()
		for range test.seconds {
			now = now.Add(time.Second)
			table.Note(state.Members()[0].GetId(), test.m1, state, now)
			table.Note(state.Members()[1].GetId(), test.m2, state, now)
			table.Note("removed", at("z", -99, ""), state, now)
		}
		faults, warnings := table.Problems(state, false, now)
		codes, c := slice.Map(slices.Concat(faults, warnings), (*v1.Reason).GetCode), table.Confirmation(state, now)
		if !slices.Equal(codes, test.codes) || version-c.GetVersion() != test.lag || !c.GetHasSecondaries() {
			t.Errorf("%s: %v, and %v at version %d", name, codes, c, version)
		}
	}
}

func TestANewLeaderConfirmsNothingBeforeItHasReports(t *testing.T) {
	state, now := twoMembers(t).Machine.State(), time.Now()
	var table Secondaries
	for _, m := range state.Members() {
		if c := table.Confirmation(state, now); c != nil {
			t.Errorf("before the report of %s: %v", m.GetName(), c)
		}
		table.Note(m.GetId(), nil, state, now)
	}
	if c := table.Confirmation(state, now); c.GetHasSecondaries() || c.GetVersion() != state.ZoneVersion() {
		t.Errorf("without secondaries: %v", c)
	}
}

func TestAMemberThatHasJustStartedKeepsTheStoredSecondaries(t *testing.T) {
	l, now := twoMembers(t), time.Now()
	l.Must(fsm.Command(&storev1.ConfirmZone{HasSecondaries: true}))
	state := l.Machine.State()
	var table Secondaries
	for _, m := range state.Members() {
		table.Note(m.GetId(), nil, state, now)
	}
	if c := table.Confirmation(state, now.Add(time.Second)); c != nil {
		t.Errorf("after a second, it confirms {%v}", c)
	}
	if c := table.Confirmation(state, now.Add(time.Minute)); c == nil || c.GetHasSecondaries() {
		t.Errorf("after a minute, it confirms {%v}", c)
	}
}

func TestSecondariesAreUnknownWhileTheirMembersWereNeverHeard(t *testing.T) {
	l, now := twoMembers(t), time.Now()
	var table Secondaries
	faultsAfter := func(d time.Duration) []string {
		faults, _ := table.Problems(l.Machine.State(), false, now.Add(d))
		return reasons.Keys(faults)
	}
	table.Note(l.Machine.State().Members()[0].GetId(), nil, l.Machine.State(), now)
	if faults := faultsAfter(time.Minute); len(faults) > 0 {
		t.Errorf("without secondaries: %v", faults)
	}
	l.Must(fsm.Command(&storev1.ConfirmZone{HasSecondaries: true}))
	if early, late := faultsAfter(time.Second), faultsAfter(time.Minute); len(early) > 0 || !slices.Equal(late, []string{reasons.DNSSecondaryUnknown}) {
		t.Errorf("after a second: %v, after a minute: %v", early, late)
	}
}

func TestASecondaryThatFollowsABusyClusterIsNotBehind(t *testing.T) {
	l, now := twoMembers(t), time.Now()
	var table Secondaries
	for i := range 30 {
		before := uint32(l.Machine.State().ZoneVersion())
		addNode(l, "10.0.1."+reasons.Number(i+1), "eu")
		now = now.Add(time.Second)
		table.Note(l.Machine.State().Members()[0].GetId(), []*peerv1.Secondary{{Address: "a", Serial: &before}}, l.Machine.State(), now)
	}
	if faults, _ := table.Problems(l.Machine.State(), false, now); len(faults) > 0 {
		t.Error(faults)
	}
}

func TestAMemberAsksItsSecondary(t *testing.T) {
	port, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	var code atomic.Int32
	code.Store(miekg.RcodeRefused)
	go func() {
		_ = miekg.ActivateAndServe(nil, port, miekg.HandlerFunc(func(w miekg.ResponseWriter, query *miekg.Msg) {
			reply := new(miekg.Msg).SetReply(query)
			if soa, _ := miekg.NewRR(origin + " SOA . . 7 1 1 1 1"); query.Opcode == miekg.OpcodeQuery {
				reply.Rcode, reply.Authoritative, reply.Answer = int(code.Load()), true, []miekg.RR{soa}
			}
			_ = w.WriteMsg(reply)
		}))
	}()
	s := start(t, Config{AllowTransfer: []string{"127.0.0.1"}, Notify: []string{port.LocalAddr().String()}}, newCluster(t, "10.0.0.1").Machine, t.TempDir())
	for _, want := range []struct {
		code       int32
		serial     uint32
		notifyOnly bool
	}{{miekg.RcodeRefused, 0, true}, {miekg.RcodeServerFailure, 0, false}, {miekg.RcodeSuccess, 7, false}, {miekg.RcodeRefused, 7, false}} {
		code.Store(want.code)
		await.Within(t, patience, 50*time.Millisecond, fmt.Sprint(want), func() error {
			if r := s.Report()[0]; r.GetSerial() != want.serial || r.GetNotifyOnly() != want.notifyOnly || (r.GetFailure() == "") != (want.code == 0) {
				return fmt.Errorf("the report is %v", r)
			}
			return nil
		})
	}
}
