package verify

import (
	"bytes"
	"context"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/internal/verify/plan"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// story is 200 seconds of a watch. All its times are seconds.
type story struct {
	// The members are lost from 50 to lostUntil. The second round takes slow.
	failsFrom, opensAt, lostUntil, slow int
	// The members await a further round until awaitedUntil.
	awaitedUntil    int
	rounds, reports []int
	logLines        int
}

type watchedMembers struct {
	story
	began time.Time
	t     *testing.T
}

func (m *watchedMembers) now() int { return int(time.Since(m.began).Seconds()) }

func (m *watchedMembers) lost() error {
	if m.now() >= 50 && m.now() < m.lostUntil {
		return status.Error(codes.Unavailable, "lost")
	}
	return nil
}

func (m *watchedMembers) Invoke(_ context.Context, _ string, request, response any, _ ...grpc.CallOption) error {
	if err := m.lost(); err != nil {
		return err
	}
	m.reports = append(m.reports, m.now())
	response.(*v1.ReportVerifierResponse).Awaited = m.now() < m.awaitedUntil
	if age := request.(*v1.ReportVerifierRequest).GetAge(); !slices.Contains(m.rounds, m.now()-int(age.GetSeconds())) {
		m.t.Errorf("no round began %v before second %d", age, m.now())
	}
	return nil
}

func (m *watchedMembers) NewStream(ctx context.Context, _ *grpc.StreamDesc, _ string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
	return &backendStream{ctx: ctx, members: m}, nil
}

type backendStream struct {
	grpc.ClientStream
	ctx     context.Context
	members *watchedMembers
}

func (*backendStream) SendMsg(any) error { return nil }
func (*backendStream) CloseSend() error  { return nil }

func (s *backendStream) RecvMsg(message any) error {
	pause.For(s.ctx, time.Second)
	server := &v1.BackendServer{Node: "a", GetsClients: s.members.now() >= s.members.opensAt}
	response := message.(*v1.WatchBackendsResponse)
	response.Index = uint64(s.members.now())
	response.Traffic = &v1.Traffic{Backends: []*v1.Backend{{Service: plan.IMAP, Servers: []*v1.BackendServer{server}}}}
	return s.ctx.Err()
}

func (m *watchedMembers) round(ctx context.Context, _ grpc.ClientConnInterface) (*v1.VerifyRound, error) {
	if err := m.lost(); err != nil {
		return nil, err
	}
	began := m.now()
	if len(m.rounds) == 1 {
		pause.For(ctx, time.Duration(m.slow)*time.Second)
		synctest.Wait()
	}
	m.rounds = append(m.rounds, began)
	result := &v1.VerifyResult{Node: "a", Service: plan.IMAP, Outcome: passed}
	if m.failsFrom > 0 && began >= m.failsFrom {
		result.Outcome, result.Answer = failed, time.Now().String()
	}
	return &v1.VerifyRound{Results: []*v1.VerifyResult{result}}, nil
}

func TestWhenAWatchMakesRoundsAndReports(t *testing.T) {
	for name, want := range map[string]story{
		"calm":                   {rounds: []int{0, 60, 120, 180}, logLines: 1},
		"a failure is confirmed": {failsFrom: 30, rounds: []int{0, 60, 70, 130, 190}, logLines: 3},
		"a node returns":         {opensAt: 33, rounds: []int{0, 33, 93, 153}, logLines: 1},
		"it returns at once":     {opensAt: 3, rounds: []int{0, 10, 70, 130, 190}, logLines: 1},
		"the members are lost":   {lostUntil: 65, rounds: []int{0, 70, 130, 190}, logLines: 3},
		"a proof is awaited":     {awaitedUntil: 25, rounds: []int{0, 10, 20, 30, 90, 150}, logLines: 1},
		"it stays awaited":       {awaitedUntil: 200, rounds: []int{0, 10, 20, 30, 40, 50, 60, 120, 180}, logLines: 1},
		"a round is slow":        {slow: 110, rounds: []int{0, 60}, reports: []int{0, 80, 160, 170}, logLines: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := &watchedMembers{story: want, began: time.Now(), t: t}
			got.rounds, got.reports = nil, nil
			var log bytes.Buffer
			w := &Watch{Name: "w", Interval: time.Minute, Round: got.round, Log: slog.New(slog.NewTextHandler(&log, nil))}
			ctx, cancel := context.WithTimeout(t.Context(), 200*time.Second)
			defer cancel()
			w.RunFor(ctx, got, 45*time.Second)
			w.RunFor(ctx, got, math.MaxInt64)
			if want.reports == nil {
				want.reports = want.rounds
			}
			if !slices.Equal(got.rounds, want.rounds) || !slices.Equal(got.reports, want.reports) || strings.Count(log.String(), "\n") != want.logLines {
				t.Errorf("%s: rounds at %v, reports at %v\n%s", name, got.rounds, got.reports, &log)
			}
		})
	}
}

func TestSMTPConnectionsKeepTheirPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := &pace{window: time.Second}, time.Now()
		for i := range 16 {
			if p.wait(t.Context()); time.Since(began) != time.Duration(i/smtpConnections)*time.Second {
				t.Errorf("connection %d came after %v", i, time.Since(began))
			}
		}
	})
}
