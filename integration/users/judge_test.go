package users

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
)

// none fails the test if a list is not empty.
func (s *fixture) none(what string, list []string) {
	s.t.Helper()
	if len(list) > 0 {
		s.t.Errorf("%s: %s", what, examples(list))
	}
}

func examples(list []string) string {
	return strings.TrimSpace(fmt.Sprintf("%d\n%s", len(list), strings.Join(list[:min(len(list), 8)], "\n")))
}

// start starts the clients, and waits until each idler has had the time to log in.
func (s *fixture) start(front string) {
	s.t.Helper()
	s.load = startLoad(s.t.Context(), front, s.demand)
	s.serve(s.idlers)
}

// serve waits for so many further messages.
func (s *fixture) serve(messages int) {
	s.t.Helper()
	s.load.note(func(t *tally) { messages += t.accepted })
	cluster.Until(s.t, bound, "messages are accepted", func() (err error) {
		s.load.note(func(t *tally) {
			if t.accepted < messages {
				err = fmt.Errorf("%v", t)
			}
		})
		return err
	})
}

// phase runs a step under load, and returns what its clients saw. No message may bounce.
func (s *fixture) phase(name string, step func()) (seen tally) {
	s.t.Helper()
	began := time.Now()
	step()
	took, ended := since(began), time.Now()
	cluster.Until(s.t, bound, "the clients of "+name+" end", func() error { return s.load.finished(ended) })
	s.load.note(func(t *tally) { seen, *t = *t, tally{} })
	s.t.Logf("%s, at %s: %v; %v", name, began.Format(time.TimeOnly), took, seen)
	s.none(name+": bounces", seen.bounced)
	return seen
}

// planned runs a step in which no login may fail, and no session may end without a goodbye.
func (s *fixture) planned(name string, step func()) tally {
	s.t.Helper()
	seen := s.phase(name, step)
	s.none(name+": failed logins", seen.failedLogins)
	s.none(name+": sessions without a goodbye", seen.broken)
	return seen
}

// reloading is like planned. But each Dovecot reloads once, and closes the connections that have not logged in yet.
func (s *fixture) reloading(name string, step func()) {
	s.t.Helper()
	seen := s.phase(name, step)
	s.none(name+": sessions without a goodbye", seen.broken)
	if len(seen.failedLogins) > len(s.nodes) {
		s.none(name+": failed logins", seen.failedLogins)
	}
}

// draining is like planned. But as in any drain, drain_timeout cuts the idlers that came in through that node.
func (s *fixture) draining(name string, step func()) tally {
	s.t.Helper()
	seen := s.phase(name, step)
	s.none(name+": failed logins", seen.failedLogins)
	s.none(name+": busy sessions without a goodbye",
		slices.DeleteFunc(slices.Clone(seen.broken), func(line string) bool { return strings.Contains(line, ": IMAP IDLE: ") }))
	return seen
}

// outage runs a step in which a host fails. That host may have stored a message without saying so.
func (s *fixture) outage(name string, step func()) {
	s.t.Helper()
	s.excused = append(s.excused, s.phase(name, step).unanswered...)
}

func (s *fixture) stop() {
	s.t.Helper()
	s.phase("the end", s.load.end)
	s.load.running.Wait()
}

// judge ends the load, and checks the mailboxes, the watcher and Dovecot's logs.
func (s *fixture) judge() {
	s.t.Helper()
	s.stop()
	faults, extra := s.load.audit(s.load.front)
	seen := s.watcher.sightings()
	s.t.Logf("%d accepted messages, %d stored without an answer; the watcher saw %d visits, and %d users who changed their host",
		len(s.load.accepted), len(extra), seen.visits, seen.moved)
	s.none("faults in mailboxes", faults)
	s.none("doubled messages", slices.DeleteFunc(extra, func(id string) bool { return slices.Contains(s.excused, id) }))
	s.none("users on two hosts at once", seen.twice)
	s.none("damage in Dovecot's logs", s.damage())
	if seen.moved == 0 {
		s.t.Error("the watcher saw no user move, so it has shown nothing")
	}
}

var damaged = regexp.MustCompile(`(?im)^.*(corrupt|broken (file|index|mail|physical|virtual)|fscking|rebuilding|inconsisten|duplicate|` +
	`reappeared|stale (nfs )?file|uidvalidity changed|indexid|synchronization error|panic:).*`)

// damage returns the lines in which a Dovecot complains about its files.
func (s *fixture) damage() (lines []string) {
	s.t.Helper()
	for _, h := range s.nodes {
		text, err := os.ReadFile(filepath.Join(s.shared, "log", h.name+".dovecot"))
		must(s.t, err)
		for _, line := range damaged.FindAllString(string(text), -1) {
			lines = append(lines, h.name+": "+line)
		}
	}
	return lines
}

// everyUserWorks opens each mailbox, through these nodes in turn.
func (s *fixture) everyUserWorks(through ...*host) {
	s.t.Helper()
	for i := range s.users {
		_, err := use(through[i%len(through)].address, accounts.User(i), patience)
		must(s.t, err)
	}
}

// awaitUsers waits until each of these users has changed a mailbox through a node.
func (s *fixture) awaitUsers(through *host, users []string) {
	s.t.Helper()
	for _, user := range users {
		cluster.Until(s.t, bound, user+" is back", func() error {
			// A login keeps its first route, so a patient client would measure Dovecot's time limit.
			session, err := login(through.address, user, 2*time.Second)
			if err != nil {
				return err
			}
			defer session.Close()
			_ = session.SetDeadline(time.Now().Add(patience))
			return work(session)
		})
	}
}

// awaitIdlers waits until all idlers are on these hosts. An idler sends nothing, so it logs in again
// only if its connection to a lost host was closed.
func (s *fixture) awaitIdlers(hosts ...*host) {
	s.t.Helper()
	cluster.Until(s.t, patience, "all idlers have a session", func() error {
		var open []string
		for _, h := range hosts {
			open = append(open, s.usersOn(h)...)
		}
		for i := range s.idlers {
			if !slices.Contains(open, accounts.User(i)) {
				return fmt.Errorf("%s has none", accounts.User(i))
			}
		}
		return nil
	})
}

// usersOn returns the users that a host has open. There must be some.
func (s *fixture) usersOn(h *host) (users []string) {
	s.t.Helper()
	cluster.Until(s.t, bound, h.name+" has users", func() error {
		lines, err := h.ask(patience, "/open", "")
		for line := range strings.Lines(lines) {
			users = append(users, strings.Fields(line)[0])
		}
		if err == nil && len(users) == 0 {
			return os.ErrNotExist
		}
		return err
	})
	slices.Sort(users)
	return slices.Compact(users)
}
