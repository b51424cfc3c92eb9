package view

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAShortOutageDoesNotHideLongErrors(t *testing.T) {
	at := func(seconds int64) *timestamppb.Timestamp { return timestamppb.New(time.Unix(seconds, 0)) }
	outage := reasons.New(reasons.EffectUnserved, "services", "imap")
	for errorsEnd, want := range map[int64]string{60: "55s", 8: ""} {
		i := &v1.Incident{Effect: outage, Periods: []*v1.IncidentPeriod{
			{StartTime: at(0), EndTime: at(5), Effect: outage},
			{StartTime: at(5), EndTime: at(errorsEnd), Effect: reasons.New(reasons.EffectMayFail, "services", "imap")},
			{StartTime: at(errorsEnd), EndTime: at(300), Effect: reasons.New(reasons.EffectServed, "services", "imap")},
		}}
		if _, got := lesserEffect(i, at(400)); got != want {
			t.Errorf("errors until %d s are shown as %q, want %q", errorsEnd, got, want)
		}
	}
}

func TestEachCauseOfAnIncidentHasALineAndEachSecondOneOffset(t *testing.T) {
	at := func(ms int64) *timestamppb.Timestamp { return timestamppb.New(time.UnixMilli(ms)) }
	got := Incident(Look{}, &v1.GetIncidentResponse{
		Incident: &v1.Incident{StartTime: at(0), EndTime: at(9000), Causes: []*v1.Reason{reasons.Quote("first"), reasons.Quote("second")}},
		Steps:    []*v1.IncidentStep{{Time: at(2100)}, {Time: at(2900)}},
	})
	if len(rowsWith(got, 0, "Cause:")) != 2 || len(rowsWith(got, 1, "2s")) != 2 {
		t.Error(got)
	}
}

func TestAnIncidentNamesEachOtherEffectOnceAndDoubtsTheCountOfAFaultThatFlaps(t *testing.T) {
	period := &v1.IncidentPeriod{OtherEffects: []*v1.Reason{reasons.New(reasons.EffectMayFail, "services", "webdav")}}
	got := Incident(Look{}, &v1.GetIncidentResponse{Incident: &v1.Incident{Occurrences: 9, Periods: []*v1.IncidentPeriod{period, period}}})
	if len(rowsWith(got, 0, "Also:")) != 1 || !strings.Contains(got, "at least 9 times") {
		t.Error(got)
	}
}

func TestUsersWhoAreOfflineForLongAreNotCalledErrors(t *testing.T) {
	at := func(seconds int64) *timestamppb.Timestamp { return timestamppb.New(time.Unix(seconds, 0)) }
	third, more := reasons.New(reasons.UsersOffline, "percent", "33"), reasons.New(reasons.UsersOffline, "percent", "67")
	i := &v1.Incident{Effect: more, Periods: []*v1.IncidentPeriod{
		{StartTime: at(0), EndTime: at(5), Effect: reasons.New(reasons.EffectMayFail)},
		{StartTime: at(5), EndTime: at(15), Effect: third},
		{StartTime: at(15), EndTime: at(33), Effect: more},
		{StartTime: at(33), EndTime: at(100), Effect: third},
	}}
	if effect, lasted := lesserEffect(i, at(400)); reasons.Key(effect) != reasons.Key(third) || lasted != "1m17s" {
		t.Errorf("the lesser effect is %v for %s", effect, lasted)
	}
}
