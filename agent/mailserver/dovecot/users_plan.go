package dovecot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/agent/mailserver/dovecot/doveconf"
	"roster/agent/mailserver/dovecot/groups"
	"roster/agent/mailserver/setup"
	"roster/agent/watch/users"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/atomicfile"
	"roster/proto/pause"
)

const (
	// passwordFile is beside Dovecot's config.
	passwordFile = "doveadm-password.conf"
	// preparedWithin limits each wait for the agent or for Dovecot.
	preparedWithin = time.Minute
)

// isPlainPassword matches the texts that need no quotes in the config of any Dovecot.
var isPlainPassword = regexp.MustCompile(`^[A-Za-z0-9._+/=@:-]+$`).MatchString

var _ users.Preparer = (*Server)(nil)

// PlanUsers implements users.Preparer.
func (s *Server) PlanUsers(ctx context.Context, c users.Config, askPassword func() (string, error)) (steps []setup.Step, _ error) {
	program, err := s.conf().Program(ctx)
	if err != nil {
		return nil, err
	}
	settings, err := s.conf().Written(ctx)
	if err != nil {
		return nil, err
	}
	config, include := cmp.Or(s.conf().Config(), program.DefaultConfig), s.groupsConfig(c).Include
	files, err := s.operatorsFiles(ctx, c.DataDir)
	if err != nil {
		return nil, err
	}
	if files, err = continueLookups(files); err != nil {
		return nil, err
	}
	shows := ""
	for _, f := range slice.Filter(files, setup.File.Differs) {
		shows += f.Path + ", in its passdb or userdb:\n  " + continueLine + "\n"
	}

	var includes []string
	if settings.Get("doveadm_password") == "" {
		path := filepath.Join(filepath.Dir(config), passwordFile)
		if steps, err = planPassword(path, askPassword); err != nil {
			return nil, err
		}
		includes = append(includes, "!include_try "+passwordFile) // other accounts cannot read it
	}
	if !isIncluded(files, include) {
		includes = append(includes, "!include "+include)
	}
	if i := slices.IndexFunc(files, func(f setup.File) bool { return f.Path == config }); i >= 0 && len(includes) > 0 {
		files[i].Text = strings.TrimRight(files[i].Text, "\n") + "\n" + strings.Join(includes, "\n") + "\n"
		shows += config + ", at its end:\n  " + strings.Join(includes, "\n  ") + "\n"
	}

	edited := slice.Filter(files, setup.File.Differs)
	if len(edited) > 0 {
		steps = append(steps, setup.Step{Text: "Add these lines to Dovecot's config:", Shows: shows, Do: func(ctx context.Context) error {
			if err := s.awaitAgentsFiles(ctx, c); err != nil {
				return err
			}
			return setup.WriteChecked(edited, func() error { return s.reader(c).JudgeFiles(ctx) })
		}})
	}
	if len(steps) > 0 || !s.reader(c).Guard(ctx, nil).GetProven() {
		steps = append(steps, s.planReload(c, settings))
	}
	return steps, nil
}

// reader returns the groups of this Dovecot, only for reading. Each new one reads all again.
func (s *Server) reader(c users.Config) *groups.Server {
	cfg := s.groupsConfig(c)
	cfg.ReadOnly = true
	return groups.New(cfg)
}

// operatorsFiles returns the files of the config, without those in the agent's folder.
func (s *Server) operatorsFiles(ctx context.Context, agentsFolder string) (all []setup.File, _ error) {
	for _, path := range s.conf().Files(ctx) {
		if filepath.Dir(path) == agentsFolder {
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		all = append(all, setup.File{Path: path, Text: string(text)})
	}
	return all, nil
}

// planPassword returns the step that writes the password for doveadm, unless the file exists.
func planPassword(path string, ask func() (string, error)) ([]setup.Step, error) {
	if _, err := os.Lstat(path); err == nil {
		return nil, nil
	}
	password, err := ask()
	if err != nil {
		return nil, err
	}
	if !isPlainPassword(password) {
		return nil, errors.New("the password is empty, or has a character that Dovecot's config treats specially\n  fix: use only letters, digits and ._+/=@:-")
	}
	return []setup.Step{{Text: "Write doveadm's password into " + path + ". Only root can read that file.", Do: func(context.Context) error {
		return atomicfile.Write(path, []byte("doveadm_password = "+password+"\n"), 0o600)
	}}}, nil
}

// awaitAgentsFiles waits for the files that the include needs. Without them, the guard would refuse every user.
// That is right only in a store with `users`, where a new node has none.
func (s *Server) awaitAgentsFiles(ctx context.Context, c users.Config) error {
	return untilItPasses(ctx, func() error {
		_, err := os.Stat(s.groupsConfig(c).Include)
		if err != nil || !s.reader(c).HasOwnedFile() && !usergroup.On(users.Grouping(c.DataDir)) {
			return errors.New("the agent has not written its files for Dovecot. It must reach a member; `systemctl status roster-agent` says whether it does")
		}
		return nil
	})
}

func (s *Server) planReload(c users.Config, settings *doveconf.Section) setup.Step {
	effect := "Its sessions continue."
	if doveconf.MissingToKeepSessions(settings) != "" {
		effect = "That ends its open sessions, and their clients log in again."
	}
	return setup.Step{Text: "Reload Dovecot, if it runs. " + effect, Do: func(ctx context.Context) error {
		if !s.reader(c).Runs(ctx) {
			return nil
		}
		if err := s.reader(c).JudgeFiles(ctx); err != nil {
			return err
		}
		if err := s.daemon.Runner().Run(ctx, s.Tool("doveadm", "reload")); err != nil {
			return err
		}
		return untilItPasses(ctx, func() error {
			if guard := s.reader(c).Guard(ctx, nil); !guard.GetProven() {
				return fmt.Errorf("after the reload, the guard does not work: %s", cmp.Or(guard.GetFault(), guard.GetUnknown()))
			}
			return nil
		})
	}}
}

// untilItPasses repeats a test until it passes, and otherwise returns its last error.
func untilItPasses(ctx context.Context, test func() error) error {
	ctx, cancel := context.WithTimeout(ctx, preparedWithin)
	defer cancel()
	for {
		err := test()
		if err == nil || !pause.For(ctx, 500*time.Millisecond) {
			return err
		}
	}
}
