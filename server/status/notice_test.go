package status

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/mail/taskreload"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestANoticeDegradesOnlyIfItMayHideAFailure(t *testing.T) {
	for _, c := range []struct {
		notice   *v1.Notice
		code     string
		degrades bool
	}{
		{&v1.Notice{Unknown: v1.Observed_OBSERVED_HEALTH}, reasons.ObservationUnknown, true},
		{&v1.Notice{Unknown: v1.Observed_OBSERVED_UNIT}, reasons.ObservationUnknown, true},
		{&v1.Notice{Unknown: v1.Observed_OBSERVED_SESSIONS}, reasons.ObservationUnknown, false},
		{&v1.Notice{Unknown: v1.Observed_OBSERVED_QUEUE}, reasons.ObservationUnknown, false},
		{&v1.Notice{Unknown: v1.Observed_OBSERVED_DELIVERIES}, reasons.ObservationUnknown, false},
		{&v1.Notice{Code: "RISK"}, reasons.AgentWarns, true},
		{&v1.Notice{Code: "OVER", HappenTime: timestamppb.Now()}, reasons.AgentWarns, false},
	} {
		log := serving(t)
		for _, c.notice.Text = range []string{"a cause", "the same cause in other words"} {
			notice := &v1.Notice{Unknown: c.notice.GetUnknown(), Code: c.notice.GetCode(), HappenTime: c.notice.GetHappenTime(), Text: c.notice.GetText()}
			report(log, "n-1", func(r *storev1.ReportNode) { r.Reports[0].Notices = []*v1.Notice{notice} })
		}
		s := of(log.Machine.State())
		shown := slices.ContainsFunc(s.GetSentences(), func(r *v1.Reason) bool { return r.GetCode() == c.code && r.GetArgs()["node"] == "n-1" })
		if !shown || (s.GetState() == v1.StatusState_STATUS_STATE_DEGRADED) != c.degrades {
			t.Errorf("%v: %v, %s", c.notice, s.GetState(), strings.Join(reasons.Keys(s.GetSentences()), "\n"))
		}
		if events := log.Events("node.notice"); len(events) != 1 || events[0].GetReason().GetCode() != c.code {
			t.Errorf("%v: events %v", c.notice, events)
		}
		log.Obey("n-1")
		if s := of(log.Machine.State()); s.GetState() != v1.StatusState_STATUS_STATE_OK {
			t.Errorf("after %v: %v", c.notice, s.GetState())
		}
	}
}

func TestARefusedReloadIsTheFirstNote(t *testing.T) {
	log := serving(t)
	report(log, "n-1", func(r *storev1.ReportNode) {
		r.Reports[0].Notices = []*v1.Notice{{Code: "OTHER", Advice: true}, {Code: taskreload.Fails, Advice: true}}
	})
	s := of(log.Machine.State())
	if first := s.GetFindings()[0].GetCause(); first.GetArgs()["warning"] != taskreload.Fails || s.GetState() != ok {
		t.Errorf("%v: %v", s.GetState(), s.GetFindings())
	}
}

func TestARecoveryAdministratorAndAReadableSecretPage(t *testing.T) {
	for _, code := range []string{health.RecoveryAdmin, health.SecretReadable} {
		log := serving(t)
		report(log, "n-1", func(r *storev1.ReportNode) { r.Reports[0].Notices = []*v1.Notice{{Code: code, Advice: true}} })
		if s := of(log.Machine.State()); s.GetState() == ok || !slices.ContainsFunc(s.GetFindings(), explain.Unsafe) {
			t.Errorf("%s: %v: %v", code, s.GetState(), s.GetFindings())
		}
	}
}
