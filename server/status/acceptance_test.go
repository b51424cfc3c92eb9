package status

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestStatusSaysOnceWhatClientsAndReceiversWouldRefuse(t *testing.T) {
	certificate := func(is v1.Validity, name string) *v1.DaemonReport {
		at := &timestamppb.Timestamp{Seconds: 1}
		return &v1.DaemonReport{Certificates: []*v1.MailCertificate{{Ports: []uint32{1143}, Names: []string{name}, Validity: is, BeginTime: at, EndTime: at}}}
	}
	fails := func(check v1.SenderCheck) *v1.DaemonReport {
		return &v1.DaemonReport{Sender: &v1.Sender{Faults: []*v1.SenderFault{{Check: check}}}}
	}
	for name, c := range map[string]struct {
		daemon          *v1.DaemonReport
		code            string
		count           int
		proxy, degrades bool
	}{
		"wildcard":     {daemon: certificate(v1.Validity_VALIDITY_VALID, "*.c.test"), code: reasons.MailCertificateName},
		"other name":   {daemon: certificate(v1.Validity_VALIDITY_VALID, "c.test"), code: reasons.MailCertificateName, count: 1},
		"ends soon":    {daemon: certificate(v1.Validity_VALIDITY_ENDS_SOON, "*.c.test"), code: reasons.MailCertificate, count: 1},
		"no PTR":       {daemon: fails(v1.SenderCheck_SENDER_CHECK_PTR), code: reasons.SenderFault, count: 2, degrades: true},
		"HELO":         {daemon: fails(v1.SenderCheck_SENDER_CHECK_HELO), code: reasons.SenderFault, count: 2},
		"older agents": {daemon: &v1.DaemonReport{}, code: reasons.SenderUnknown, count: 1},
		"queue":        {daemon: &v1.DaemonReport{Queue: &v1.QueueSummary{Grows: true, Deferred: 90}}, code: reasons.QueueGrows, count: 2},
		"Dovecot":      {daemon: &v1.DaemonReport{Software: "dovecot"}, code: reasons.UsersMixed, count: 1, degrades: true},
		"with a proxy": {daemon: &v1.DaemonReport{Software: "dovecot"}, code: reasons.UsersMixed, proxy: true},
	} {
		log := fixture.New(t)
		log.PutMember("m1", "", fsm.Schema)
		log.Apply("{name: x, pools: [{name: all, services: [imap, smtp-outbound], all: true}], services: [{name: smtp-outbound, domains: [example.org]}], dns: {zone: c.test}}")
		for _, id := range []string{"n-1", "n-2"} {
			claims := fixture.Claims("imap", "smtp-outbound")
			claims.Services[0].Daemon, claims.Services[0].Storage, claims.Services[0].UserProxy, c.daemon.Name = "d", "nfs", c.proxy, "d"
			log.RegisterAs(id, fixture.Instance(id), claims)
			log.Move(id, v1.Action_ACTION_START, "all", "test", "imap", "smtp-outbound")
			n := log.Machine.State().Node(id)
			log.Must(fsm.Command(&storev1.ReportNode{
				Id: id, Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration(), Reports: fixture.Reports(n), Daemons: []*v1.DaemonReport{c.daemon},
			}))
		}
		s := of(log.Machine.State())
		said := slices.DeleteFunc(slice.Map(s.GetSentences(), (*v1.Reason).GetCode), func(code string) bool { return code != c.code })
		if len(said) != c.count || (s.GetState() != v1.StatusState_STATUS_STATE_OK) != c.degrades {
			t.Errorf("%s: %v, %q", name, s.GetState(), reasons.Keys(s.GetSentences()))
		}
	}
}
