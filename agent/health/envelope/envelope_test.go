package envelope

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"roster/agent/health/check"
	"roster/agent/health/probe"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

// ownAddress stands for the host's own address.
const ownAddress = "127.0.0.2"

// replies has the reply to each verb. A key that begins with ownAddress is only for that client.
type replies map[string]string

type server struct {
	mu sync.Mutex
	// heard has each command, after the address of its client.
	heard []string
}

func (s *server) listen(t *testing.T, service string, all replies) *v1.Endpoint {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			s.serve(conn, all)
			_ = conn.Close()
		}
	}()
	return &v1.Endpoint{Service: service, Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)}
}

func (s *server) serve(conn net.Conn, all replies) {
	client := conn.RemoteAddr().(*net.TCPAddr).IP.String() + " "
	_, _ = fmt.Fprint(conn, cmp.Or(all[client+"greeting"], all["greeting"], "220 hello"), "\r\n")
	for in := bufio.NewScanner(conn); in.Scan(); {
		s.mu.Lock()
		s.heard = append(s.heard, client+in.Text())
		s.mu.Unlock()
		verb := strings.Fields(in.Text())[0]
		if all[verb] == "close" {
			return
		}
		_, _ = fmt.Fprint(conn, cmp.Or(all[client+verb], all[verb], "250 ok"), "\r\n")
	}
}

func (s *server) count(text string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Count(strings.Join(s.heard, "\n"), text)
}

func newCheck(t *testing.T, service string, change func(*Config), ports ...replies) (*Check, *server) {
	s := &server{}
	cfg := Config{
		Service: &v1.ServiceClaim{Name: service}, RefusalsMayBan: func() bool { return false },
		Prober: &probe.Prober{Dial: (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(ownAddress)}}).DialContext},
	}
	for _, all := range ports {
		cfg.Service.Endpoints = append(cfg.Service.Endpoints, s.listen(t, service, all))
	}
	change(&cfg)
	return New(cfg), s
}

func unchanged(*Config) {}

const lookupFails, unknownUser, denied = "451 4.3.0 Temporary lookup failure", "550 5.1.1 User unknown", "554 5.7.1 Access denied"

// closing is the greeting of Postfix 3.11 without its milter.
const closing = "421 4.7.0 mx.example.org Server closing connection"

func TestOnlyAGreetingWithTheServersFailureIsLeftToTheCheck(t *testing.T) {
	for greeting, want := range map[string]bool{closing: true, "554 no service": false, "HTTP/1.1 400": false} {
		checked, _ := newCheck(t, inbound, unchanged, replies{"greeting": greeting})
		err := new(probe.Prober).Check(t.Context(), checked.ports[0].endpoint)
		if err == nil || checked.Judges(err) != want || (*Check)(nil).Judges(err) {
			t.Errorf("%s: %v", greeting, err)
		}
	}
}

