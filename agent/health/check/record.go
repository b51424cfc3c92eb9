package check

import (
	"crypto/sha256"
	"fmt"

	"roster/agent/host/jsonfile"
)

// The names of the files beside Config.Record end with these suffixes.
const (
	refusedSuffix = "-refused"
	failedSuffix  = FailedSuffix
)

// loadFailures restores the failure that an earlier agent process saved, unless the
// config has changed.
func (c *Check) loadFailures() {
	var was failures
	if !c.passed || jsonfile.Read(c.cfg.Record+failedSuffix, &was) != nil || was.Config != c.fingerprint() {
		return
	}
	c.history, c.stored = was, was
	if was.Cause != "" {
		c.state = State{Status: Fails, Err: was.err()}
	}
}

// save stores that the check has passed, and its failures, where the files are behind.
func (c *Check) save() error {
	if c.cfg.Record == "" {
		return nil
	}
	if c.history != c.stored || c.passed && !c.saved { // the file may be that of an earlier config
		c.history.Config = c.fingerprint()
		if err := jsonfile.Write(c.cfg.Record+failedSuffix, c.history); err != nil {
			return fmt.Errorf("remember the result of the check: %w", err)
		}
		c.stored = c.history
	}
	if c.passed && !c.saved {
		if err := WriteRecord(c.cfg.Record, c.fingerprint()); err != nil {
			return err
		}
		c.saved = true
	}
	return nil
}

// fingerprint returns a hash of the check's config.
func (c *Check) fingerprint() string {
	return Fingerprint(c.cfg.Command, c.cfg.User, c.cfg.PasswordFile)
}

func hash(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }
