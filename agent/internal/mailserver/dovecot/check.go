package dovecot

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/agent/check"
	"roster/agent/internal/health/envelope"
	"roster/agent/internal/mailserver/dovecot/authsocket"
	"roster/agent/internal/mailserver/dovecot/doveconf"
	"roster/agent/internal/mailserver/dovecot/mailstore"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

const (
	lookupInterval    = 4 * time.Second
	lookupStallsAfter = 3 * time.Second
	lookupWithin      = 10 * time.Second
	// inventedUser begins the names that the check looks up.
	inventedUser = "roster-check"
)

// CheckParts implements mailserver.Checker.
func (s *Server) CheckParts() []checkpart.Part {
	store := mailstore.New(mailstore.Config{
		Node: s.daemon.Spec.Node, Record: filepath.Join(s.daemon.Spec.Dir, checkpart.RecordFile), Finder: &finder{server: s},
	})
	lookupPart := func(name, kind, does string) checkpart.Part {
		l := &lookup{server: s, kind: kind, client: authsocket.New(), knownUser: store.User}
		return checkpart.Part{Name: name, Does: does, Try: l.try, Interval: lookupInterval, StallAfter: lookupStallsAfter, Timeout: lookupWithin}
	}
	users := lookupPart(checkpart.UserLookup, authsocket.UserDB, "the user database answers for a new name")
	passwords := lookupPart(checkpart.PasswordLookup, authsocket.PassDB, "the password database answers for a new name")
	passwords.MayNotFit = true // some databases answer only together with a password
	login := checkpart.WithoutLogin("")
	login.Does += ", but not in a pool with `users`"
	return append(store.Parts(), users, passwords, login)
}

// Envelope implements envelope.Adviser. The name never changes, since a static userdb knows every name,
// and a check of the quota then makes a folder for it.
func (s *Server) Envelope(context.Context, *v1.Endpoint) envelope.Advice {
	return envelope.Advice{Recipient: inventedUser + "@roster.invalid"}
}

// authSettings returns the path of the socket for lookups, and all settings.
func (s *Server) authSettings(ctx context.Context) (socket string, all *doveconf.Section, err error) {
	named, err := s.conf().Named(ctx, "base_dir") // Dovecot 2.4 prints its default only in this way
	if err != nil {
		return "", nil, err
	}
	all, err = s.conf().All(ctx)
	return filepath.Join(named.Get("base_dir"), "auth-userdb"), all, err
}

// lookup asks one kind of database for a name that no cache has.
type lookup struct {
	server *Server
	kind   string
	client *authsocket.Client
	// knownUser returns a real user, or "". A database may need the domain of a name.
	knownUser func() string
	// socket and mayCrash are from the last config that could be read. A broken file does not harm a running Dovecot.
	socket   string
	mayCrash bool
	// ended is when the auth process last ended during a lookup of a password.
	ended time.Time
}

func (l *lookup) try(ctx context.Context, attempt checkpart.Attempt) error {
	lacksRights := attempt.Observes || os.Geteuid() != 0 // Dovecot would log an error each time
	if l.kind == authsocket.PassDB && lacksRights {
		return checkpart.NotTried("that needs an active agent that runs as root")
	}
	if socket, settings, err := l.server.authSettings(ctx); err == nil {
		l.socket = socket
		l.mayCrash = l.kind == authsocket.PassDB && passwordsInSQL(settings)
	} else if l.socket == "" {
		return fmt.Errorf("read the settings of Dovecot: %w", err)
	}
	if l.mayCrash {
		return checkpart.NotTried("this lookup can crash Dovecot if the passwords are in SQL; `roster verify` tests the passwords")
	}
	return l.ask(ctx)
}

// pauseAfterEnd keeps a lookup that may have crashed the auth process from doing so again and again. Most
// platforms never look up a password without a login, so Dovecot's code for that is little used.
const pauseAfterEnd = time.Hour

var errEnded = checkpart.NotTried("the auth process has ended during this lookup, so it pauses for an hour")

func (l *lookup) ask(ctx context.Context) error {
	if time.Since(l.ended) < pauseAfterEnd {
		return errEnded
	}
	name := inventedUser + "-" + strings.ToLower(rand.Text()[:8])
	if _, domain, has := strings.Cut(l.knownUser(), "@"); has {
		name += "@" + domain
	}
	answer, err := l.client.Lookup(ctx, l.socket, l.kind, name)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return checkpart.NotTried("the agent may not open %s; run it as root", l.socket)
	case errors.Is(err, io.ErrUnexpectedEOF) && l.kind == authsocket.PassDB:
		l.ended = time.Now()
		return errEnded
	case err != nil:
		return fmt.Errorf("%w: its auth process does not answer: %w", check.ErrUnhealthy, err)
	}
	return l.judge(answer)
}

// passwordsInSQL reports whether a passdb uses SQL. Dovecot 2.3.19 crashes in a lookup without a login if
// it has lost its connection to PostgreSQL or MariaDB.
func passwordsInSQL(settings *doveconf.Section) bool {
	return slices.Contains(drivers(settings, "passdb"), "sql")
}

// drivers returns the driver of each passdb or userdb. In Dovecot 2.4, the default is the section's name.
func drivers(settings *doveconf.Section, kind string) (all []string) {
	for _, db := range settings.Each(kind) {
		all = append(all, cmp.Or(db.Get("driver"), db.Name))
	}
	return all
}

func (l *lookup) judge(answer authsocket.Answer) error {
	switch {
	case !answer.Failed:
		return nil
	case strings.HasPrefix(answer.Reason, "roster-"): // the guard of `users` comes after the operator's databases
		return nil
	case strings.Contains(answer.Reason, "don't support"):
		return checkpart.NotTried("the password database answers only a login")
	case l.kind == authsocket.PassDB:
		return diagnosis.Errorf("%w: it cannot look up passwords; fix: read Dovecot's log", check.ErrUnhealthy)
	}
	return diagnosis.Errorf("%w: it cannot look up users; fix: read Dovecot's log", check.ErrUnhealthy)
}
