package smtpreply

import "testing"

func TestOnlyAReplyThatAnyClientWouldGetIsAFailure(t *testing.T) {
	for _, c := range []struct {
		step Step
		line string
		want Meaning
	}{
		{Greeting, "220 mx.example.org ESMTP", Accepted},
		{Greeting, "421 4.7.0 mx.example.org Error: too many connections from 192.0.2.1", Limited},
		{Greeting, "421 Too many concurrent SMTP connections", ServerFails},
		{Greeting, "421 4.3.2 All server ports are busy", ServerFails},
		{Greeting, "421 4.3.0 too many open files", ServerFails},
		{Greeting, "421 4.7.0 mx.example.org Server closing connection", ServerFails},
		{Greeting, "554 5.7.1 <unknown[192.0.2.1]>: Client host rejected: Access denied", CallerRefused},
		{Greeting, "554 no service here", ServerFails},
		{Hello, "454 4.7.0 TLS not available due to local problem", ServerFails},
		{Hello, "454 4.7.0 Error: too many new TLS sessions from mx[192.0.2.1]", Limited},
		{Sender, "451 4.7.1 Service unavailable - try again later", ServerFails},
		{Sender, "451 4.7.1 Try again later", ServerFails},
		{Sender, "452 4.3.1 Insufficient system storage", ServerFails},
		{Sender, "450 4.7.1 Error: too much mail from 192.0.2.1", Limited},
		{Sender, "430 Authentication required", CallerRefused},
		{Sender, "530 5.7.0 Authentication required.", CallerRefused},
		{Recipient, "451 4.3.0 <a@greylist.example>: Temporary lookup failure", ServerFails},
		{Recipient, "451 4.3.5 <a@example.org>: Recipient address rejected: Server configuration problem", ServerFails},
		{Recipient, "451 4.7.1 Service unavailable - try again later", ServerFails},
		{Recipient, "450 4.7.1 <a@example.org>: Recipient address rejected: Temporary internal error", ServerFails},
		{Recipient, "451 something new", ServerFails},
		{Recipient, "450 4.2.0 <a@example.org>: Recipient address rejected: Greylisted, see http://example.org/help", Greylisted},
		{Recipient, "451 4.7.1 Try again later", CallerRefused},
		{Recipient, "450 4.7.1 <a@mail.internal>: Helo command rejected: Host not found", CallerRefused},
		{Recipient, "450 4.7.1 Service unavailable; Client host [192.0.2.1] blocked using list.example", CallerRefused},
		{Recipient, "454 4.7.1 <a@example.org>: Relay access denied", CallerRefused},
		{Recipient, "550 5.1.1 <a@example.org>: Recipient address rejected: User unknown", AddressRefused},
		{Recipient, "450 4.1.1 <a@example.org>: Recipient address rejected: User unknown", AddressRefused},
		{Recipient, "552 5.2.2 Mailbox is full", AddressRefused},
	} {
		if got := Of(c.step, c.line); got != c.want {
			t.Errorf("%q means %d, want %d", c.line, got, c.want)
		}
	}
}
