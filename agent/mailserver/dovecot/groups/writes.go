package groups

import (
	"errors"

	"roster/internal/diagnosis"
)

var errUnsafeWrites = errors.New("so a lost host can lose mail or damage indexes")

// safeWrites are the settings that Dovecot needs on shared files. Roster's part of the config has them, since
// they are not the defaults.
var safeWrites = []struct{ key, value string }{{"mmap_disable", "yes"}, {"mail_fsync", "always"}}

// judgeWrites returns the first of those settings that some protocol lacks.
func (f finding) judgeWrites() error {
	if f.fault != nil || f.settings == nil {
		return nil
	}
	for _, view := range enabled(f.settings) {
		for _, need := range safeWrites {
			if f.settings[view][need.key] != need.value {
				return diagnosis.Errorf("Dovecot lacks `%s = %s` for %s, %w; fix: remove any line that overrides it, and reload Dovecot",
					need.key, need.value, view, errUnsafeWrites)
			}
		}
	}
	return nil
}
