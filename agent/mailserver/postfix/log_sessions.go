package postfix

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/agent/health/outcome"
	"roster/internal/health/checkpart"
	"roster/internal/mail/smtpreply"
)

// A session is done if its last line counts a message that was accepted. It has failed if it has offered mail, and
// Postfix has answered with a failure of its own. A user who has logged in is no stranger: if all of that user's mail
// is refused, with any code, the session is troubled. All others were refused, or wanted nothing.
//
// Postfix logs each refusal of an envelope by a rule, and names the client in warnings about its mistakes. So if it
// only warns about something else, it has failed, as when a filter before the queue is dead.
//
// A login that fails never counts. Even "Connection lost to authentication server" may follow a wrong password, since
// Dovecot delays its answer for longer than Postfix waits.
//
// Lines quote senders, recipients and headers. So each pattern matches from the beginning of a line, and takes only
// what comes before a client's text.

// mostProcesses limits the memory for processes whose last line was lost.
const mostProcesses = 10000

const (
	queueID = `([0-9A-Za-z]+)`
	client  = `[^\s\[]*\[([^\]\s]*)\](?::\w+)?`
	// reply has the code, which cleanup leaves out, and the enhanced code.
	reply = `((?:\d{3} )?([45]\.\d{1,3}\.\d{1,3}))`
)

var (
	connectLine    = regexp.MustCompile(`^connect from ` + client + `$`)
	disconnectLine = regexp.MustCompile(`^disconnect from ` + client + `((?: [a-z]+=[\d/]+)*)$`)
	messageLine    = regexp.MustCompile(`^` + queueID + `: client=` + client + `(?:, sasl_method=[\w-]+, sasl_username=([^,]*))?`)
	rejectLine     = regexp.MustCompile(`^` + queueID + `: (milter-)?reject: ([A-Z-]+) from ` + client + `: ` + reply + `([^;]*)`)
	proxyLine      = regexp.MustCompile(`^proxy-reject: ([A-Z-]+): ` + reply)
	notTakenLine   = regexp.MustCompile(`^warning: ` + queueID + `: .* -- message not accepted, try again later$`)
	killedLine     = regexp.MustCompile(`^warning: process \S+ pid (\d+) (?:killed by signal|exit status) \d+$`)
	// A count such as data=1/3 has one accepted command of three. A refused chunk of BDAT loses its message.
	accepted    = regexp.MustCompile(` data=[1-9]| bdat=[1-9]\d* `)
	refusedUser = regexp.MustCompile(` auth=[1-9].* (mail|rcpt|data|bdat)=\d+/`)
	noEnvelope  = regexp.MustCompile(` auth=[1-9].* (mail|rcpt)=0/`)
	// The agent's own sessions never have these commands.
	notOfAgent = regexp.MustCompile(` (data|bdat|auth)=`)
)

// sessionLog implements outcome.Log.
type sessionLog struct {
	server  *Server
	entryOf func(pid string) string
	names   logNames
	// own has the addresses of this host.
	own []netip.Addr

	// open has the sessions by the pid of their smtpd, and messages has them by the id of their present message.
	open, messages map[string]*smtpSession
	// warned has the processes of cleanup that have logged a warning since their last line about a message.
	warned map[string]bool
	ended  []outcome.Session
	// nameless counts the failed sessions whose user is unknown.
	nameless int
}

// smtpSession is a connection to an smtpd.
type smtpSession struct {
	outcome.Session
	address string
	isLocal bool
	// message is the id of its present message, and user is its login.
	message, user string
	// sender is the sender or the HELO name in its last refusal. The log has the login only for a message.
	sender string
	// warned is true once its smtpd has logged a warning, and warnedOfItself if that did not name the client.
	warned, warnedOfItself bool
	// hasRefusal is true once it has logged a refusal.
	hasRefusal bool
}

func newSessionLog(s *Server) *sessionLog {
	l := &sessionLog{server: s, entryOf: entryOfProcess}
	l.Forget()
	return l
}

// Forget implements outcome.Log.
func (l *sessionLog) Forget() {
	l.open, l.messages, l.warned, l.ended = map[string]*smtpSession{}, map[string]*smtpSession{}, map[string]bool{}, nil
}

// Ended implements outcome.Log.
func (l *sessionLog) Ended(checkpart.Attempt, time.Time) (all []outcome.Session) {
	all, l.ended = l.ended, nil
	if len(l.open)+len(l.warned) > mostProcesses {
		l.Forget()
	}
	return all
}

// Read implements outcome.Log. A line has the form "TIME HOST NAME[PID]: TEXT".
func (l *sessionLog) Read(line string, now time.Time) outcome.Line {
	head, text, _ := strings.Cut(line, ": ")
	name, pid, _ := strings.Cut(strings.TrimSuffix(head[strings.LastIndex(head, " ")+1:], "]"), "[")
	switch l.names.programs[name] {
	case "master":
		return l.readMaster(text)
	case "cleanup":
		l.readCleanup(pid, text)
	case "smtpd":
		if m := connectLine.FindStringSubmatch(text); m != nil {
			l.begin(pid, l.names.serviceOf(name, pid, l.entryOf), m[1], now)
		}
		if s := l.open[pid]; s != nil {
			l.readSMTPD(s, pid, text)
			return outcome.OfSession
		}
	}
	return outcome.Other
}

func (l *sessionLog) begin(pid, service, address string, now time.Time) {
	l.remove(pid)
	if service != "" {
		ip, _ := netip.ParseAddr(address)
		l.open[pid] = &smtpSession{
			Session: outcome.Session{Service: service, Began: now},
			address: address,
			isLocal: ip.IsLoopback() || slices.Contains(l.own, ip),
		}
	}
}

