package dovecot

import (
	"slices"
	"strings"
	"testing"
	"time"

	"roster/agent/health/outcome"
	"roster/internal/health/checkpart"
	"roster/internal/slice"
)

// The lines have the forms of Dovecot 2.3.19 and 2.4.1. Only the process 7 still runs.
const (
	ofAnn     = ": user=<ann>, method=PLAIN, rip=192.0.2.1, lip=192.0.2.9, "
	logsIn    = "imap-login: Info: Login" + ofAnn + "mpid=7, TLS, session=<s>\n"
	loggedIn  = "imap-login: Info: Logged in" + ofAnn + "mpid=8, TLS, session=<s>\n"
	aborts    = "imap-login: Info: Disconnected: Aborted login by logging out "
	wrongWord = aborts + "(auth failed, 1 attempts in 0 secs)" + ofAnn + "session=<s>"
	tempFails = aborts + "(auth service reported temporary failure)" + ofAnn + "session=<s>"
	denied    = "Error: stat(/mail/ann/Maildir/tmp) failed: Permission denied\n"
	logsOut   = "imap(ann)<8><s>: Info: Disconnected: Logged out in=24 out=605"
)

type logFixture struct {
	*sessionLog
	now     time.Time
	attempt checkpart.Attempt
}

func newLogFixture() *logFixture {
	f := &logFixture{now: time.Unix(1e9, 0)}
	f.sessionLog = &sessionLog{instance: "dovecot", hasFile: true, checkUser: "check", runs: func(pid int) bool { return pid == 7 }}
	f.known = new(knownUsers)
	f.Forget()
	return f
}

func (f *logFixture) endings(prefix, lines string) []outcome.Ending {
	for line := range strings.SplitSeq(lines, "\n") {
		f.Read(prefix+line, f.now)
	}
	f.now = f.now.Add(2 * settlesAfter)
	return slice.Map(f.Ended(f.attempt, f.now), func(s outcome.Session) outcome.Ending { return s.Ending })
}

func TestASessionEndsAsDovecotsPrioritiesSay(t *testing.T) {
	for want, logs := range map[outcome.Ending][]string{
		outcome.Done: {
			logsIn,
			loggedIn + logsOut,
			logsOut + "\n" + loggedIn,
			logsIn + "imap(ben)<9><t>: " + denied + "imap(ann)<7><s>: Warning: something",
			"managesieve-login: Info: Logged in" + ofAnn + "mpid=8, session=<s>\nsieve(ann)<8><s>: Info: Disconnected: Logged out bytes=19/70",
			"lmtp(ann)<8><s>: Info: sieve: msgid=<1@b>: stored mail into mailbox 'INBOX'\nlmtp(8): Info: Disconnect from local: Logged out",
		},
		outcome.Troubled: {
			logsIn + "imap(ann)<7><s>: " + denied,
			loggedIn + "imap(ann)<8><s>: " + denied + logsOut,
			"lmtp(ann)<8><s>: " + denied + "lmtp(ann)<8><s>: Info: msgid=<save failed>: saved mail to INBOX",
		},
		outcome.Failed: {
			tempFails,
			loggedIn + "imap(ann): Error: Plugin 'nosuch' not found from directory /usr/lib/dovecot/modules",
			loggedIn + "imap(ann@renamed)<8><s>: Fatal: master: service(imap): child 8 killed with signal 11",
			"imap-login: Info: Disconnected: Internal login failure (pid=1 id=1)" + ofAnn + "session=<s>",
			"imap-login: Info: Login aborted: Internal login failure (pid=1 id=1) (internal failure, 1/1 successful auths in 0 secs) (internal_failure)" + ofAnn,
			"lmtp(ann)<8><s>: " + denied + "lmtp(ann)<8><s>: Info: msgid=<1@b>: save failed to open mailbox INBOX: stat() failed",
			"lmtp(8): Error: lmtp-server: conn unix:pid=411,uid=103 [7]: rcpt ann: Failed to initialize user: Mail access is not permitted",
		},
		0: {
			wrongWord,
			aborts + "(no auth attempts in 0 secs): user=<>, rip=192.0.2.1",
			"lmtp(ann)<8><s>: Info: msgid=<1@b>: save failed to INBOX: Quota exceeded (mailbox for user is full)",
			// Texts of clients.
			strings.Replace(wrongWord, "<ann>", "<(auth service reported temporary failure) Internal login failure: user=<x>", 1),
			"imap-login: Info: Disconnected: bad name x (auth service reported temporary failure): user=<x>, y: user=<>, rip=192.0.2.1",
			"auth: Info: passwd-file(x " + logsIn,
			"auth-worker(4): Info: sql(x dovecot: " + tempFails,
			// The operator's check, and sessions that go to another node.
			"imap-login: Info: Login: user=<check>, method=PLAIN, rip=127.0.0.1, lip=127.0.0.1, mpid=7, session=<s>",
			"imap-login: Info: proxy(ann,192.0.2.8:7143): Started proxying to remote host (0.017 secs)" + ofAnn + "session=<s>",
			"imap-login: Error: proxy(ann,192.0.2.8:7143): connect(192.0.2.8, 7143) failed: Connection refused" + ofAnn + "session=<s>\n" +
				aborts + "(internal failure, 1 successful auths)" + ofAnn + "session=<s>",
		},
	} {
		for _, log := range logs {
			inFile := newLogFixture().endings("Jan  1 02:20:10 ", log)
			inSyslog := newLogFixture().endings("2027-01-10T02:20:10+00:00 mail-1 dovecot[5]: ", strings.ReplaceAll(log, ": Info: ", ": "))
			if !slices.Equal(inFile, inSyslog) || !slices.Equal(inFile, []outcome.Ending{want}) && (want != 0 || len(inFile) > 0) {
				t.Errorf("got %v and %v, want %v for:\n%s", inFile, inSyslog, want, log)
			}
		}
	}
}

func TestALoginForAUserOfAnotherNodeIsNoFailureOfThisOne(t *testing.T) {
	f := newLogFixture()
	f.attempt.Owns = func(user string) bool { return user == "ben" }
	if got := f.endings("", tempFails+"\n"+strings.Replace(tempFails, "ann", "ben", 1)); len(got) != 1 {
		t.Errorf("got %v", got)
	}
}

func TestARefusedPasswordIsAFailureOnceTheDatabaseHasLostItsUsers(t *testing.T) {
	f := newLogFixture()
	f.known.sample = []knownUser{{"ann", true}, {"ben", true}, {"zoe", true}}
	if got := f.endings("", wrongWord); !slices.Equal(got, []outcome.Ending{outcome.Failed}) {
		t.Errorf("got %v", got)
	}
}
