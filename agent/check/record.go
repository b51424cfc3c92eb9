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

// The names of the files beside Config.Record end with these suffixes.
const (
	refusedSuffix = "-refused"
	failedSuffix  = "-failed"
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

func (c *Check) saveRefusal() error {
	if c.cfg.Record == "" {
		return nil
	}
	if err := c.write(refusedSuffix, c.refusal()); err != nil {
		return fmt.Errorf("remember that the login was refused: %w", err)
	}
	return nil
}

// loadRefusal restores the login backoff that an earlier agent process saved, unless the
// config or the password file has changed.
func (c *Check) loadRefusal() {
	var was refusal
	if !c.read(refusedSuffix, &was) {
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

// loadFailures restores the failure or the hold that an earlier agent process saved, unless the
// config has changed.
func (c *Check) loadFailures() {
	var was failures
	if !c.passed || !c.read(failedSuffix, &was) || was.Config != c.fingerprint() {
		return
	}
	now := time.Now()
	if was.Ended.After(now) { // the clock was set back
		was.Ended = now
	}
	c.history, c.stored = was, was
	if was.Cause != "" {
		c.state = State{Status: Fails, Err: storedFailure(was.Cause)}
	}
	c.state = was.applyTo(c.state, now)
}

// save stores that the check has passed, and its failures, where the files are behind.
func (c *Check) save() error {
	if c.cfg.Record == "" {
		return nil
	}
	if c.history != c.stored || c.passed && !c.saved { // the file may be that of an earlier config
		c.history.Config = c.fingerprint()
		if err := c.write(failedSuffix, c.history); err != nil {
			return fmt.Errorf("remember the result of the check: %w", err)
		}
		c.stored = c.history
	}
	if c.passed && !c.saved {
		if err := renameio.WriteFile(c.cfg.Record, []byte(c.fingerprint()), 0o600); err != nil {
			return fmt.Errorf("remember that the check passed: %w", err)
		}
		c.saved = true
	}
	return nil
}

// read reads a file beside the record. It reports false if the file is missing or damaged.
func (c *Check) read(suffix string, into any) bool {
	text, err := os.ReadFile(c.cfg.Record + suffix)
	return err == nil && json.Unmarshal(text, into) == nil
}

// write replaces a file beside the record.
func (c *Check) write(suffix string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return renameio.WriteFile(c.cfg.Record+suffix, text, 0o600)
}

// fingerprint returns a hash of the check's config.
func (c *Check) fingerprint() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", c.cfg.Command, c.cfg.User, c.cfg.PasswordFile))
	return hex.EncodeToString(sum[:])
}
