package dovecot

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"roster/agent/health/envelope"
	"roster/agent/mailserver/dovecot/mailstore"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

const (
	lookupInterval    = 4 * time.Second
	lookupStallsAfter = 3 * time.Second
	lookupWithin      = 10 * time.Second
)

// CheckParts implements mailserver.Checker.
func (s *Server) CheckParts() []checkpart.Part {
	userdbs := askerOfUsers(filepath.Join(s.daemon.Spec.Dir, checkpart.ServersFile))
	store := mailstore.New(mailstore.Config{
		Node: s.daemon.Spec.Node, Record: filepath.Join(s.daemon.Spec.Dir, checkpart.RecordFile), Finder: &finder{server: s, users: userdbs},
	})
	lookupPart := func(name, does string, l *lookup) checkpart.Part {
		l.server, l.knownUser = s, store.User
		return checkpart.Part{Name: name, Does: does, Try: l.try, Interval: lookupInterval, StallAfter: lookupStallsAfter, Timeout: lookupWithin}
	}
	users := lookupPart(checkpart.UserLookup, "the user database answers for a new name",
		&lookup{what: "users", asker: userdbs, allowed: databaseSetup.UserLookup})
	passwords := lookupPart(checkpart.PasswordLookup, "the password database answers for a new name",
		&lookup{what: "passwords", asker: askerOfPasswords(), allowed: databaseSetup.PasswordLookup, earlier: &s.known})
	passwords.MayNotFit = true // a directory may answer only together with a password
	login := checkpart.WithoutLogin("")
	login.Does += ", but not in a pool with `users`"
	all := append(store.Parts(), users, passwords, login)
	for _, service := range s.daemon.Spec.Names() {
		switch {
		case service == "imap" && !slices.Contains(s.daemon.Spec.Names(), "lmtp"):
			// With `users`, deliveries to other owners hide a failure from each Postfix.
			all = append(all, s.outcomes.PartWith(service, "lmtp"))
		case servicesOfPrograms[service] != "":
			all = append(all, s.outcomes.Part(service))
		}
	}
	return all
}

var errAsksDatabases = errors.New("the parts " + checkpart.UserLookup + " and " + checkpart.PasswordLookup + " ask the databases instead")

// Envelope implements envelope.Adviser. A recipient would make LMTP send lookups that databaseSetup avoids.
func (s *Server) Envelope(context.Context, *v1.Endpoint) envelope.Advice {
	return envelope.Advice{Forbidden: errAsksDatabases}
}

// databases returns the passdbs and userdbs of the config on disk.
func (s *Server) databases(ctx context.Context) (databaseSetup, error) {
	named, err := s.conf().Named(ctx, "base_dir") // Dovecot 2.4 prints its default only in this way
	if err != nil {
		return databaseSetup{}, err
	}
	all, err := s.conf().All(ctx)
	return readDatabases(filepath.Join(named.Get("base_dir"), "auth-userdb"), all), err
}
