package handover

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/mailserver/postfix/resolver"
)

// queueFile is the output of `postcat -e` of Postfix 3.7.
const queueFile = `*** ENVELOPE RECORDS deferred/7/779614D ***
message_size:             259             481               4              20             259               0
message_arrival_time: Sun Dec 27 04:43:28 2026
named_attribute: envelope_id=env+id
named_attribute: ret_flags=2
sender_fullname: root
sender: a b@lab.test
named_attribute: notify_flags=8
named_attribute: dsn_orig_rcpt=rfc822;bob@lab.test
original_recipient: bob@lab.test
done_recipient: bob@lab.test
named_attribute: notify_flags=10
named_attribute: dsn_orig_rcpt=rfc822;bob@lab.test
original_recipient: bob@lab.test
recipient: carl@lab.test
*** MESSAGE CONTENTS deferred/7/779614D ***
*** HEADER EXTRACTED deferred/7/779614D ***
named_attribute: encoding=8bit
named_attribute: notify_flags=1
original_recipient: x"y@far.test
recipient: x"y@far.test
*** MESSAGE FILE END deferred/7/779614D ***
`

func cause(err error) string {
	var stay *Stay
	switch {
	case errors.As(err, &stay):
		return stay.Cause
	case err != nil:
		return "error"
	}
	return ""
}

func TestAnEnvelopeHasOnlyTheRecipientsThatWait(t *testing.T) {
	e, err := parseEnvelope(queueFile)
	want := []string{
		`MAIL FROM:<"a b"@lab.test> SIZE=559 BODY=8BITMIME RET=HDRS ENVID=env+2Bid`,
		`RCPT TO:<carl@lab.test> NOTIFY=SUCCESS,DELAY ORCPT=rfc822;bob@lab.test`,
		`RCPT TO:<"x\"y"@far.test> NOTIFY=NEVER ORCPT=rfc822;x"y@far.test`,
	}
	if got := e.commands(func(string) bool { return true }); err != nil || !slices.Equal(got, want) || !e.aliased {
		t.Errorf("%q, %v", got, err)
	}
	if got := e.commands(func(string) bool { return false }); got[1] != "RCPT TO:<carl@lab.test>" {
		t.Errorf("without extensions: %q", got)
	}
}

func TestAMessageStaysIfItsEnvelopeWouldChange(t *testing.T) {
	const options, sender = "259               0", "sender: "
	for _, c := range []struct{ old, new, want string }{
		{options, "259 32", RequireTLS},
		{options, "259 64", Option},
		{options, "259 19", ""}, // SMTPUTF8 and the header TLS-Required
		{sender, "verp_delimiters: +=\n" + sender, Option},
		{sender, "redirect_to: boss@lab.test\n" + sender, Option},
		{sender, "named_attribute: trace_flags=512\n" + sender, Option},
		{sender, "named_attribute: trace_flags=0\n" + sender, ""},
		{"carl@", "ca\rrl@", Option},
		{"carl@", "ca\xffrl@", Option},
		{"*** MESSAGE FILE END", "*** HEADER", "error"},
	} {
		if _, err := parseEnvelope(strings.Replace(queueFile, c.old, c.new, 1)); cause(err) != c.want {
			t.Errorf("with %q: %v, want %q", c.new, err, c.want)
		}
	}
}

func hop(transport, nexthop string, flags int) resolver.Hop {
	return resolver.Hop{Transport: transport, NextHop: nexthop, Flags: flags}
}

