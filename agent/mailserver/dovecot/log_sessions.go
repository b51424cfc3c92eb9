package dovecot

import (
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/agent/health/outcome"
	"roster/agent/host/procfs"
	"roster/internal/health/checkpart"
)

// A session may last for days, so it is judged by its first seconds:
//
//	the login fails inside Dovecot                        failed
//	its process crashes, or ends with only an error       failed
//	its process logs an error, and goes on                troubled
//	otherwise, after a login                              done
//
// For LMTP, each delivery is a session. A session that Dovecot passes on to another node has no line "Login", and no
// process of its user. So it counts only on that node.

// settlesAfter is how long a session is watched. Lines of different processes may also come in any order.
const settlesAfter = 3 * time.Second

// servicesOfPrograms has the service for each name in the log, without "-login".
var servicesOfPrograms = map[string]string{
	"imap": "imap", "pop3": "pop3", "lmtp": "lmtp", "submission": "submission", "managesieve": "managesieve", "sieve": "managesieve",
}

var (
	loginEnds  = regexp.MustCompile(`^(Disconnected|Aborted login|Login aborted)\b`)
	userFailed = regexp.MustCompile(`^lmtp-server: conn .*?\]: rcpt (\S+): Failed to initialize user: `)
	// A sender can add these words to a line by the id of a message, but cannot remove them.
	mailStored = regexp.MustCompile(`: (saved mail to|stored mail into mailbox) `)
)

// sessionLog implements outcome.Log.
type sessionLog struct {
	server *Server
	// instance is Dovecot's name in syslog. hasFile is true if it also writes a log itself.
	instance string
	hasFile  bool
	// checkUser is the user of the operator's check. own has the addresses of this host.
	checkUser string
	own       []netip.Addr
	// runs reports whether a process exists.
	runs func(pid int) bool
	// known gets the users who have logged in.
	known *knownUsers

	// waiting has the sessions that have not settled, oldest first.
	waiting []mailSession
	// traces has what the processes of users have logged lately.
	traces map[traceKey]trace
}

// mailSession is a login or a delivery. Its Ending is set if a login process has already told it.
type mailSession struct {
	outcome.Session
	// process identifies its lines: the pid after a login, or all ids of a delivery.
	process string
	// isRefused is true for a login with a wrong password or an unknown user.
	isRefused bool
}

// traceKey names the lines of a session. Those without ids have only its user.
type traceKey struct{ service, user, process string }

// trace says which kinds of lines there were. ended is for the usual last line of a session, and for a stored message.
type trace struct {
	erred, crashed, ended bool
	last                  time.Time
}

func newSessionLog(s *Server) *sessionLog {
	runs := func(pid int) bool {
		process, err := procfs.Find(pid)
		return err == nil && process.Alive()
	}
	return &sessionLog{
		server: s, checkUser: s.daemon.Config.GetCheck().GetUser(), runs: runs,
		known: &s.known, traces: map[traceKey]trace{},
	}
}

// Forget implements outcome.Log.
func (l *sessionLog) Forget() { l.waiting, l.traces = nil, map[traceKey]trace{} }

// Read implements outcome.Log.
func (l *sessionLog) Read(text string, now time.Time) outcome.Line {
	line := parseLine(text, l.instance, l.hasFile)
	program, isLogin := strings.CutSuffix(line.program, "-login")
	service := servicesOfPrograms[program]
	reloads, starts := strings.HasPrefix(line.text, "SIGHUP received"), strings.HasPrefix(line.text, "Dovecot v")
	switch {
	case line.program == "master" && (reloads || starts):
		return outcome.Loaded
	case service == "", line.priority == "Debug":
		return outcome.Other
	case isLogin:
		l.readLogin(service, line, now)
	case service == "lmtp":
		l.readDelivery(line, now)
	case line.isError() || strings.HasPrefix(line.text, "Disconnected"):
		l.note(keyOf(service, line.user, line.pid()), line, !line.isError(), now)
	}
	if line.priority != "Info" {
		return outcome.Other // errors alone would never show a session that is done
	}
	return outcome.OfSession
}

func keyOf(service, user, process string) traceKey {
	if process != "" {
		user = "" // a userdb may have changed the name since the login
	}
	return traceKey{service, user, process}
}

