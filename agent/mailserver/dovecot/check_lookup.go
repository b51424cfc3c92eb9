package dovecot

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"roster/agent/health/check"
	"roster/agent/mailserver/dovecot/mailstore"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
)

const (
	// inventedUser begins the names that the check looks up.
	inventedUser = "roster-check"
	// maxOtherDomains is how many domains are tried after one has failed.
	maxOtherDomains = 2
)

// lookup asks one kind of database for a name that no cache has.
type lookup struct {
	server *Server
	// what is "users" or "passwords".
	what    string
	asker   *databaseAsker
	allowed func(s databaseSetup, asRoot bool) error
	// knownUser returns a real user, or "". A database may need the domain of a name.
	knownUser func() string
	// earlier is nil for the database of users.
	earlier *knownUsers
	// domain is from a session. It is used if knownUser has none, or after that one has failed alone.
	domain string
	// setup is from the last config that could be read. A broken file does not harm a running Dovecot.
	setup databaseSetup
}

func (l *lookup) try(ctx context.Context, attempt checkpart.Attempt) error {
	if setup, err := l.server.databases(ctx); err == nil {
		l.setup = setup
	} else if l.setup.Socket == "" {
		return fmt.Errorf("read the settings of Dovecot: %w", err)
	}
	extent := l.allowed(l.setup, !attempt.Observes && os.Geteuid() == 0)
	if !checkpart.Passed(extent) {
		return extent
	}
	hasLostUsers := l.hasLostUsers(ctx)
	domain := cmp.Or(l.domain, mailstore.DomainOf(l.knownUser()))
	if domain == "" && l.setup.HasManyFiles() {
		if domain = l.learnDomain(ctx); domain == "" {
			extent = checkpart.Partly("no user's domain is known, so it may have read no passwd-file")
		}
	}
	err := l.ask(ctx, domain)
	if errors.Is(err, errLookupFailed) && domain != "" && l.setup.MayFailForOneDomain() {
		err = l.askBeside(ctx, domain)
	}
	if errors.Is(err, errLookupFailed) {
		return diagnosis.Errorf("%w: it cannot look up %s; fix: read Dovecot's log", check.ErrUnhealthy, l.what)
	}
	if err == nil && hasLostUsers { // they may have been deleted, so only real clients can show a failure
		return diagnosis.Errorf("it no longer finds users who have logged in earlier; fix: look at its password database")
	}
	return cmp.Or(err, extent)
}

// hasLostUsers asks for users who have logged in. It does not if a cache would keep an answer "unknown", and so
// refuse them even after a repair.
func (l *lookup) hasLostUsers(ctx context.Context) bool {
	if l.earlier == nil || l.setup.cachesPasswords() {
		return false
	}
	l.earlier.ask(func(user string) (bool, error) {
		answer, err := l.asker.Lookup(ctx, l.setup, user)
		if answer.Failed {
			err = errLookupFailed
		}
		return answer.Found, err
	})
	return l.earlier.areLost()
}

// learnDomain returns the domain of a user who has a session, or "".
func (l *lookup) learnDomain(ctx context.Context) string {
	for _, user := range l.server.usersWithSessions(ctx) {
		l.domain = cmp.Or(l.domain, mailstore.DomainOf(user))
	}
	return l.domain
}

// askBeside tries other domains after one has failed. Each may have its own file, or its own part of a directory.
func (l *lookup) askBeside(ctx context.Context, failed string) error {
	var tried []string
	for _, user := range append(l.server.usersWithSessions(ctx), l.knownUser()) {
		domain := mailstore.DomainOf(user)
		isNew := domain != "" && domain != failed && !slices.Contains(tried, domain)
		if !isNew || len(tried) == maxOtherDomains {
			continue
		}
		tried = append(tried, domain)
		if err := l.ask(ctx, domain); !errors.Is(err, errLookupFailed) {
			l.domain = domain
			return err
		}
	}
	if len(tried) > 0 {
		return errLookupFailed
	}
	if err := l.ask(ctx, ""); err != nil {
		return err
	}
	return diagnosis.Errorf("it cannot look up %s in %s, and no other domain is known; fix: read Dovecot's log", l.what, failed)
}

// ask returns errLookupFailed if Dovecot answers with a failure.
func (l *lookup) ask(ctx context.Context, domain string) error {
	name := inventedUser + "-" + strings.ToLower(rand.Text()[:8])
	if domain != "" {
		name += "@" + domain
	}
	answer, err := l.asker.Lookup(ctx, l.setup, name)
	switch {
	case errors.Is(err, errServerUnknown):
		return err
	case errors.Is(err, errServerAway):
		return fmt.Errorf("%w: %w", check.ErrUnhealthy, err)
	case errors.Is(err, fs.ErrPermission):
		return checkpart.NotTried("the agent may not open %s; run it as root", l.setup.Socket)
	case err != nil:
		return fmt.Errorf("%w: its auth process does not answer: %w", check.ErrUnhealthy, err)
	case !answer.Failed, isRefusalOfGuard(answer):
		return nil
	case strings.Contains(answer.Reason, "don't support"):
		return checkpart.NotTried("the password database answers only a login")
	}
	return errLookupFailed
}
