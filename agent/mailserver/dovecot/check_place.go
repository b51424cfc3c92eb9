package dovecot

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/health/filetrial"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver/dovecot/doveconf"
	"roster/agent/mailserver/dovecot/mailstore"
)

// unknownUser is the exit code of doveadm for a user that does not exist.
const unknownUser = 67

var errLookupFailed = errors.New("the lookup of a user has failed")

// finder implements mailstore.Finder.
type finder struct {
	server *Server
	users  *databaseAsker
	// listed has some users of the database. A listing is costly, so it is kept.
	listed    []string
	hasListed bool
}

// Stamp implements mailstore.Finder. A stopped Dovecot cannot say what an edit means for a user. Its start
// replaces the socket.
func (f *finder) Stamp(ctx context.Context) string {
	setup, _ := f.server.databases(ctx) // an invalid config names no socket
	return f.server.conf().Stamp(ctx) + hosttool.Stamp(setup.Socket)
}

func (s *Server) doveadm(ctx context.Context, args ...string) (string, error) {
	return hosttool.With(s.daemon.Runner())(ctx, s.conf().Tool("doveadm", args...)...)
}

// usersWithSessions returns nothing if Dovecot does not run, or if the agent may not ask.
func (s *Server) usersWithSessions(ctx context.Context) (names []string) {
	if os.Geteuid() != 0 {
		return nil
	}
	text, err := s.doveadm(ctx, "-f", "tab", "who")
	if err != nil {
		return nil
	}
	for _, line := range strings.Split(text, "\n")[1:] {
		if name, _, has := strings.Cut(line, "\t"); has {
			names = append(names, name)
		}
	}
	return names
}

// Active implements mailstore.Finder.
func (f *finder) Active(ctx context.Context) []string { return f.server.usersWithSessions(ctx) }

// Listed implements mailstore.Finder.
func (f *finder) Listed(ctx context.Context, refresh bool) []string {
	if f.hasListed && !refresh {
		return f.listed
	}
	setup, err := f.setup(ctx)
	if err != nil || !setup.MayList() {
		return nil
	}
	answer, err := f.users.List(ctx, setup)
	if err == nil || ctx.Err() != nil { // not every database can list, or is quick enough
		f.listed, f.hasListed = answer.Names, true
	}
	return f.listed
}

// setup returns the databases, if the agent may ask them for real users.
func (f *finder) setup(ctx context.Context) (databaseSetup, error) {
	setup, err := f.server.databases(ctx)
	if err == nil && (os.Geteuid() != 0 || !setup.MayLookUpRealUser()) {
		return setup, mailstore.ErrNoLookups
	}
	return setup, err
}

// OfUser returns the location of one user's mail.
func (f *finder) OfUser(ctx context.Context, user string) (mailstore.Location, error) {
	setup, err := f.setup(ctx)
	if err != nil {
		return mailstore.Location{}, err
	}
	if strings.ContainsAny(user, "*?") { // doveadm would list users
		return mailstore.Location{}, mailstore.ErrNoLocation
	}
	// Only doveadm expands the paths. It starts only if the database has just answered.
	switch answer, err := f.users.Lookup(ctx, setup, user); {
	case err != nil:
		return mailstore.Location{}, err
	case answer.Failed:
		return mailstore.Location{}, errLookupFailed
	case !answer.Found:
		return mailstore.Location{}, mailstore.ErrNoLocation
	}
	text, err := f.describe(ctx, user)
	if exit, is := errors.AsType[*exec.ExitError](err); is && exit.ExitCode() == unknownUser {
		return mailstore.Location{}, mailstore.ErrNoLocation
	} else if err != nil {
		return mailstore.Location{}, err
	}
	settings, err := f.server.conf().All(ctx)
	if err != nil {
		return mailstore.Location{}, err
	}
	return locationOfUser(user, text, settings)
}

