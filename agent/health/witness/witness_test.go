package witness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// site has a witness, and one port that it watches.
type site struct {
	*Witness
	t       *testing.T
	answers atomic.Bool
	tests   atomic.Int64
	// wait is the time before each answer.
	wait time.Duration

	mu      sync.Mutex
	results []*v1.PortTest
}

func newSite(t *testing.T, answers bool) *site {
	s := &site{t: t}
	s.answers.Store(answers)
	test := func(ctx context.Context, _ *v1.Endpoint) error {
		if s.tests.Add(1); s.answers.Load() && (s.wait == 0 || pause.For(ctx, s.wait)) {
			return nil
		}
		<-ctx.Done()
		return ctx.Err()
	}
	s.Witness = New(test, func(_ string, results []*v1.PortTest) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.results = results
	})
	go s.Run(t.Context())
	return s
}

func (s *site) watch(port uint32, silent bool) {
	watched := &v1.WatchedPort{Node: "mail-1", Endpoint: &v1.Endpoint{Service: "imap", Port: port}, Silent: silent}
	s.Hear(&v1.HeartbeatAck{Watch: &v1.PortWatch{Ports: []*v1.WatchedPort{watched}}})
	s.Hear(&v1.HeartbeatAck{})
	synctest.Wait()
}

func (s *site) wantAfter(wait time.Duration, want string) {
	s.t.Helper()
	time.Sleep(wait)
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	got := ""
	for _, r := range s.results {
		got += fmt.Sprint(r.GetNode(), " ", r.GetAnswers())
	}
	if got != want {
		s.t.Errorf("the results are %q, want %q", got, want)
	}
}

func TestThePortOfASilentNodeIsReportedUntilItsAgentIsHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, true)
		s.watch(143, false)
		s.wantAfter(heardEvery/2, "")
		if s.tests.Load() != 1 {
			t.Errorf("a node that is heard had %d tests", s.tests.Load())
		}
		s.watch(143, true)
		s.wantAfter(0, "mail-1 true")
		s.answers.Store(false)
		s.wantAfter(silentEvery+answerWithin, "mail-1 false")
		s.answers.Store(true)
		s.wantAfter(silentEvery, "mail-1 true")
		s.watch(143, false)
		s.wantAfter(0, "")
	})
}

func TestAPortThatLetsNewClientsWaitStillAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		postscreen := newSite(t, true)
		postscreen.wait = 6 * time.Second
		postscreen.watch(25, false)
		postscreen.wantAfter(time.Minute, "")
		postscreen.watch(25, true)
		postscreen.wantAfter(time.Minute, "mail-1 true")
	})
}

func TestAPortThatHasNeverAnsweredIsNotReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		behindFirewall := newSite(t, false)
		behindFirewall.watch(143, false)
		behindFirewall.wantAfter(time.Minute, "")
		behindFirewall.watch(143, true)
		behindFirewall.wantAfter(time.Minute, "")

		moved := newSite(t, true)
		moved.watch(143, false)
		moved.answers.Store(false)
		moved.watch(10143, true)
		moved.wantAfter(time.Minute, "")
	})
}

func TestAPortMustGreetUnlessItExpectsAProxyHeader(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	received := make(chan string, 2)
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			text, _ := io.ReadAll(conn)
			received <- string(text)
			conn.Close()
		}
	}()
	port := uint32(l.Addr().(*net.TCPAddr).Port)
	mute := &v1.Endpoint{Service: "imap", Host: "127.0.0.1", Port: port, ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V1}
	if err := Probe()(t.Context(), mute); err != nil {
		t.Errorf("with a header: %v", err)
	}
	if text := <-received; strings.Contains(text, "PROXY") {
		t.Errorf("it has sent %q", text)
	}
	mute.ProxyProtocol = 0
	ctx, cancel := context.WithTimeout(t.Context(), answerWithin)
	defer cancel()
	if err := Probe()(ctx, mute); err == nil || errors.Is(err, context.Canceled) {
		t.Errorf("without a greeting: %v", err)
	}
}
