package report

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/health/check"
	"roster/fsm"
	"roster/internal/diagnosis"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

var now = time.Unix(1_000_000, 0)

func TestTheWorstPartOfACheckCounts(t *testing.T) {
	var (
		notTried   = Part{Result: Result{Passed: true}}
		passes     = Part{Result: Result{}.After(health.True, nil, now)}
		confirms   = Part{Result: passes.Result, KnownFailure: now}
		wrong      = Part{Result: Result{}.After(health.False, check.ErrUnhealthy, now)}
		edited     = Part{Result: Result{Edited: true}.After(health.False, check.ErrUnhealthy, now)}
		failedLast = Part{Result: passes.Result.After(health.False, check.ErrUnhealthy, now).Ended()}
	)
	for name, c := range map[string]struct {
		parts         []Part
		passedEarlier bool
		want          *v1.Signal
	}{
		"one was not tried":         {[]Part{passes, notTried}, true, &v1.Signal{Passed: true}},
		"one never passed":          {[]Part{passes, wrong}, false, &v1.Signal{Value: health.False}},
		"a new part is wrong":       {[]Part{passes, wrong}, true, &v1.Signal{Value: health.False, Edited: true}},
		"an edit is wrong":          {[]Part{edited}, false, &v1.Signal{Value: health.False, Edited: true}},
		"one failed before its end": {[]Part{notTried, failedLast}, true, &v1.Signal{Value: health.NoResult, Passed: true}},
		"one confirms a failure":    {[]Part{confirms, passes}, true, &v1.Signal{Value: health.True, Passed: true}},
		"all confirm it":            {[]Part{confirms, confirms}, true, &v1.Signal{Value: health.True, Passed: true, KnownFailureTime: timestamppb.New(now)}},
	} {
		f := Facts{Probed: &v1.ServiceReport{State: serving}, Checks: Checks{Parts: c.parts}, Earlier: map[string]Entry{health.Works: {EverPassed: c.passedEarlier}}}
		got := health.Reported(Of(f, nil, now), health.Works)
		got.Name, got.Config, got.Detail, got.ChangeTime = "", "", "", nil
		if !proto.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestASignalKeepsItsTimeWhileItsValueStays(t *testing.T) {
	earlier := now.Add(-time.Hour)
	for was, want := range map[v1.SignalValue]time.Time{health.False: earlier, health.True: now} {
		r := Of(Facts{
			Probed: &v1.ServiceReport{State: serving}, Certificate: v1.Validity_VALIDITY_NOT_YET_VALID,
			Earlier: map[string]Entry{health.Certificate: {Value: was, Since: earlier}},
		}, nil, now)
		if !health.Reported(r, health.Certificate).GetChangeTime().AsTime().Equal(want) {
			t.Errorf("after %s: %v", was, r)
		}
	}
}

func TestSignalsNeverMakeAHeartbeatTooLarge(t *testing.T) {
	fails := Result{}.After(health.False, errors.New(strings.Repeat("x", 5000)), now)
	r := Of(Facts{Probed: &v1.ServiceReport{}, Checks: Checks{Parts: []Part{{Result: fails}}}, IdleCheck: fails}, nil, now)
	for services, signals := range map[int]int{10: 2, 200: 2, 2000: 0} {
		h := Fit(&v1.Heartbeat{Reports: slices.Repeat([]*v1.ServiceReport{r}, services)})
		if proto.Size(h) > fsm.MaxClaims || len(h.GetReports()[0].GetSignals()) != signals {
			t.Errorf("%d services need %d bytes: %v", services, proto.Size(h), h.GetReports()[0])
		}
	}
}

func TestAReportHasTheFixOfACheckApartFromWhatTheDaemonSaid(t *testing.T) {
	err := diagnosis.Errorf("%w: %s; fix: own", check.ErrUnhealthy, "451; fix: foreign")
	fails := Part{Name: "store", State: check.State{Status: check.Fails, Err: err}, Result: Result{}.After(health.False, err, now)}
	probed := &v1.ServiceReport{State: serving, Notices: []*v1.Notice{{Code: "OTHER", Text: "another cause"}}}
	r := Of(Facts{Probed: probed, Checks: Checks{Parts: []Part{fails}}}, nil, now)
	for _, m := range []diagnosis.Detailed{r, r.GetSignals()[0]} {
		if parts := m.GetDiagnosis(); parts.GetFix() != "own" || m.GetDetail() != parts.GetCause()+"; fix: own" {
			t.Errorf("got %v", m)
		}
	}
}