func TestTheRepliesOfAllPortsDecide(t *testing.T) {
	for name, c := range map[string]struct {
		ports []replies
		want  error
	}{
		"accepted":                  {[]replies{{}}, nil},
		"an unknown recipient":      {[]replies{{"RCPT": unknownUser}}, checkpart.ErrPartly},
		"greylisting":               {[]replies{{"RCPT": "450 4.2.0 Greylisted"}}, nil},
		"a lost directory":          {[]replies{{"RCPT": lookupFails}}, check.ErrUnhealthy},
		"a full disk":               {[]replies{{"MAIL": "452 4.3.1 Insufficient system storage"}}, check.ErrUnhealthy},
		"a crash":                   {[]replies{{"RCPT": "close"}}, check.ErrUnhealthy},
		"one of three ports":        {[]replies{{}, {"RCPT": lookupFails}, {}}, check.ErrUnhealthy},
		"a login for the sender":    {[]replies{{"MAIL": "530 5.7.0 Authentication required"}}, checkpart.ErrNotTried},
		"a login for the recipient": {[]replies{{"RCPT": denied}}, checkpart.ErrPartly},
		"a login at one port":       {[]replies{{}, {"MAIL": denied}}, checkpart.ErrPartly},
		"a fault behind a policy":   {[]replies{{ownAddress + " RCPT": denied, "RCPT": lookupFails}}, check.ErrUnhealthy},
		"a dead milter":             {[]replies{{"greeting": closing}}, check.ErrUnhealthy},
		"a limit of connections":    {[]replies{{"greeting": "421 4.7.0 too many connections"}}, checkpart.ErrNotTried},
	} {
		checked, _ := newCheck(t, inbound, unchanged, c.ports...)
		if got := checked.Part().Try(t.Context(), checkpart.Attempt{}); !errors.Is(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
		if greets := cmp.Or(c.ports[0]["greeting"], closing) == closing; checked.ReplacesProbe() != greets {
			t.Errorf("%s: it replaces the probe: %v", name, !greets)
		}
	}
}

func TestASessionSendsNoMessageAndNoLogin(t *testing.T) {
	checked, s := newCheck(t, lmtp, func(c *Config) { c.Recipient = "ann@example.org" }, replies{})
	err := checked.try(t.Context(), checkpart.Attempt{Owns: func(name string) bool { return name == "roster-check-7@example.org" }})
	want := []string{"127.0.0.1 LHLO probe.roster.invalid", "127.0.0.1 MAIL FROM:<>", "127.0.0.1 RCPT TO:<roster-check-7@example.org>", "127.0.0.1 QUIT"}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || !slices.Equal(s.heard, want) {
		t.Errorf("%v after %q", err, s.heard)
	}
}

func TestARefusalThatMayCauseABanIsNotRepeated(t *testing.T) {
	for _, reply := range []string{denied, unknownUser, "450 4.7.1 too many recipients"} {
		checked, s := newCheck(t, inbound, func(c *Config) { c.RefusalsMayBan = func() bool { return true } }, replies{"RCPT": reply})
		for range 5 {
			if err := checked.try(t.Context(), checkpart.Attempt{}); !errors.Is(err, checkpart.ErrPartly) {
				t.Errorf("%s: %v", reply, err)
			}
		}
		if own, trusted := s.count(ownAddress+" RCPT"), s.count("127.0.0.1 RCPT"); own != 1 || trusted != 5 {
			t.Errorf("%s: %d from the own address, and %d from loopback", reply, own, trusted)
		}
	}
}

type cachesBySpelling struct{}

func (cachesBySpelling) Envelope(context.Context, *v1.Endpoint) Advice {
	return Advice{Recipient: "postmaster@example.org", CachesBySpelling: true}
}

func TestARecipientChangesItsSpellingOnlyAfterAFailure(t *testing.T) {
	owned := checkpart.Attempt{Owns: func(name string) bool { return name == "roster-check-7@example.org" }}
	for want, c := range map[string]struct {
		configured string
		attempt    checkpart.Attempt
	}{
		"postmaster@example.org":     {},
		"roster-check-7@example.org": {attempt: owned},
		"annabelle@example.org":      {configured: "annabelle@example.org"},
	} {
		for reply, varies := range map[string]bool{"250 ok": false, unknownUser: false, lookupFails: true} {
			checked, s := newCheck(t, inbound, func(cfg *Config) { cfg.Adviser, cfg.Recipient = cachesBySpelling{}, c.configured }, replies{"RCPT": reply})
			for range 10 {
				_ = checked.try(t.Context(), c.attempt)
			}
			s.mu.Lock()
			named := slices.DeleteFunc(slices.Clone(s.heard), func(line string) bool { return !strings.Contains(line, "RCPT") })
			s.mu.Unlock()
			isOther := func(line string) bool { return !strings.EqualFold(line, ownAddress+" RCPT TO:<"+want+">") }
			if (len(slices.Compact(slices.Clone(named))) > 1) != varies || slices.ContainsFunc(named, isOther) {
				t.Errorf("for %s and %q, it sent %q", want, reply, named)
			}
		}
	}
}

type asksOthers struct{}

func (asksOthers) Envelope(context.Context, *v1.Endpoint) Advice {
	return Advice{Forbidden: errors.New("the server would ask another one")}
}

func TestNoRecipientIsNamedIfThatCouldDoHarm(t *testing.T) {
	for adviser, attempt := range map[Adviser]checkpart.Attempt{asksOthers{}: {}, nil: {Owns: func(string) bool { return false }}} {
		checked, s := newCheck(t, inbound, func(c *Config) { c.Adviser = adviser }, replies{})
		if err := checked.try(t.Context(), attempt); !errors.Is(err, checkpart.ErrPartly) || s.count("RCPT") > 0 {
			t.Errorf("%v: %v", adviser, err)
		}
	}
}