func (l *sessionLog) readLogin(service string, line logLine, now time.Time) {
	event, rest, _ := strings.Cut(line.text, ": user=<")
	user, _, _ := strings.Cut(rest, ">, ")
	isImitated := strings.Contains(rest, ": user=<") // then the event may be a client's text
	if line.priority != "Info" || user == "" || isImitated || l.isOwnCheck(user, line) {
		return
	}
	s := mailSession{Session: outcome.Session{Service: service, Subject: user, Began: now}}
	switch {
	case event == "Login", event == "Logged in":
		s.process = line.field("mpid")
		l.known.add(user)
	case !loginEnds.MatchString(event):
		return
	case strings.Contains(event, "(auth service reported temporary failure"):
		s.Ending, s.Sign = outcome.Failed, "their passwords cannot be checked"
	case strings.Contains(event, "Internal login failure"):
		s.Ending, s.Sign = outcome.Failed, "their logins fail after the password"
	case strings.Contains(event, "(auth failed, "):
		s.isRefused = true
	default:
		return
	}
	l.waiting = append(l.waiting, s)
}

func (l *sessionLog) isOwnCheck(user string, line logLine) bool {
	if !strings.EqualFold(user, l.checkUser) {
		return false
	}
	ip, _ := netip.ParseAddr(line.field("rip"))
	return ip.IsLoopback() || slices.Contains(l.own, ip)
}

func (l *sessionLog) readDelivery(line logLine, now time.Time) {
	s := mailSession{Session: outcome.Session{Service: "lmtp", Subject: line.user, Began: now}, process: line.ids}
	if _, err := strconv.Atoi(line.user); err == nil && line.ids == "" { // the process has no user yet
		if m := userFailed.FindStringSubmatch(line.text); m != nil && line.isError() {
			s.Ending, s.Sign, s.Subject = outcome.Failed, "their recipients cannot be opened", strings.ToLower(m[1])
			l.waiting = append(l.waiting, s)
		}
		return
	}
	isStored := !line.isError() && mailStored.MatchString(line.text)
	if line.user == "" || !isStored && !line.isError() {
		return
	}
	key := keyOf(s.Service, line.user, line.ids)
	if _, has := l.traces[key]; !has {
		l.waiting = append(l.waiting, s)
	}
	l.note(key, line, isStored, now)
}

func (l *sessionLog) note(key traceKey, line logLine, ended bool, now time.Time) {
	was := l.traces[key]
	l.traces[key] = trace{erred: was.erred || line.isError(), crashed: was.crashed || line.isFatal(), ended: was.ended || ended, last: now}
}

// Ended implements outcome.Log.
func (l *sessionLog) Ended(attempt checkpart.Attempt, now time.Time) (all []outcome.Session) {
	settled := 0
	for settled < len(l.waiting) && now.Sub(l.waiting[settled].Began) >= settlesAfter {
		settled++
	}
	sessions := l.waiting[:settled]
	l.waiting = slices.Clone(l.waiting[settled:])

	lostUsers := l.known.areLost()
	for _, s := range sessions {
		if s.isRefused && lostUsers {
			s.Ending, s.Sign = outcome.Failed, "the password database has lost the users who logged in earlier"
		}
		// With `users`, a login for a group of another node, or of none, fails by design.
		if s.Ending == outcome.Failed && attempt.Owns != nil && !attempt.Owns(s.Subject) {
			continue
		}
		if s.Ending == 0 && !s.isRefused {
			s.Ending, s.Sign = l.endingOf(s)
		}
		if s.Ending != 0 {
			all = append(all, s.Session)
		}
	}
	maps.DeleteFunc(l.traces, func(_ traceKey, t trace) bool { return now.Sub(t.last) >= 2*settlesAfter })
	return all
}

// endingOf judges a session by the lines of its process. It returns 0 if they prove nothing.
func (l *sessionLog) endingOf(s mailSession) (outcome.Ending, string) {
	own, ofUser := l.traces[keyOf(s.Service, s.Subject, s.process)], l.traces[keyOf(s.Service, s.Subject, "")]
	erred, ended := own.erred || ofUser.erred, own.ended || ofUser.ended
	pid, _ := strconv.Atoi(s.process) // the format may lack it
	vanished := !ended && (s.Service == "lmtp" || pid != 0 && !l.runs(pid))
	switch {
	case own.crashed, ofUser.crashed && !ended:
		return outcome.Failed, "their processes end with a fatal error"
	case erred && vanished:
		return outcome.Failed, "their sessions end with an error"
	case erred:
		return outcome.Troubled, "each session logs an error"
	case vanished:
		return 0, ""
	}
	return outcome.Done, ""
}