// describe returns the output of `doveadm user`. That runs on after ctx has ended, since the auth process of
// 2.4.1 crashes if a client leaves before its answer.
func (f *finder) describe(ctx context.Context, user string) (string, error) {
	var text string
	done := make(chan error, 1)
	go func() {
		var err error
		text, err = f.server.doveadm(context.WithoutCancel(ctx), "user", "--", user)
		done <- err
	}()
	select {
	case err := <-done:
		return text, err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// locationOfUser reads the output of `doveadm user`.
func locationOfUser(user, text string, settings *doveconf.Section) (mailstore.Location, error) {
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 1 && fields[words[0]] == "" {
			fields[words[0]] = strings.TrimSpace(strings.TrimPrefix(line, words[0]))
		}
	}
	mail := mailPath(cmp.Or(fields["mail_path"], fields["mail"]), fields["home"])
	owner := ownerOf(fields["uid"], fields["gid"], settings)
	if !filepath.IsAbs(mail) || strings.Contains(mail, "%") || owner == nil {
		return mailstore.Location{}, mailstore.ErrNoLocation
	}
	own := folderOfUser(user, mail, fields["home"])
	return mailstore.Location{User: user, Mail: mail, Above: filepath.Dir(own), Owner: owner}, nil
}

// folderOfUser returns the highest folder on the path of a user's mail that belongs to this user alone.
func folderOfUser(user, mail, home string) string {
	local, _, _ := strings.Cut(user, "@")
	for path := mail; path != "/"; path = filepath.Dir(path) {
		if path == filepath.Clean(home) || slices.Contains([]string{user, local}, filepath.Base(path)) {
			return path
		}
	}
	return mail
}

// OfConfig returns the location that the settings have for all users.
func (f *finder) OfConfig(ctx context.Context) (mailstore.Location, error) {
	settings, err := f.server.conf().All(ctx)
	if err != nil {
		return mailstore.Location{}, err
	}
	return locationOfConfig(settings)
}

func locationOfConfig(settings *doveconf.Section) (mailstore.Location, error) {
	fields := userdbFields(settings)
	location := cmp.Or(fields["mail_path"], fields["mail"], settings.Get("mail_path"), settings.Get("mail_location"))
	mail := mailPath(location, cmp.Or(fields["home"], settings.Get("mail_home")))
	if _, inbox, has := strings.Cut(location, ":INBOX="); has && !filepath.IsAbs(mail) {
		mail = inbox
	}
	fixed, _, _ := strings.Cut(mail, "%")
	if !filepath.IsAbs(fixed) {
		return mailstore.Location{}, mailstore.ErrNoLocation
	}
	return mailstore.Location{Above: filepath.Dir(fixed), Owner: ownerOf(fields["uid"], fields["gid"], settings)}, nil
}

// userdbFields returns the fields that the config gives to all users.
func userdbFields(settings *doveconf.Section) map[string]string {
	fields := map[string]string{}
	for _, db := range settings.Each("userdb") {
		for pair := range strings.FieldsSeq(db.Get("override_fields") + " " + db.Get("args") + " " + db.Get("default_fields")) {
			key, value, _ := strings.Cut(pair, "=")
			fields[key] = cmp.Or(fields[key], value)
		}
		for _, block := range db.Sections { // Dovecot 2.4
			for key, value := range block.Values {
				key = strings.TrimSuffix(key, ":default")
				fields[key] = cmp.Or(fields[key], value)
			}
		}
	}
	return fields
}

// mailPath returns the folder in a mail_path, or in a mail_location such as maildir:~/Maildir:LAYOUT=fs.
func mailPath(location, home string) string {
	path := cmp.Or(location, "~") // Dovecot then looks for mail in the home folder
	if parts := strings.Split(path, ":"); len(parts) > 1 && !strings.Contains(parts[0], "/") {
		path = parts[1]
	}
	for _, variable := range []string{"~", "%h", "%{home}"} {
		if below, is := strings.CutPrefix(path, variable); is && home != "" {
			return filepath.Join(home, below)
		}
	}
	return filepath.Clean(path)
}

// ownerOf returns the account of Dovecot's mail processes, or nil.
func ownerOf(uid, gid string, settings *doveconf.Section) *filetrial.Owner {
	owner, err := filetrial.Account(cmp.Or(uid, settings.Get("mail_uid")), cmp.Or(gid, settings.Get("mail_gid")))
	if err != nil {
		return nil
	}
	for _, name := range settings.List("mail_access_groups") {
		if id, err := filetrial.Group(name); err == nil {
			owner.Groups = append(owner.Groups, id)
		}
	}
	return &owner
}
