package fakestalwart

import (
	"bytes"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"errors"
	"fmt"
	"net/mail"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// account is a user who may log in. An account with an email address has a mailbox.
type account struct {
	ID     string
	Name   string
	Secret string
	Emails []string
	Admin  bool
	// From has the networks from which the account may log in. Empty means all.
	From []string
	// Denied has the permissions that an administrator lacks.
	Denied []string
}

// recoveryAccount is the id of the recovery administrator. WebDAV has it as recoveryHome.
const recoveryAccount, recoveryHome = "d333333", "_4294967295"

// directory has the accounts and domains of the cluster.
type directory struct {
	Accounts []account
	Domains  []string
	Default  string // the domain of names without one
}

var (
	errAway     = errors.New("PostgreSQL error")
	errLogin    = errors.New("Authentication failed") //nolint:staticcheck // as Stalwart writes it
	errNoRights = errors.New("unauthorized")
	errBanned   = errors.New("banned")
)

// lastLogin is a login that a process remembers.
type lastLogin struct {
	account
	until time.Time
}

// login finds an account. Refused logins count for bans, by address and by name.
func (p *Process) login(s *session, name, secret string) (account, error) {
	admin := p.config().admin
	user, master, impersonates := strings.Cut(name, "%")
	if admin.Name != "" && admin.Name == name && matches(admin.Secret, secret) {
		return admin, nil
	}
	impersonates = impersonates && admin.Name == master && matches(admin.Secret, secret)
	permitted := func(a account) (account, error) {
		if p.config().noRoles || !impersonates && len(a.From) > 0 && !contains(problems{}.networks("", a.From), s.remote) {
			return account{}, errNoRights
		}
		return a, nil
	}
	remembers := s.listener.protocol == "http"
	known, _ := p.logins.Load([2]string{name, secret})
	if last, _ := known.(lastLogin); remembers && time.Now().Before(last.until) {
		return permitted(last.account)
	}
	if p.away() {
		return account{}, errAway
	}
	directory, err := p.directory()
	if err != nil {
		return account{}, err
	}
	for _, a := range directory.Accounts {
		named := a.Name == user || slices.Contains(a.Emails, user) || a.Name == user+"@"+directory.Default
		if named && (impersonates || user == name && (a.Secret == secret || matches(a.Secret, secret))) {
			if remembers {
				p.logins.Store([2]string{name, secret}, lastLogin{a, time.Now().Add(time.Hour)})
			}
			return permitted(a)
		}
	}
	if p.offence(s.remote, authOffence, name) {
		return account{}, errBanned
	}
	return account{}, errLogin
}

// find returns the account of an email address. local is false if the domain does not
// belong to the cluster.
func (d directory) find(address string) (id string, local bool) {
	for _, a := range d.Accounts {
		if slices.Contains(a.Emails, strings.ToLower(address)) {
			return a.ID, true
		}
	}
	_, domain, _ := strings.Cut(address, "@")
	return "", slices.Contains(d.Domains, strings.ToLower(domain))
}

// Messages returns the messages in a mailbox, in the order of their UIDs, which begin
// with 1.
func (s *Store) Messages(account string) ([][]byte, error) {
	uids, err := s.uids(account)
	if err != nil {
		return nil, err
	}
	messages := make([][]byte, len(uids))
	for i, uid := range uids {
		if messages[i], err = os.ReadFile(s.path("mail", account, uid)); err != nil {
			return nil, err
		}
	}
	return messages, nil
}

func (s *Store) uids(account string) ([]string, error) {
	entries, err := os.ReadDir(s.path("mail", account))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	var uids []string
	for _, entry := range entries {
		uids = append(uids, entry.Name())
	}
	return uids, err
}

// deliver puts a message into a mailbox and tells the processes about it. A second
// message with the same Message-ID is dropped.
func (s *Store) deliver(account string, message []byte) error {
	known := ""
	if parsed, err := mail.ReadMessage(bytes.NewReader(message)); err == nil && parsed.Header.Get("Message-Id") != "" {
		known = fmt.Sprintf("known/%x", sha256.Sum256([]byte(account+parsed.Header.Get("Message-Id"))))
		if s.exists(known) {
			return nil
		}
	}
	uids, err := s.uids(account)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(s.path("mail", account), 0o777); err != nil {
		return err
	}
	for uid := len(uids) + 1; ; uid++ {
		added, err := s.add(filepath.Join("mail", account, fmt.Sprintf("%08d", uid)), message)
		if err != nil {
			return err
		}
		if !added {
			continue // another process took this UID
		}
		s.publish("mail " + account)
		if known != "" {
			_, err = s.add(known, nil)
		}
		return err
	}
}

// matches reports whether a password fits a stored secret. One that begins with $, _ or { is
// read as a hash.
func matches(stored, password string) bool {
	if stored == "" || !strings.Contains("$_{", stored[:1]) {
		return stored == password
	}
	scheme, text, _ := strings.Cut(stored, "}")
	raw, _ := base64.StdEncoding.DecodeString(text)
	switch {
	case scheme == "{PLAIN":
		return text == password
	case scheme == "{SHA" && len(raw) == sha1.Size:
		return sha1.Sum([]byte(password)) == [sha1.Size]byte(raw)
	case scheme == "{SSHA512" && len(raw) >= sha512.Size:
		return sha512.Sum512(append([]byte(password), raw[sha512.Size:]...)) == [sha512.Size]byte(raw)
	}
	return false
}
