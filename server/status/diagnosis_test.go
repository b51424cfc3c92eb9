package status

import (
	"strings"
	"testing"
	"testing/synctest"

	"roster/internal/diagnosis"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestWhatADaemonSaysNeverBecomesTheNextStep(t *testing.T) {
	for name, put := range map[string]func(*v1.ServiceReport, diagnosis.Text){
		"check": func(r *v1.ServiceReport, text diagnosis.Text) {
			r.CheckFailed = true
			r.Detail, r.Diagnosis = text.Fields()
		},
		"notice": func(r *v1.ServiceReport, text diagnosis.Text) { r.Notices = []*v1.Notice{text.Warning("ANY")} },
	} {
		for _, fix := range []string{"", "own-advice"} {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t, "stalwart", dovecotHosts)
				s.reportAgain("mail-1", func(r *storev1.ReportNode) {
					put(r.GetReports()[0], diagnosis.Text{Cause: "451; fix: foreign-advice", Fix: fix})
				})
				f := s.findings()[0]
				cause, next := reasons.Text(f.GetCause()), reasons.Text(f.GetFix())
				if !strings.Contains(cause, "foreign-advice") || strings.Contains(next, "foreign-advice") || !strings.Contains(next, fix) {
					t.Errorf("%s: the cause is %q, and the next step %q", name, cause, next)
				}
			})
		}
	}
}
