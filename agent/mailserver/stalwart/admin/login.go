package admin

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"roster/proto/textfile"
)

// askAgainAfter is the pause before a refused password is sent again. Stalwart bans an
// address after 100 refused logins in a day.
const askAgainAfter = time.Hour

// login has the credentials for the management API of one process, and what the client has
// learned about that API.
type login struct {
	user string
	// passwordFile is read before each call, so that a new password needs no
	// restart. Without a file, the password is secret.
	passwordFile, secret string

	// local is true if requests come from loopback. proxied is true if they need a PROXY header.
	local, proxied atomic.Bool
	account        atomic.Pointer[Account]
	// metricsLocked is when the metrics last asked for a password.
	metricsLocked atomic.Pointer[time.Time]

	mu      sync.Mutex
	refused string // the password that was refused last
	at      time.Time
}

// IsLocal reports whether requests come from loopback. Stalwart never bans those.
func (l *login) IsLocal() bool { return l.local.Load() }

// password reads the password file. It returns ErrRefused if Stalwart refused the same
// password less than askAgainAfter ago.
func (l *login) password() (string, error) {
	if l.passwordFile == "" {
		return l.secret, nil
	}
	password, err := ReadPassword(l.passwordFile)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil && password == l.refused && time.Since(l.at) < askAgainAfter {
		err = ErrRefused
	}
	return password, err
}

func (l *login) refuse(password string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refused, l.at = password, time.Now()
}

// ForgetRefusal lets the next call send the password again.
func (l *login) ForgetRefusal() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.at = time.Time{}
}

// ReadPassword reads the file that `stalwart.password_file` names.
func ReadPassword(path string) (string, error) {
	text, err := os.ReadFile(path)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return "", fmt.Errorf("read `stalwart.password_file`: %w", err)
	}
	return strings.TrimRight(string(text), "\r\n"), nil
}
