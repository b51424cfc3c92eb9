package stalwart_test

import (
	"encoding/base64"
	"roster/integration/rig/program"
	"strings"
	"testing"
)

// exchanges are conversations with a Stalwart that has the account ann@example.test.
// $ANN and $PASSWORD are its login. $PLAIN is both, encoded for SASL PLAIN. $WRONG is
// the same with a wrong password.
var exchanges = []struct {
	name string
	port int
	talk string
}{
	{"IMAP in clear text", 143, `
		< * OK [CAPABILITY IMAP4rev2 IMAP4rev1 ENABLE SASL-IR LITERAL+ ID UTF8=ACCEPT …STARTTLS] Stalwart IMAP4rev2 at your service.
		> a2 FOO
		< a2 BAD [PARSE] Unrecognized command 'FOO'.
		> a3 LOGIN u p
		< a3 NO LOGIN is disabled on the clear-text port.
		> a4 SELECT INBOX
		< a4 NO Not authenticated.
		> a5 LOGOUT
		< * BYE Stalwart IMAP4rev2 bids you farewell.
		< a5 OK LOGOUT completed
		< EOF`},
	{"IMAP with STARTTLS", 143, `
		< * OK …
		> a STARTTLS
		< a OK Begin TLS negotiation now
		TLS
		> b LOGIN $ANN wrong
		< b NO [AUTHENTICATIONFAILED] Authentication failed
		> c LOGIN $ANN "$PASSWORD"
		< c OK [CAPABILITY …] Authentication successful
		> d STATUS INBOX (MESSAGES)
		< * STATUS "INBOX" (MESSAGES …)
		< d OK STATUS completed
		> e SELECT none
		< e NO [NONEXISTENT] Mailbox does not exist.
		> f IDLE
		< + Idling, send 'DONE' to stop.
		> DONE
		< f OK IDLE completed
		> g LOGOUT
		< * BYE …
		< g OK LOGOUT completed
		< EOF`},
	{"IMAP over TLS", 993, `
		TLS
		< * OK [CAPABILITY … AUTH=PLAIN …] Stalwart IMAP4rev2 at your service.
		> a AUTHENTICATE PLAIN $PLAIN
		< a OK [CAPABILITY …] Authentication successful`},
	{"SMTP", 25, `
		< 220 mail-1.example.test Stalwart ESMTP at your service
		> FOO
		< 500 5.5.1 Invalid command.
		> EHLO x
		< 550 5.5.0 Invalid EHLO domain.
		> MAIL FROM:<a@b.test>
		< 503 5.5.1 Polite people say EHLO first.
		> EHLO x.y
		< 250-mail-1.example.test you had me at EHLO
		< 250-STARTTLS
		MORE 250
		> MAIL FROM:<a@b.test>
		< 250 2.1.0 OK
		> RCPT TO:<x@elsewhere.test>
		< 550 … Relay not allowed.
		> RCPT TO:<nobody@example.test>
		< 550 … Mailbox does not exist.
		> RCPT TO:<ann@example.test>
		< 250 2.1.5 OK
		> DATA
		< 354 Start mail input; end with <CRLF>.<CRLF>
		> From: a@b.test
		> Subject: one
		>
		> ..text
		> .
		< 250 2.0.0 Message queued with id ….
		> QUIT
		< 221 2.0.0 Bye.
		< EOF`},
	{"submission", 587, `
		< 220 mail-1.example.test Stalwart ESMTP at your service
		> HELO x
		< 250 mail-1.example.test you had me at HELO
		> MAIL FROM:<ann@example.test>
		< 503 5.5.1 You must authenticate first.
		> STARTTLS
		< 220 2.0.0 Ready to start TLS.
		TLS
		> HELO x
		< 250 …
		> AUTH PLAIN $WRONG
		< 535 5.7.8 Authentication credentials invalid.
		> AUTH PLAIN $PLAIN
		< 235 2.7.0 Authentication succeeded.
		> MAIL FROM:<bob@example.test>
		< 501 5.5.4 You are not allowed to send from this address.
		> MAIL FROM:<ann@example.test>
		< 250 2.1.0 OK
		> RCPT TO:<x@elsewhere.test>
		< 250 2.1.5 OK`},
}

// requests are HTTP requests  with their answers.
var requests = []struct {
	port         int
	request      string // a path, with the method GET if none is named
	login        string
	status       int
	header, body string // a line of the header, and a part of the body
}{
	{8080, "/.well-known/jmap", "", 307, "Location: /jmap/session", ""},
	{8081, "PROPFIND /.well-known/caldav", "", 307, "Location: /dav/cal", ""},
	{8081, "/.well-known/carddav", "", 307, "Location: /dav/card", ""},
	{8080, "/jmap/session", "", 200, "", `"urn:ietf:params:jmap:core":`},
	{8080, "/jmap/session", "$ANN:$PASSWORD", 200, "", `"username":"ann`},
	{8080, "/jmap/session", "$ANN:wrong", 401, "", ""},
	{8080, "/dav/cal", "", 404, "", ""},
	{8081, "/jmap/session", "", 404, "", ""},
	{8081, "OPTIONS /dav/cal", "", 200, "Dav: 1, 2, 3, ", ""},
	{8081, "OPTIONS /dav", "", 404, "", ""},
	{8081, "PROPFIND /dav/cal", "", 401, `Www-Authenticate: Basic realm="Stalwart Server"`, ""},
	{8081, "PROPFIND /dav/cal", "$ANN:$PASSWORD", 207, "", "multistatus"},
	{8081, "PUT /dav/file/$ANN/note", "$ANN:$PASSWORD", 201, "", ""},
	{8081, "/dav/file/$ANN/note", "$ANN:$PASSWORD", 200, "", "text"},
	{8081, "DELETE /dav/file/$ANN/note", "$ANN:$PASSWORD", 204, "", ""},
	{8080, "/healthz/live", "", 200, "", `"title":"OK"`},
	{8080, "/healthz/ready", "", 200, "", `"OK"`},
	{8080, "OPTIONS /nothing/here", "", 404, "Content-Type: application/problem+json", ""},
	{8080, "/metrics/prometheus", "", 404, "", ""},
}

// checkAnswers runs all conversations with the login of ann.
func checkAnswers(t *testing.T, dial program.Dial, ann, password string) {
	plain := func(password string) string {
		return base64.StdEncoding.EncodeToString([]byte("\x00" + ann + "\x00" + password))
	}
	fill := strings.NewReplacer("$ANN", ann, "$PASSWORD", password, "$PLAIN", plain(password), "$WRONG", plain("wrong")).Replace
	for _, e := range exchanges {
		t.Log(e.name)
		dial.Talk(t, e.port, fill(e.talk))
	}
	for _, r := range requests {
		r.request, r.login = fill(r.request), fill(r.login)
		content := ""
		if strings.HasPrefix(r.request, "PUT") {
			content = "text"
		}
		response, body := dial.Request(t, r.port, r.request, r.login, content)
		var header strings.Builder
		_ = response.Header.Write(&header)
		if response.StatusCode != r.status || !strings.Contains(header.String(), r.header) || !strings.Contains(body, r.body) {
			t.Errorf("%d %s as %q: want %d with %q and %q, got %s\n%s\n%s",
				r.port, r.request, r.login, r.status, r.header, r.body, response.Status, header.String(), body)
		}
	}
}
