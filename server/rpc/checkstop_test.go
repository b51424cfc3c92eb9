package rpc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
)

const twoFloor = `name: two
pools:
  - {name: imap, services: [imap], count: 3}
services:
  - {name: imap, floor: 2}
`

// threeByThree returns a cluster of three nodes that serve imap, at hosts 10.0.0.1 to
// 10.0.0.3. One member runs on the host of n-1, one on the host of n-2, and the third
// one on another host.
func threeByThree(t *testing.T) *testAPI {
	t.Helper()
	l := serve(t)
	for i, id := range []string{"n-1", "n-2", "n-3"} {
		claims := fixture.Claims("imap")
		claims.Services[0].Endpoints[0].Host = fmt.Sprintf("10.0.0.%d", i+1)
		l.log.RegisterAs(id, fixture.Instance(id), claims)
	}
	l.log.Apply(twoFloor)
	l.serves("imap", "imap", "n-1", "n-2", "n-3")
	l.put(
		&v1.Member{Id: "id-1", Name: "m1", Address: "10.0.0.1:7401", RaftAddress: "10.1.0.1:7400"},
		&v1.Member{Id: "id-2", Name: "m2", Address: "m2.example.org:7401", RaftAddress: "10.0.0.2:7400"},
		&v1.Member{Id: "id-3", Name: "m3", Address: "10.0.0.9:7401", RaftAddress: "10.0.0.9:7400"},
	)
	for node, member := range map[string]string{"n-1": "id-1", "n-2": "id-2"} {
		n := l.log.Machine.State().Node(node)
		l.log.Must(fsm.Command(&storev1.ReportNode{
			Id: node, Instance: n.GetInstance(), ReportedGeneration: n.GetReportedGeneration(), Reports: n.GetReports(), HostMembers: []string{member},
		}))
	}
	l.members.voting = []string{"id-1", "id-2", "id-3"}
	return l
}

func TestNodesMayStopWhileFloorsAndTheMembersQuorumHold(t *testing.T) {
	for _, c := range []struct {
		name           string
		nodes, members []string
		mute           []string // silent already
		voting         []string // empty: all three
		ok             bool
		stop           string // members that stop
		says, not      string
	}{
		{"one node and its member", []string{"n-1"}, nil, nil, nil, true, "m1", "STOP_KEEPS_QUORUM answering=2 members=m1 needed=2 voters=3", ""},
		{"one node without a member", []string{"n-3"}, nil, nil, nil, true, "", "STOP_KEEPS_FLOOR floor=2 ready=2", "QUORUM"},
		{"another node and its member", []string{"n-2"}, nil, nil, nil, true, "m2", "", ""},
		{"a floor breaks", []string{"n-2", "n-3"}, nil, nil, nil, false, "m2", "STOP_BREAKS_FLOOR floor=2 ready=1", "QUORUM"},
		{"the quorum breaks", []string{"n-1"}, nil, []string{"id-3"}, nil, false, "m1", "STOP_BREAKS_QUORUM answering=1 members=m1 missing=m3 needed=2", "FLOOR"},
		{"the silent one stops", []string{"n-1"}, nil, []string{"id-1"}, nil, true, "m1", "answering=2", ""},
		{"a member that has no vote", []string{"n-1"}, nil, []string{"id-3"}, []string{"id-2", "id-3"}, true, "m1", "STOP_KEEPS_FLOOR floor=2 ready=2", "QUORUM"},
		{"members by name and by id", nil, []string{"m1", "id-2"}, nil, nil, false, "m1 m2", "STOP_BREAKS_QUORUM answering=1 members=m1,m2", "FLOOR"},
		{"one that is named twice", []string{"n-1"}, []string{"m1", "id-1"}, nil, nil, true, "m1", "answering=2", ""},
		{"all at once", []string{"n-1", "n-2"}, nil, nil, nil, false, "m1 m2", "STOP_BREAKS_FLOOR floor=2 ready=1", ""},
		{"all at once, for the votes as well", []string{"n-1", "n-2"}, nil, nil, nil, false, "m1 m2", "STOP_BREAKS_QUORUM answering=1", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := threeByThree(t)
			l.members.silent = c.mute
			if len(c.voting) > 0 {
				l.members.voting = c.voting
			}
			answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: c.nodes, Members: c.members})
			l.must(err)
			keys := strings.Join(reasons.Keys(answer.GetReasons()), "\n")
			if answer.GetOk() != c.ok || strings.Join(answer.GetMembers(), " ") != c.stop {
				t.Errorf("ok %v, members %v\n%s", answer.GetOk(), answer.GetMembers(), keys)
			}
			if !strings.Contains(keys, c.says) || c.not != "" && strings.Contains(keys, c.not) || keys == "" {
				t.Errorf("got\n%s\nwith %q, without %q", keys, c.says, c.not)
			}
			if got, want := answer.GetReady()["imap"], uint32(3-len(c.nodes)); got != want {
				t.Errorf("%d would be ready, not %d", got, want)
			}
		})
	}
}

