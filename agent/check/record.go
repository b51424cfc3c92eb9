package check

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/google/renameio/v2"
)

// refusal is the on-disk record of a refused login. It keeps the backoff across restarts
// of the agent, so that each restart does not send the wrong password again.
type refusal struct {
	// Config and Changed identify the login. Changed is the modification time of the
	// password file.
	Config  string
	Changed time.Time
	Until   time.Time
	Rest    time.Duration
}

func (c *Check) refusal() refusal {
	r := refusal{Config: c.fingerprint(), Until: c.retryAt, Rest: c.backoff}
	if info, err := os.Stat(c.cfg.PasswordFile); err == nil {
		r.Changed = info.ModTime()
	}
	return r
}

func (c *Check) refusalFile() string { return c.cfg.Record + "-refused" }

func (c *Check) saveRefusal() error {
	if c.cfg.Record == "" {
		return nil
	}
	text, err := json.Marshal(c.refusal())
	if err == nil {
		err = renameio.WriteFile(c.refusalFile(), text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("remember that the login was refused: %w", err)
	}
	return nil
}

// loadRefusal restores the login backoff that an earlier agent process saved, unless the
// config or the password file has changed.
func (c *Check) loadRefusal() {
	text, err := os.ReadFile(c.refusalFile())
	var was refusal
	if err != nil || json.Unmarshal(text, &was) != nil {
		return
	}
	now := c.refusal()
	password, err := c.password()
	if err != nil || was.Config != now.Config || !was.Changed.Equal(now.Changed) || time.Until(was.Until) > MaxBackoff {
		return
	}
	c.refused, c.retryAt, c.backoff = password, was.Until, was.Rest
	c.state = State{Status: Misconfigured, Err: ErrLogin}
}

func (c *Check) savePassed() error {
	if c.cfg.Record == "" {
		return nil
	}
	if err := renameio.WriteFile(c.cfg.Record, []byte(c.fingerprint()), 0o600); err != nil {
		return fmt.Errorf("remember that the check passed: %w", err)
	}
	return nil
}

// fingerprint returns a hash of the check's config.
func (c *Check) fingerprint() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", c.cfg.Command, c.cfg.User, c.cfg.PasswordFile))
	return hex.EncodeToString(sum[:])
}
