package postfix

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/agent/health/outcome"
	"roster/internal/health/checkpart"
	"roster/internal/slice"
)

// The lines have the forms of Postfix 3.7. S stands for smtpd, C for cleanup, and M for master.
const (
	connects = "S connect from unknown[192.0.2.1]\n"
	queues   = connects + "S 4B5E99: client=unknown[192.0.2.1]\n"
	leaves   = "\nS disconnect from unknown[192.0.2.1] ehlo=1 "
	noData   = leaves + "mail=1 rcpt=1 data=0/1 quit=1 commands=4/5"
	noRCPT   = leaves + "mail=1 rcpt=0/1 quit=1 commands=3/4"
	refuses  = connects + "S NOQUEUE: reject: RCPT from unknown[192.0.2.1]: "
	fromTo   = "; from=<a@b.test> to=<u@x.test> proto=ESMTP helo=<h>"
	noMilter = "S warning: connect to Milter service inet:127.0.0.1:9: Connection refused\n"
	byMilter = "milter-reject: END-OF-MESSAGE from unknown[192.0.2.1]: 4.7.1 Service unavailable - try again later" + fromTo
)

func readLog(lines string) []outcome.Session {
	l := newSessionLog(nil)
	l.own = []netip.Addr{netip.MustParseAddr("192.0.2.9")}
	l.names = logNames{
		programs: map[string]string{"postfix/smtpd": "smtpd", "postfix/cleanup": "cleanup", "postfix/master": "master"},
		entries:  map[string][]smtpdEntry{"postfix/smtpd": {{"smtp", "smtp-inbound"}, {"127.0.0.1:10025", ""}}},
	}
	l.entryOf = func(pid string) string { return map[string]string{"7": "smtp", "8": "127.0.0.1:10025"}[pid] }
	names := map[string]string{"S": "postfix/smtpd[7]", "F": "postfix/smtpd[8]", "C": "postfix/cleanup[9]", "M": "postfix/master[1]"}
	for line := range strings.SplitSeq(lines, "\n") {
		program, text, _ := strings.Cut(line, " ")
		l.Read("Jan  1 02:06:05 mail-1 "+names[program]+": "+text, time.Time{})
	}
	return l.Ended(checkpart.Attempt{}, time.Time{})
}

func TestASessionEndsAsPostfixsCodesAndCountsSay(t *testing.T) {
	for want, logs := range map[outcome.Ending][]string{
		outcome.Done: {
			queues + leaves + "mail=1 rcpt=1 data=1 quit=1 commands=5",
			queues + leaves + "mail=1 rcpt=1 bdat=2 quit=1 commands=6",
			refuses + "451 4.3.0 <u@x.test>: Temporary lookup failure" + fromTo + leaves + "mail=2 rcpt=1/2 data=1/2 commands=5/7",
		},
		outcome.Failed: {
			refuses + "451 4.3.5 <a@b.test>: Sender address rejected: Server configuration error" + fromTo + noRCPT,
			queues + "S 4B5E99: reject: DATA from unknown[192.0.2.1]:4711: 451 4.3.5 <DATA>: Data command rejected: Server configuration problem" + fromTo + noData,
			connects + "S proxy-reject: END-OF-MESSAGE: 451 4.3.0 Error: queue file write error" + fromTo + noData,
			queues + "C warning: 4B5E99: body_checks map lookup problem -- message not accepted, try again later" + noData,
			queues + "C warning: milter inet:127.0.0.1:9: can't read SMFIC_BODYEOB reply packet header: Success\nC 4B5E99: " + byMilter + noData,
			queues + "M warning: process /usr/lib/postfix/sbin/smtpd pid 7 killed by signal 11",
			connects + "S warning: connect to proxy filter 127.0.0.1:10080: Connection refused" + leaves + "auth=1 mail=1 rcpt=0/1 commands=3/4",
		},
		outcome.Troubled: {
			connects + "S warning: Illegal address syntax from unknown[192.0.2.1] in RCPT command: <a b>" + leaves + "auth=1 mail=1 rcpt=0/1 commands=3/4",
			refuses + "553 5.7.1 <a@b.test>: Sender address rejected: not owned by user ann" + fromTo + leaves + "auth=1 mail=1 rcpt=0/1 commands=3/4",
			queues + "S warning: 4B5E99: queue file size limit exceeded" + leaves + "auth=1 mail=1 rcpt=1 data=0/1 commands=4/5",
		},
		0: {
			connects + leaves + "auth=1/2 mail=1 rcpt=1 quit=1 commands=5/6",
			// Strangers.
			connects + "S warning: unknown[192.0.2.1]: SASL PLAIN authentication failed: Connection lost to authentication server" + leaves + "auth=0/1 commands=1/2",
			refuses + "454 4.7.1 <u@far.test>: Relay access denied" + fromTo + noRCPT,
			refuses + "550 5.1.1 <u@x.test>: Recipient address rejected: User unknown" + fromTo + noRCPT,
			refuses + "450 4.3.2 <a@b.test>: Sender address rejected: Try again later" + fromTo + noRCPT,
			refuses + "552 5.3.4 Message size exceeds fixed limit" + fromTo + noRCPT,
			connects + "S warning: unknown[192.0.2.1]: SASL PLAIN authentication failed: (reason unavailable), sasl_username=ann" + leaves + "auth=0/1 commands=1/2",
			queues + "C 4B5E99: " + byMilter + noData,
			queues + "S lost connection after DATA (0 bytes) from unknown[192.0.2.1]" + noData,
			queues + leaves + "mail=1 rcpt=1 bdat=1/2 commands=4/5",
			// Texts of clients.
			refuses + `454 4.7.1 <"x]: 451 4.3.0 y"@far.test>: Relay access denied` + fromTo + noRCPT,
			connects + "S warning: non-SMTP command from unknown[192.0.2.1]: disconnect from a[b] data=1" + noRCPT,
			queues + "C 4B5E99: message-id=4B5E99: reject: DATA from a[b]: 451 4.3.0 x" + noData,
			queues + "C 4B5E99: warning: header Subject: 4B5E99: x -- message not accepted, try again later" + noData,
			// A health check, the agent, and the port behind a filter.
			connects + noMilter + "S NOQUEUE: " + byMilter + leaves + "quit=1 commands=2",
			strings.ReplaceAll(refuses+"451 4.3.0 <u@x.test>: Temporary lookup failure"+fromTo+noRCPT, "192.0.2.1", "192.0.2.9"),
			"F connect from localhost[127.0.0.1]\nF disconnect from localhost[127.0.0.1] ehlo=1 mail=1 rcpt=1 data=1 quit=1 commands=5",
		},
	} {
		for _, log := range logs {
			got := slice.Map(readLog(log), func(s outcome.Session) outcome.Ending { return s.Ending })
			if !slices.Equal(got, []outcome.Ending{want}) && (want != 0 || len(got) > 0) {
				t.Errorf("got %v, want %v for:\n%s", got, want, log)
			}
		}
	}
}

func TestAFailureForOneMailboxHasOneSubjectAndItsSignHasNoName(t *testing.T) {
	const failure = refuses + "451 4.3.0 <u@x.test>: Temporary lookup failure; "
	all := readLog(failure + "from=<a@b.test> to=<u@x.test> proto=ESMTP helo=<h>" + noRCPT + "\n" +
		failure + `from=<"a> to=<other"@b.test> to=<U+tag@x.test> proto=ESMTP helo=<h>` + noRCPT)
	if len(all) != 2 || all[0].Subject != all[1].Subject || strings.Contains(all[0].Sign, "test") {
		t.Errorf("got %+v", all)
	}
}