func TestAStopNamesSessionsMessagesAndMailboxesThatExistThereOnly(t *testing.T) {
	const cut, left, disk = "LEFT_ON_NODE node=n-3 open=imap=2", "LEFT_ON_NODE messages=12 node=n-3 open=imap=2", "DATA_ON_NODES nodes=n-3 services=imap"
	for _, c := range []struct {
		name             string
		storage          string
		messages         uint32
		drains, allowed  bool
		ok               bool
		says             string
		whatIsLeftIsFine bool // the answer also has the floors that are kept
	}{
		{name: "sessions end with a stop", ok: true, says: cut, whatIsLeftIsFine: true},
		{name: "sessions that drain are waited for", drains: true, says: cut},
		{name: "messages are waited for", messages: 12, says: left},
		{name: "messages are waited for, whatever is allowed", messages: 12, allowed: true, says: left},
		{name: "mailboxes are on this disk alone", storage: node.Local, says: disk},
		{name: "the operator allows it", storage: node.Local, allowed: true, ok: true, says: disk + "\n" + cut, whatIsLeftIsFine: true},
		{name: "mailboxes and messages", storage: node.Local, messages: 12, says: disk + "\n" + left},
		{name: "other nodes have the same store", storage: "files", ok: true, says: cut, whatIsLeftIsFine: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := threeByThree(t)
			for _, id := range []string{"n-1", "n-2", "n-3"} {
				claims := fixture.Claims("imap")
				claims.Services[0].Storage = c.storage
				l.log.RegisterAs(id, fixture.Instance(id), claims)
			}
			report := &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, Sessions: new(uint32(2)), QueuedMessages: &c.messages}
			if c.drains {
				l.log.Move("n-3", v1.Action_ACTION_DRAIN, "imap", "test", "imap")
				report.State = v1.ServiceState_SERVICE_STATE_DRAINING
			}
			l.log.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
				Id: "n-3", Instance: fixture.Instance("n-3"), ReportedGeneration: l.node("n-3").GetGeneration(), Reports: []*v1.ServiceReport{report},
			}}})
			answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n-3"}, AllowStop: c.allowed})
			l.must(err)
			keys := slices.DeleteFunc(reasons.Keys(answer.GetReasons()), func(key string) bool {
				return c.whatIsLeftIsFine && strings.HasPrefix(key, reasons.StopKeepsFloor)
			})
			if got := strings.Join(keys, "\n"); answer.GetOk() != c.ok || got != c.says {
				t.Errorf("ok %v, want %v:\n%s\nwant\n%s", answer.GetOk(), c.ok, got, c.says)
			}
		})
	}
}

