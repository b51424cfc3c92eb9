package groups

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"roster/internal/diagnosis"
)

// judgePassword checks that not every account can read doveadm_password. With it, an account opens any mailbox at
// the peer port of its own host.
func (s *Server) judgePassword(ctx context.Context) error {
	for _, path := range s.cfg.Conf.Files(ctx) {
		if holder := passwordFile(path); holder != "" && allMayRead(holder) {
			return diagnosis.Errorf("every account of this host can read doveadm_password in %s, and so open all mailboxes; "+
				"fix: set a new one on all nodes in a file of mode 0600, name that file with `!include_try`, and reload Dovecot", holder)
		}
	}
	return nil
}

var passwordLine = regexp.MustCompile(`(?m)^[ \t]*doveadm_password[ \t]*=[ \t]*(<?)[ \t]*([^\s#]+)`)

// passwordFile returns the file with the doveadm_password that a config file sets, or "".
func passwordFile(config string) string {
	text, _ := os.ReadFile(config) // then not every account can read it
	match := passwordLine.FindStringSubmatch(string(text))
	if match == nil {
		return ""
	}
	switch fromFile, value := match[1] != "", match[2]; {
	case strings.HasPrefix(value, "$ENV:"), strings.HasPrefix(value, "%{env:"):
		return ""
	case !fromFile:
		return config
	case filepath.IsAbs(value):
		return value
	default:
		return filepath.Join(filepath.Dir(config), value)
	}
}

// allMayRead reports whether the modes of a file and of its folders let every account read it.
func allMayRead(path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return false
	}
	for needed := os.FileMode(0o004); path != filepath.Dir(path); path, needed = filepath.Dir(path), 0o001 {
		if info, err := os.Stat(path); err != nil || info.Mode()&needed == 0 {
			return false
		}
	}
	return true
}
