package probes_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/agent/health/check"
	"roster/agent/health/probe"
	"roster/internal/verify/plan"
	"roster/internal/verify/session"
	v1 "roster/proto/roster/v1"
)

// verdict is what a probe, a check or a verifier concludes from a server's answers.
type verdict string

const (
	works         verdict = "works"
	serverFails   verdict = "the server fails"
	wrongPassword verdict = "the password is wrong"
	noResult      verdict = "no result"
)

const (
	scriptUser = "ann"
	// scriptPassword has a space, which some servers refuse after PASS.
	scriptPassword = "two words"
	// These are in base64.
	plainSecret    = "AGFubgB0d28gd29yZHM="
	userSecret     = "YW5u"
	passwordSecret = "dHdvIHdvcmRz"
)

// script has the answers of a server by the beginning of a client's line. The key "" has the greeting.
// In IMAP, TAG stands for the tag of the command.
type script map[string]string

var goodScripts = map[string]script{
	"submission": {
		"": "220 mail.example.test", "EHLO": "250-mail.example.test\r\n250 AUTH PLAIN LOGIN", "AUTH PLAIN " + plainSecret: "235 2.7.0 ok",
		"MAIL": "250 ok", "RCPT": "250 ok", "RSET": "250 ok", "QUIT": "221 bye",
	},
	"pop3": {
		"": "+OK ready", "CAPA": "+OK\r\nUSER\r\n.", "USER " + scriptUser: "+OK", "PASS " + scriptPassword: "+OK", "STAT": "+OK 0 0", "QUIT": "+OK",
	},
	"imap": {
		"": "* OK ready", "CAPABILITY": "* CAPABILITY IMAP4rev1 AUTH=PLAIN\r\nTAG OK done", "AUTHENTICATE PLAIN": "+ ", plainSecret: "TAG OK done",
		"STATUS": "TAG OK done", "LOGOUT": "* BYE\r\nTAG OK done",
	},
}

// serve returns an endpoint that follows a script. A line that the script lacks fails the test.
func (s script) serve(t *testing.T, service string) *v1.Endpoint {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var sessions sync.WaitGroup
	t.Cleanup(func() { l.Close(); sessions.Wait() })
	sessions.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			sessions.Go(func() { s.answer(t, conn, service == "imap") })
		}
	})
	return &v1.Endpoint{Service: service, Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)}
}

func (s script) answer(t *testing.T, conn net.Conn, hasTags bool) {
	defer conn.Close()
	fmt.Fprint(conn, s[""], "\r\n")
	tag, continues := "", false
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		line := lines.Text()
		if hasTags && !continues {
			tag, line, _ = strings.Cut(line, " ")
		}
		answer := ""
		for begin, one := range s {
			if begin != "" && strings.HasPrefix(line, begin) {
				answer = one
			}
		}
		if answer == "" {
			t.Errorf("the server does not know %q", line)
			return
		}
		continues = strings.HasPrefix(answer, "+ ")
		fmt.Fprint(conn, strings.ReplaceAll(answer, "TAG", tag), "\r\n")
	}
}

func verdictOfProbe(ctx context.Context, e *v1.Endpoint) verdict {
	switch err := new(probe.Prober).Check(ctx, e); {
	case err == nil:
		return works
	case errors.Is(err, probe.ErrUnknown):
		return noResult
	}
	return serverFails
}

func verdictOfCheck(t *testing.T, e *v1.Endpoint) verdict {
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte(scriptPassword), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := check.New(check.Config{User: scriptUser, PasswordFile: file}, []*v1.ServiceClaim{{Name: e.GetService(), Endpoints: []*v1.Endpoint{e}}})
	if err != nil {
		t.Fatal(err)
	}
	switch err := c.Once(t.Context()); {
	case err == nil:
		return works
	case errors.Is(err, check.ErrUnhealthy):
		return serverFails
	case errors.Is(err, check.ErrLogin):
		return wrongPassword
	}
	return noResult
}

func verdictOfVerifier(ctx context.Context, e *v1.Endpoint) verdict {
	c := &session.Client{
		Trust: session.Trust{Unverified: true}, Login: scriptUser, Password: scriptPassword, Patience: time.Minute,
		Attempt: func(login func() error) error { return login() },
	}
	c.Service, c.Endpoint, c.Account.Address = e.GetService(), e, "ann@example.test"
	var err error
	if e.GetService() == plan.Submission {
		err = c.Offer(ctx)
	} else {
		var box session.Mailbox
		if box, err = c.Open(ctx); err == nil {
			box.Close()
		}
	}
	switch why := session.Explain(err); {
	case err == nil:
		return works
	case why.Cause == session.WrongPassword:
		return wrongPassword
	case why.Obstacle != v1.VerifyObstacle_VERIFY_OBSTACLE_UNSPECIFIED:
		return noResult
	}
	return serverFails
}

func TestALoginMeansTheSameToACheckAndAVerifier(t *testing.T) {
	const authPlain, pass = "AUTH PLAIN " + plainSecret, "PASS " + scriptPassword
	for name, c := range map[string]struct {
		service string
		changes script
		want    verdict
	}{
		"SMTP works":                  {"submission", nil, works},
		"SMTP limits logins":          {"submission", script{authPlain: "450 4.7.1 Error: too many AUTH commands from 192.0.2.1"}, noResult},
		"SMTP limits, in two lines":   {"submission", script{authPlain: "454-4.7.0 Too many login attempts.\r\n454 4.7.0 Try again later"}, noResult},
		"SMTP refuses the caller":     {"submission", script{authPlain: "450 4.7.1 Client host rejected"}, noResult},
		"SMTP has lost its users":     {"submission", script{authPlain: "454 4.7.0 Temporary authentication failure"}, serverFails},
		"SMTP refuses the password":   {"submission", script{authPlain: "535 5.7.8 Error: authentication failed"}, wrongPassword},
		"SMTP has no known mechanism": {"submission", script{"EHLO": "250-mail.example.test\r\n250 AUTH GSSAPI", authPlain: ""}, noResult},
		"SMTP has only LOGIN": {"submission", script{
			"EHLO": "250-mail.example.test\r\n250 AUTH LOGIN", authPlain: "535 5.7.8 Error: Invalid authentication mechanism",
			"AUTH LOGIN": "334 VXNlcm5hbWU6", userSecret: "334 UGFzc3dvcmQ6", passwordSecret: "235 2.7.0 ok",
		}, works},

		"POP3 works":                {"pop3", nil, works},
		"POP3 lists no features":    {"pop3", script{"CAPA": "-ERR unknown command"}, works},
		"POP3 has a locked mailbox": {"pop3", script{pass: "-ERR [IN-USE] locked"}, noResult},
		"POP3 has lost its users":   {"pop3", script{pass: "-ERR [SYS/TEMP] try later"}, serverFails},
		"POP3 refuses the password": {"pop3", script{pass: "-ERR [AUTH] Authentication failed."}, wrongPassword},
		"POP3 refuses a space after PASS": {"pop3", script{
			"CAPA": "+OK\r\nUSER\r\nSASL PLAIN\r\n.", pass: "-ERR Too many arguments", "AUTH PLAIN": "+ ", plainSecret: "+OK",
		}, works},
		"POP3 has only the mechanism LOGIN": {"pop3", script{
			"CAPA": "+OK\r\nUSER\r\nSASL LOGIN\r\n.", pass: "-ERR [AUTH] Unsupported authentication mechanism.",
			"AUTH LOGIN": "+ VXNlcm5hbWU6", userSecret: "+ UGFzc3dvcmQ6", passwordSecret: "+OK",
		}, works},

		"IMAP works":                {"imap", nil, works},
		"IMAP limits connections":   {"imap", script{plainSecret: "TAG NO [UNAVAILABLE] Maximum number of connections from user+IP exceeded"}, noResult},
		"IMAP has lost its users":   {"imap", script{plainSecret: "TAG NO [UNAVAILABLE] Temporary authentication failure."}, serverFails},
		"IMAP refuses the password": {"imap", script{plainSecret: "TAG NO [AUTHENTICATIONFAILED] Authentication failed."}, wrongPassword},
		"IMAP names no cause":       {"imap", script{plainSecret: "TAG NO no"}, wrongPassword},
		"IMAP allows no login":      {"imap", script{"CAPABILITY": "* CAPABILITY IMAP4rev1 LOGINDISABLED\r\nTAG OK done", "AUTHENTICATE PLAIN": ""}, noResult},
		"IMAP has only the mechanism LOGIN": {"imap", script{
			"CAPABILITY": "* CAPABILITY IMAP4rev1 LOGINDISABLED AUTH=LOGIN\r\nTAG OK done", "AUTHENTICATE PLAIN": "",
			"AUTHENTICATE LOGIN": "+ VXNlcm5hbWU6", userSecret: "+ UGFzc3dvcmQ6", passwordSecret: "TAG OK done",
		}, works},
		"IMAP has only the command LOGIN": {"imap", script{
			"CAPABILITY": "* CAPABILITY IMAP4rev1\r\nTAG OK done", "AUTHENTICATE PLAIN": "", `LOGIN "ann" "two words"`: "TAG OK done",
		}, works},
	} {
		t.Run(name, func(t *testing.T) {
			answers := maps.Clone(goodScripts[c.service])
			maps.Copy(answers, c.changes)
			e := answers.serve(t, c.service)
			if got := verdictOfCheck(t, e); got != c.want {
				t.Errorf("the check says: %s; want: %s", got, c.want)
			}
			if got := verdictOfVerifier(t.Context(), e); got != c.want {
				t.Errorf("the verifier says: %s; want: %s", got, c.want)
			}
		})
	}
}

func TestAGreetingMeansTheSameToAProbeAndAVerifier(t *testing.T) {
	for greeting, blamesServer := range map[string]bool{
		"421 4.7.0 mail.example.test Error: too many connections from 192.0.2.1": false,
		"220-mail.example.test\r\n421 4.7.0 Error: too many connections":         false,
		"421 4.3.2 All server ports are busy":                                    true,
		"554 No SMTP service here":                                               true,
	} {
		answers := maps.Clone(goodScripts["submission"])
		answers[""] = greeting
		e := answers.serve(t, "submission")
		byProbe, byVerifier := verdictOfProbe(t.Context(), e), verdictOfVerifier(t.Context(), e)
		if (byProbe == serverFails) != blamesServer || (byVerifier == serverFails) != blamesServer {
			t.Errorf("%q: the probe says: %s; the verifier says: %s", greeting, byProbe, byVerifier)
		}
		if got := verdictOfCheck(t, e); got != noResult { // the probe reports it
			t.Errorf("%q: the check says: %s", greeting, got)
		}
	}
}
