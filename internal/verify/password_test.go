package verify

import (
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"

	"roster/integration/rig/testcert"
	"roster/internal/verify/plan"
)

func TestOnlyVerifiedServersGetThePassword(t *testing.T) {
	for name, n := range map[string]*node{
		"no TLS":       {noTLS: true},
		"self-signed":  {certificate: testcert.New(time.Hour, "mail.example.test")},
		"another name": {certificate: authority.Issue(x509.ECDSA, time.Hour, "www.example.test")},
		"expired":      {certificate: authority.Issue(x509.ECDSA, -time.Hour, "mail.example.test")},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.add("a", n)
			s.add("b", &node{})
			s.expect("a submission TLS UNTRUSTED", "a imap TLS UNTRUSTED", "a jmap TLS UNTRUSTED", "a pop3 TLS UNTRUSTED", "a webdav TLS UNTRUSTED",
				"a exchange TLS UNTRUSTED")
			if n.attempts.Load() > 0 {
				t.Error("the server got the password")
			}
			s.config.Trust.Unverified = true
			s.expect()
		})
	}
}

// Stalwart refuses a password with a space after PASS.
func TestPOP3LogsInBySASLWhereThatIsOffered(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{onlySASL: true}, plan.IMAP, plan.POP3)
	s.expect()
}

func TestNoURLLeadsToAnotherHost(t *testing.T) {
	s := newSite(t)
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("another host got a request") }))
	defer other.Close()
	s.add("a", &node{elsewhere: other.URL}, plan.JMAP)
	s.expect()
}

func attemptsAt(nodes ...*node) (sum int32) {
	for _, n := range nodes {
		sum += n.attempts.Swap(0)
	}
	return sum
}

func TestAWrongPasswordIsTriedOnce(t *testing.T) {
	for _, services := range [][]string{nil, {plan.Submission}, {plan.POP3}, {plan.JMAP}, {plan.WebDAV}, {plan.Exchange}} {
		t.Run(strings.Join(services, ""), func(t *testing.T) {
			s := newSite(t)
			nodes := []*node{s.add("a", &node{}, services...), s.add("b", &node{}, services...), s.add("c", &node{}, services...)}
			s.typed = "mistyped"
			for range 3 {
				if round := s.round(); round.GetFailure() == "" || strings.Contains(round.String(), s.typed) {
					t.Errorf("%v", round)
				}
			}
			if attempts := attemptsAt(nodes...); attempts != 1 {
				t.Errorf("%d attempts", attempts)
			}
			s.expectEmpty(s.store)
			s.typed = password
			if round := s.round(); round.GetFailure() != "" {
				t.Errorf("with the right password: %v", round)
			}
		})
	}
}

func TestATemporaryErrorAtLoginFailsOnlyItsNode(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{loginError: &imap.Error{Type: imap.StatusResponseTypeNo, Code: imap.ResponseCodeUnavailable, Text: password}})
	s.add("b", &node{})
	if round := s.expect("a imap LOGIN"); strings.Contains(round.String(), "s3cret") {
		t.Errorf("the result has the password: %v", round)
	}
}

func TestOneNodeThatRefusesAWorkingPasswordFails(t *testing.T) {
	s := newSite(t)
	a := s.add("a", &node{}, plan.IMAP)
	s.add("b", &node{})
	s.expect()
	attemptsAt(a)
	a.refusesPassword.Store(true)
	for range 5 {
		s.expect("a imap LOGIN")
	}
	if attempts := attemptsAt(a); attempts != 2 {
		t.Errorf("%d attempts", attempts)
	}
}

func TestAChangedPasswordIsTriedAgainOnlyAfterAPause(t *testing.T) {
	s := newSite(t)
	nodes := []*node{s.add("a", &node{}), s.add("b", &node{}), s.add("c", &node{})}
	refuse := func(does bool) {
		for _, n := range nodes {
			n.refusesPassword.Store(does)
		}
	}
	s.expect()
	attemptsAt(nodes...)
	refuse(true)
	for range 5 {
		if round := s.round(); round.GetFailure() == "" {
			t.Errorf("%v", round)
		}
	}
	if attempts := attemptsAt(nodes...); attempts != 2 {
		t.Errorf("%d attempts", attempts)
	}
	refuse(false)
	s.logins[plan.Account{Address: address}].wrong.time = time.Now().Add(-firstBackoff)
	s.expect()
}

func TestAnAcceptedPasswordIsNotTriedAfterTwoHostsRefuseIt(t *testing.T) {
	s := newSite(t)
	var nodes []*node
	for _, id := range []string{"a", "b", "c", "d", "e"} {
		nodes = append(nodes, s.add(id, &node{}, plan.JMAP))
	}
	for _, n := range nodes[1:] {
		n.refusesPassword.Store(true)
	}
	s.expect("b jmap LOGIN", "c jmap LOGIN", "d jmap LOGIN EARLIER_STEP", "e jmap LOGIN EARLIER_STEP")
	if attempts := attemptsAt(nodes[1:]...); attempts != 2 {
		t.Errorf("%d attempts", attempts)
	}
}

func TestPasswordFiles(t *testing.T) {
	for text, want := range map[string]string{
		"pä ss": "pä ss", "pass\n": "pass", "pass\r\n\r\n": "pass", " pass \n": " pass ", "p\xe4ss": "",
		"\xef\xbb\xbfpass\r\n": "pass", "\xff\xfep\x00w\x00\r\x00\n\x00": "pw",
		"": "", "\n": "", "user\npass\n": "", strings.Repeat("x", 5000): "",
	} {
		path := filepath.Join(t.TempDir(), "file")
		must(0, os.WriteFile(path, []byte(text), 0o600))
		if got, err := ReadPassword(path); got != want || (err != nil) != (want == "") {
			t.Errorf("%.20q gives %q, %v", text, got, err)
		}
	}
}
