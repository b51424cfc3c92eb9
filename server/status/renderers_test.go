package status

import (
	"slices"
	"testing"
	"time"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/render"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

func TestARendererMayMissOneReport(t *testing.T) {
	log := fixture.New(t)
	expect := func(missed time.Duration, want ...string) {
		t.Helper()
		found := rendererProblems(log.Machine.State(), time.Now().Add((missed+1)*render.ReportEvery))
		if got := slice.Map(problems.Link(found).Sentences(), (*v1.Reason).GetCode); !slices.Equal(got, want) {
			t.Errorf("after %d missed reports: %v, want %v", missed, got, want)
		}
	}
	log.Must(fsm.Command(&storev1.ReportRenderer{Name: "lb"}))
	expect(1)
	expect(2, reasons.RendererSilent)
	log.Must(fsm.Command(&storev1.ForgetRenderer{Name: "lb"}))
	expect(2)
}