func TestAMessageMovesOnlyIfItReachesTheSameMailbox(t *testing.T) {
	const master = "smtp unix - - y - - smtp\nlmtp unix - - y - - lmtp\nlocal unix - n n - - local\nvirtual unix - n n - - virtual\n" +
		"retry unix - - y - - error\nlda unix - n n - - pipe argv=/bin/lda\n"
	const remote = 1 << 12
	out, box := hop("smtp", "[a]:25", remote), hop("virtual", "lab.test", resolver.ClassVirtual)
	lmtp := func(nexthop string) resolver.Hop { return hop("lmtp", nexthop, resolver.ClassVirtual) }
	account := hop("local", "mail-1", resolver.ClassLocal)
	for name, c := range map[string]struct {
		from, to      resolver.Hop
		main, address string
		sameStore     bool
		want          string
	}{
		"another relayhost":        {from: out, to: hop("smtp", "[b]:25", remote)},
		"parked with retry":        {from: hop("retry", "later", remote), to: out},
		"the target's own domain":  {from: out, to: box, sameStore: true, want: Route},
		"two disks":                {from: box, to: box, want: Mailbox},
		"one store":                {from: box, to: box, sameStore: true},
		"unknown to the target":    {from: box, to: out, sameStore: true, want: Route},
		"each host's Dovecot":      {from: lmtp("unix:private/lmtp"), to: lmtp("unix:private/lmtp"), want: Mailbox},
		"Dovecot at loopback":      {from: lmtp("inet:127.0.0.1:24"), to: lmtp("inet:127.0.0.1:24"), want: Mailbox},
		"one mailbox server":       {from: lmtp("inet:192.0.2.1:24"), to: lmtp("inet:192.0.2.1:24")},
		"two mailbox servers":      {from: lmtp("[192.0.2.1]"), to: lmtp("[192.0.2.2]"), want: Route},
		"an account":               {from: account, to: account, sameStore: true, want: Mailbox},
		"an account in the store":  {from: account, to: hop("local", "mail-2", resolver.ClassLocal), main: "mailbox_transport = lmtp:unix:x", sameStore: true},
		"localhost":                {from: account, to: account, main: "mailbox_transport = lmtp:unix:x", address: "root@localhost", sameStore: true, want: Mailbox},
		"a program":                {from: hop("lda", "", remote), to: hop("lda", "", remote), sameStore: true, want: Mailbox},
		"a program for a mailbox":  {from: hop("lda", "", resolver.ClassVirtual), to: hop("lda", "", resolver.ClassVirtual), sameStore: true},
		"an alias before a filter": {from: hop("error", "", resolver.ClassAlias), to: hop("error", "", resolver.ClassAlias), want: Mailbox},
	} {
		s := parseSettings(c.main, master)
		onHost := func(nexthop string) bool { return mayBeThisHost(t.Context(), nexthop) }
		e := envelope{Recipients: []recipient{{Route: routeOut}, {Address: c.address, Route: s.route(c.address, c.from, onHost)}}}
		err := leavesSource(e, c.sameStore)
		if err == nil {
			err = s.fitsTarget(e, []string{routeOut, s.route(c.address, c.to, onHost)})
		}
		if cause(err) != c.want {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestAMessagePassesTheFilterThatItWaitsFor(t *testing.T) {
	s := parseSettings("content_filter = scan:[127.0.0.1]:10024\n", "submission inet n - y - - smtpd -o content_filter=sign:x -o {content_filter = dlp:y}\n")
	for filter, want := range map[string]string{"": "", "scan:[127.0.0.1]:10024": "", "sign:x": "", "dlp:y": "", "smtp:[192.0.2.1]": Filter} {
		if err := s.fitsTarget(envelope{Filter: filter}, nil); cause(err) != want {
			t.Errorf("%q: %v", filter, err)
		}
	}
}

func TestAnSMTPPortGetsNothingThatItCouldDouble(t *testing.T) {
	for _, c := range []struct {
		main  string
		offer offer
		want  string
	}{
		{"always_bcc =\n", offer{}, ""},
		{"always_bcc = archive@lab.test\n", offer{}, Expanded},
		{"sender_bcc_maps = hash:x\n", offer{}, Expanded},
		{"", offer{aliased: true}, Expanded},
		{"", offer{Filter: "scan:x"}, Filter},
		{"", offer{Hold: true}, Held},
	} {
		if err := (&portWay{settings: parseSettings(c.main, "")}).fits(c.offer); cause(err) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// parseSettings returns the settings of a Postfix whose postconf prints these texts.
func parseSettings(main, master string) settings {
	ask := func(_ context.Context, argv ...string) (string, error) {
		return map[string]string{"-x": main, "-Mx": master}[argv[3]], nil
	}
	s, _ := Postfix{Conf: postconf.New("", ask)}.settings(context.Background())
	return s
}
