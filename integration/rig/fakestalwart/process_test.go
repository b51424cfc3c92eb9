package fakestalwart

import (
	"errors"
	"net/http"
	"testing"
	"time"
)

func TestAStoreThatIsAwayRefusesLoginsAndRecipientsOnly(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		s.start(2)
		if err := s.Store.SetAway(hostname(1), true); err != nil {
			t.Fatal(err)
		}
		s.node(1).Talk(t, 993, "TLS\n< * OK …\n> a LOGIN ann pw\n< a NO [CONTACTADMIN] PostgreSQL error")
		s.node(1).Talk(t, 25, `
			< 220 …
			> HELO x.y
			< 250 …
			> MAIL FROM:<a@b.test>
			< 250 …
			> RCPT TO:<ann@example.test>
			< 451 4.4.3 Unable to verify address at this time.`)
		if response, _ := s.node(1).Request(t, 8080, "/healthz/ready", "", ""); response.StatusCode != http.StatusOK {
			t.Errorf("/healthz/ready says %s", response.Status)
		}
		s.node(2).Talk(t, 993, "TLS\n< * OK …\n> a LOGIN ann pw\n< a OK …")
		if err := s.Store.SetAway(hostname(3), true); err != nil {
			t.Fatal(err)
		}
		if _, err := s.tryStart(3); !errors.Is(err, ErrStoreAway) {
			t.Errorf("start without a store: %v", err)
		}
	})
}

func TestSessionsAreNotifiedOfAShutdown(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		p := s.start(1)
		idle := s.node(1).Talk(t, 993, "TLS\n< * OK …\n> a LOGIN ann pw\n< a OK …\n> b IDLE\n< + …")
		sending := s.node(1).Talk(t, 25, `
			< 220 …
			> HELO x.y
			< 250 …
			> MAIL FROM:<a@b.test>
			< 250 …
			> RCPT TO:<ann@example.test>
			< 250 …
			> DATA
			< 354 …
			> half a message`)
		begin := time.Now()
		ended := make(chan struct{})
		go func() { p.Stop(); close(ended) }()
		idle.Say(t, "< * BYE Server shutting down.\n< EOF")
		sending.Say(t, "< 421 4.3.0 mail-1.example.test Server shutting down.\n< EOF")
		if _, err := s.node(1)(143); err == nil {
			t.Error("the port is open after the end was told")
		}
		<-ended
		if time.Since(begin) != time.Second {
			t.Errorf("the process ended after %v", time.Since(begin))
		}
		s.wantMail(0)
	})
}

func TestTwoProcessesShareTheirPortsAndNotTheirIdentity(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		old := s.start(1)
		if _, err := s.tryStart(1); !errors.Is(err, ErrNodeTaken) {
			t.Fatalf("a second process with the same host name: %v", err)
		}
		s.start(1, "STALWART_HOSTNAME=b."+hostname(1))
		old.Stop()
		if !s.greets(clientAddress, 1) {
			t.Error("nobody answers after the exchange")
		}
	})
}

func TestAProcessRunsOnWithoutAPortThatIsTaken(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		other, err := s.Host(address(1)).Listen(address(1) + ":143")
		if err != nil {
			t.Fatal(err)
		}
		defer other.Close()
		s.start(1)
		s.node(1).Talk(t, 993, "TLS\n< * OK …")
	})
}