func (l *sessionLog) remove(pid string) {
	if s := l.open[pid]; s != nil {
		delete(l.messages, s.message)
		delete(l.open, pid)
	}
}

func (l *sessionLog) readMaster(text string) outcome.Line {
	if strings.HasPrefix(text, "daemon started -- ") || strings.HasPrefix(text, "reload -- ") {
		return outcome.Loaded
	}
	if m := killedLine.FindStringSubmatch(text); m != nil {
		// No line counts the commands of this session. Only a message shows that it was more than a health check.
		if s := l.open[m[1]]; s != nil && s.message != "" {
			s.fail("smtpd ends abnormally", s.user)
			l.ended = append(l.ended, s.Session)
		}
		l.remove(m[1])
	}
	return outcome.Other
}

func (l *sessionLog) readCleanup(pid, text string) {
	if m := notTakenLine.FindStringSubmatch(text); m != nil && l.messages[m[1]] != nil {
		s := l.messages[m[1]]
		s.fail("cleanup does not take their messages", s.user)
	}
	if m := rejectLine.FindStringSubmatch(text); m != nil && l.messages[m[1]] != nil {
		l.messages[m[1]].judge(rejectOf(m, text), l.warned[pid])
	}
	if strings.HasPrefix(text, "warning: ") {
		l.warned[pid] = true
	} else {
		delete(l.warned, pid)
	}
}

func (l *sessionLog) readSMTPD(s *smtpSession, pid, text string) {
	if m := disconnectLine.FindStringSubmatch(text); m != nil {
		l.end(s, m[2]+" ")
		l.remove(pid)
	} else if m := messageLine.FindStringSubmatch(text); m != nil {
		delete(l.messages, s.message)
		s.message, s.user = m[1], m[3]
		l.messages[s.message] = s
	} else if m := rejectLine.FindStringSubmatch(text); m != nil {
		s.sender = cmp.Or(fieldIn(text, "from"), fieldIn(text, "helo"))
		s.judge(rejectOf(m, text), s.warned)
	} else if m := proxyLine.FindStringSubmatch(text); m != nil {
		s.judge(reject{step: m[1], codes: m[2], enhanced: m[3], recipient: recipientIn(text)}, s.warned)
	} else if strings.HasPrefix(text, "warning: ") {
		s.warned = true
		s.warnedOfItself = s.warnedOfItself || !strings.Contains(text, s.address)
	}
}

// end takes the counts of a session's commands.
func (l *sessionLog) end(s *smtpSession, counts string) {
	mayBeAgent := s.isLocal && !notOfAgent.MatchString(counts)
	switch {
	case accepted.MatchString(counts):
		l.ended = append(l.ended, outcome.Session{Service: s.Service, Ending: outcome.Done, Began: s.Began})
	case s.Ending == outcome.Failed && strings.Contains(counts, " mail=") && !mayBeAgent:
		l.ended = append(l.ended, s.Session)
	case noEnvelope.MatchString(counts) && s.warnedOfItself && !s.hasRefusal:
		l.nameless++ // no line names a user, so no user's own fault explains it
		s.fail("it refuses their mail, and logs only a warning", strconv.Itoa(l.nameless))
		l.ended = append(l.ended, s.Session)
	case refusedUser.MatchString(counts):
		s.Ending, s.Sign = outcome.Troubled, "it refuses the mail of each user who logs in"
		s.Subject = cmp.Or(s.user, s.sender, s.address)
		l.ended = append(l.ended, s.Session)
	}
}

// reject is a refusal of one command.
type reject struct {
	byMilter bool
	// codes is like "451 4.3.5", and enhanced is its second word. words follow them, and may have a client's text.
	step, codes, enhanced, words, recipient string
}

func rejectOf(m []string, text string) reject {
	return reject{byMilter: m[2] != "", step: m[3], codes: m[5], enhanced: m[6], words: m[7], recipient: recipientIn(text)}
}

// judge takes a refusal. warned says whether its process has logged a warning before.
func (s *smtpSession) judge(r reject, warned bool) {
	s.hasRefusal = true
	// A milter that is lost has the code of one that greylists or defers. But Postfix also warns about it.
	lostMilter := r.byMilter && warned && r.enhanced[0] == '4' && smtpreply.Of(smtpreply.Recipient, "451 "+r.enhanced+r.words) == smtpreply.ServerFails
	if !lostMilter && !smtpreply.IsOwnFailure(r.enhanced) {
		return
	}
	subject := cmp.Or(s.user, r.recipient)
	if r.step == "RCPT" {
		subject = r.recipient
	}
	s.fail("they get "+r.codes+" at "+r.step, subject)
}

// fail marks the session. The log may name no user and no recipient.
func (s *smtpSession) fail(sign, subject string) {
	s.Ending, s.Sign, s.Subject = outcome.Failed, sign, cmp.Or(subject, s.message, s.sender)
}

// fieldIn returns a field of a refusal in lower case, or "". The texts before it may imitate it.
func fieldIn(text, name string) string {
	_, rest, _ := strings.CutLast(text, " "+name+"=<")
	value, _, _ := strings.Cut(rest, ">")
	return strings.ToLower(value)
}

// recipientIn returns the mailbox that a refusal names, or "".
func recipientIn(text string) string {
	local, domain, _ := strings.Cut(fieldIn(text, "to"), "@")
	local, _, _ = strings.Cut(local, "+")
	return strings.TrimSuffix(local+"@"+domain, "@")
}
