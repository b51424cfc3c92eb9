package check

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"roster/agent/host/jsonfile"
)

// refusal is the wait after a refused login. It is stored as JSON, so that each restart of the
// agent does not send the wrong password again.
type refusal struct {
	credentials
	Until time.Time
	Rest  time.Duration

	// cause is the error of the login. stored is true if the refusal is in its file.
	cause  error
	stored bool
}

// credentials identify a login without its password.
type credentials struct {
	// Config is the fingerprint of the check.
	Config string
	// Changed is the modification time of the password file.
	Changed time.Time
	// Sum is a hash of the password. A stored file may lack it.
	Sum string
}

func (c *Check) credentials(password string) credentials {
	now := credentials{Config: c.fingerprint(), Sum: hash(c.fingerprint() + password)}
	if info, err := os.Stat(c.cfg.PasswordFile); err == nil {
		now.Changed = info.ModTime()
	}
	return now
}

// err says when the next login is. The time comes first, because reports cut long texts.
func (r refusal) err() error {
	return fmt.Errorf("next login at %s, or when `roster agent check` passes: %w", clock(r.Until), r.cause)
}

// waits reports whether a login must still wait.
func (c *Check) waits(login credentials) bool {
	r := c.refusal
	if r.stored {
		if _, err := os.Stat(c.cfg.Record + refusedSuffix); errors.Is(err, fs.ErrNotExist) {
			return false // see EndWait
		}
	}
	return time.Now().Before(r.Until) && r.Config == login.Config && r.Sum == login.Sum && r.Changed.Equal(login.Changed)
}

// refuse begins the wait after a refused login. It doubles while the password is the same.
func (c *Check) refuse(login credentials, cause error) {
	rest := FirstBackoff
	switch {
	case c.cfg.Exempt != nil && c.cfg.Exempt():
		rest = exemptBackoff
	case c.refusal.Sum == login.Sum:
		rest = min(max(2*c.refusal.Rest, FirstBackoff), MaxBackoff)
	}
	c.refusal = refusal{credentials: login, Until: time.Now().Add(rest), Rest: rest, cause: cause}
	if c.cfg.Record == "" {
		return
	}
	err := jsonfile.Write(c.cfg.Record+refusedSuffix, c.refusal)
	if err != nil {
		c.refusal.cause = errors.Join(cause, fmt.Errorf("remember that the login was refused: %w", err))
	}
	c.refusal.stored = err == nil
}

// forgetRefusal is called after a login that worked.
func (c *Check) forgetRefusal() {
	if c.refusal.stored {
		_ = EndWait(c.cfg.Record) // a file that stays can only delay a login after a restart
	}
	c.refusal = refusal{}
}

// loadRefusal restores the wait that an earlier agent process saved.
func (c *Check) loadRefusal() {
	was := refusal{cause: ErrLogin, stored: true}
	password, err := c.password()
	if err != nil || jsonfile.Read(c.cfg.Record+refusedSuffix, &was) != nil || was.Until.IsZero() || time.Until(was.Until) > MaxBackoff {
		return
	}
	login := c.credentials(password)
	if was.Sum == "" && was.Changed.Equal(login.Changed) {
		was.Sum = login.Sum
	}
	if c.refusal = was; c.waits(login) {
		c.state = State{Status: Misconfigured, Err: was.err()}
	}
}

// EndWait ends the wait after a refused login for the check with this Config.Record, also if
// another process runs that check. Call it only after the login has worked.
func EndWait(record string) error {
	if err := jsonfile.Remove(record + refusedSuffix); err != nil {
		return fmt.Errorf("end the wait after a refused login: %w", err)
	}
	return nil
}

// clock formats a time for an error.
func clock(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }
