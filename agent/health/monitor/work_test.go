package monitor

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/health/check"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

func TestAReportNamesAWorkOnlyAfterACheckThatBeganLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const takes = 3 * time.Second
		m := New([]*v1.ServiceClaim{{Name: "imap", Daemon: "mail"}})
		slow, err := check.New(check.Config{Func: func(context.Context) error { time.Sleep(takes); return nil }, Interval: time.Hour}, nil)
		if err != nil {
			t.Fatal(err)
		}
		var forgotten atomic.Int32
		part := checkpart.Part{Name: checkpart.UserLookup, Forget: func() { forgotten.Add(1) }}
		m.Daemon("mail").AddCheck(CheckConfig{Check: slow, Fingerprint: "a", Part: part})
		m.Recall(nil, servesIMAP)
		m.Service("imap").PutProbe(1, answers())
		go m.Daemon("mail").RunChecks(t.Context())

		time.Sleep(time.Second)
		work := timestamppb.New(time.Unix(7, 0)) // the leader's clock does not matter
		for _, want := range []*timestamppb.Timestamp{nil, work, work} {
			m.Hear(&v1.HeartbeatAck{WorkTime: work})
			time.Sleep(takes)
			if got := m.Heartbeat().GetReports()[0].GetCheckedWorkTime(); !proto.Equal(got, want) {
				t.Fatalf("it reports %v, want %v", got, want)
			}
		}
		if forgotten.Load() != 1 {
			t.Errorf("the sessions were forgotten %d times", forgotten.Load())
		}
	})
}