// n-1 has a valid certificate, and the spare takes its place. n-2 serves beside it.
func TestAStopAfterADrainCountsTheCertificateOfTheSpare(t *testing.T) {
	const valid, expired = v1.Validity_VALIDITY_VALID, v1.Validity_VALIDITY_EXPIRED
	for _, c := range []struct {
		name         string
		other, spare v1.Validity
		against      string
	}{
		{"the spare brings an expired certificate", v1.Validity_VALIDITY_UNSPECIFIED, expired, reasons.LastValidCertificate},
		{"the spare brings a valid certificate", expired, valid, ""},
		{"no other certificate is valid", expired, expired, reasons.LastValidCertificate},
		{"one valid certificate stays, for a floor of two", valid, expired, reasons.OthersUnproven},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := serve(t)
			certificates := map[string]v1.Validity{"n-1": valid, "n-2": c.other, "spare": c.spare}
			for id := range certificates {
				l.log.RegisterAs(id, fixture.Instance(id), fixture.Claims("imap"))
			}
			l.log.Apply("{name: t, pools: [{name: imap, services: [imap], count: 2}], services: [{name: imap, floor: 2}]}")
			l.serves("imap", "imap", "n-1", "n-2")
			l.settle()
			for id, certificate := range certificates {
				reports := fixture.Reports(l.node(id))
				if id == "spare" {
					reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED}}
				}
				reports[0].Certificate = certificate
				l.log.Must(fsm.Command(&storev1.ReportNode{Id: id, Instance: fixture.Instance(id), ReportedGeneration: l.node(id).GetGeneration(), Reports: reports}))
			}
			answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n-1"}, Drain: true})
			l.must(err)
			if against := cmp.Or(stop.Outages(answer.GetReasons())...).GetCode(); answer.GetOk() != (c.against == "") || against != c.against {
				t.Errorf("ok %v, want %q: %v", answer.GetOk(), c.against, reasons.Keys(answer.GetReasons()))
			}
			for _, why := range stop.Only(answer.GetReasons(), reasons.OthersUnproven) {
				if why.GetArgs()["grade"] != "impaired" {
					t.Errorf("the spare is not named as one: %v", why)
				}
			}
		})
	}
}

func TestAStopOfWhatIsUnknownOrOfNothingIsRefused(t *testing.T) {
	l := threeByThree(t)
	check := func(r *v1.CheckStopRequest) error {
		_, err := l.nodes().CheckStop(t.Context(), r)
		return err
	}
	l.refuse(check(&v1.CheckStopRequest{}), want{codes.InvalidArgument, "INVALID", "name nodes"})
	l.refuse(check(&v1.CheckStopRequest{Nodes: []string{"n-1", "n-9"}}), want{codes.NotFound, "NOT_FOUND", "roster node list"})
	l.refuse(check(&v1.CheckStopRequest{Members: []string{"m9"}}), want{codes.NotFound, "NOT_FOUND", "roster member list"})
}

func TestWithoutALeaderNothingMayStop(t *testing.T) {
	l := threeByThree(t)
	l.group.lost = true
	answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n-3"}, Stale: true})
	l.must(err)
	if answer.GetOk() || !slices.Contains(reasons.Keys(answer.GetReasons()), reasons.StopWithoutLeader) {
		t.Errorf("%v", answer)
	}
}

func TestADrainAndAStopCountTheMemberThatTheAgentReports(t *testing.T) {
	l := threeByThree(t)
	claims := fixture.Claims("imap")
	claims.Services[0].Endpoints[0].Host = "10.0.0.1" // the address of m1, which the report overrules
	l.log.Must(&storev1.Command{Command: &storev1.Command_RegisterNode{RegisterNode: &storev1.RegisterNode{
		Id: "n-4", Instance: fixture.Instance("n-4"), Claims: claims,
	}}})
	l.log.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
		Id: "n-4", Instance: fixture.Instance("n-4"), HostMembers: []string{"id-3", "unknown", "id-3"},
	}}})
	l.members.silent = []string{"id-2"}
	answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n-4"}})
	l.must(err)
	if answer.GetOk() || !slices.Equal(answer.GetMembers(), []string{"m3"}) {
		t.Errorf("%v", answer)
	}
	_, err = l.nodes().DrainNode(t.Context(), &v1.DrainNodeRequest{RequestId: l.RequestID(), Id: "n-4"})
	l.refuse(err, want{codes.FailedPrecondition, "NEEDS_ALLOW_STOP", "m3"})

	l.members.silent = nil
	for _, c := range [][2]string{{"n-4", reasons.StopKeepsQuorum}, {"n-1", reasons.MembersOnDrained}} {
		drain, err := l.nodes().DrainNode(t.Context(), &v1.DrainNodeRequest{RequestId: l.RequestID(), Id: c[0]})
		l.must(err)
		if notices := drain.GetNotices(); len(notices) < 2 || notices[0].GetCode() != reasons.MemberOnHost || notices[1].GetCode() != c[1] {
			t.Errorf("%s: %v", c[0], notices)
		}
	}
}
