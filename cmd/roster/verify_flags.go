package main

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/mail"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"roster/client/identity"
	"roster/cmd/internal/view"
	"roster/internal/verify"
	"roster/internal/verify/plan"
)

// validate returns all mistakes in the flags, reads the files that they name, and completes the config.
func (v *verifier) validate() error {
	faults := []error{v.readAccounts(), v.readAuthorities(), v.readPorts()}
	fault := func(is bool, format string, a ...any) {
		if is {
			faults = append(faults, fmt.Errorf(format, a...))
		}
	}
	c := &v.config
	for i, via := range c.Plan.Via {
		fault(!isHost(via), "--via %q is not a name or an IP address; fix: write one such as mail.example.org, and ports as --via-port", via)
		fault(slices.Index(c.Plan.Via, via) < i, "--via %s is given twice; fix: remove one", via)
	}
	for _, name := range c.Plan.TLSNames {
		fault(!isHost(name), "--tls-name %q is not a name; fix: write one that users dial, such as mail.example.org", name)
	}
	fault(len(v.ports) > 0 && len(c.Plan.Via) == 0, "--via-port needs a public address; fix: add --via NAME")
	fault(c.Folder != "" && !strings.HasPrefix(c.Folder, "/"), "--webdav-path is not a path; fix: write one such as /dav/probe/")
	fault(c.Wait < time.Second || c.Wait > verify.LongestWait, "--patience must be from 1s to %.0fm", verify.LongestWait.Minutes())
	if !v.watch {
		fault(v.name != "" || v.interval != verify.DefaultInterval, "--name and --interval are for --watch; fix: add it, or remove them")
		return errors.Join(faults...)
	}
	fault(v.name == "", "--watch reports under a name; fix: add --name NAME")
	fault(v.name != "" && identity.ValidateName(v.name) != nil, "--name %q is not a name; fix: use letters, digits and -", v.name)
	fault(v.interval < time.Second || v.interval > 12*time.Hour, "--interval must be from 1s to 12h")
	fault(c.Stale, "with --stale, a member that is behind could cause a false alarm; fix: remove --stale")
	fault(v.sh.format != view.AsTable, "--watch writes only a log; fix: remove --output, and use `roster verify list` for JSON")
	return errors.Join(faults...)
}

var isHostName = regexp.MustCompile(`^\w[\w.-]{0,252}$`).MatchString

func isHost(text string) bool {
	_, err := netip.ParseAddr(text)
	return err == nil || isHostName(text)
}

func (v *verifier) readAccounts() error {
	switch users, files := len(v.users), len(v.passwordFiles); {
	case users+files == 0 && len(v.config.Accounts) > 0:
		return nil
	case users == 0 || files == 0:
		return errors.New("the test needs a mail account; fix: create one for it, and give --user ADDRESS --password-file FILE")
	case files != 1 && files != users:
		return errors.New("give --password-file once, or once for each --user")
	case len(v.logins) != 0 && len(v.logins) != users:
		return errors.New("give --login once for each --user")
	}
	var faults []error
	var passwords []func() (string, error)
	for _, path := range v.passwordFiles {
		read := passwordIn(path)
		_, err := read()
		passwords, faults = append(passwords, read), append(faults, err)
	}
	v.config.Accounts = nil
	for i, user := range v.users {
		account := verify.Account{Address: user, Password: passwords[i%len(passwords)]}
		if store, address, has := strings.Cut(user, "="); has {
			account.Store, account.Address = store, address
		}
		if len(v.logins) > 0 {
			account.Login = v.logins[i]
		}
		faults = append(faults, v.checkAccount(account))
		v.config.Accounts = append(v.config.Accounts, account)
	}
	return errors.Join(faults...)
}

// passwordIn reads a file again for each round, but a pipe only once.
func passwordIn(path string) func() (string, error) {
	read := func() (string, error) { return verify.ReadPassword(path) }
	if file, err := os.Stat(path); err == nil && !file.Mode().IsRegular() {
		return sync.OnceValues(read)
	}
	return read
}

func (v *verifier) checkAccount(a verify.Account) error {
	switch parsed, err := mail.ParseAddress(a.Address); {
	case err != nil || parsed.Address != a.Address:
		return fmt.Errorf("--user %q is not a mail address; fix: write one such as probe@example.org, and another login name as --login", a.Address)
	case strings.ContainsAny(a.Login, "\r\n"):
		return fmt.Errorf("--login %q has a line break; fix: remove it", a.Login)
	case a.Store == "" && len(v.users) > 1:
		return fmt.Errorf("each of several accounts needs its store; fix: write --user STORE=%s", a.Address)
	case slices.ContainsFunc(v.config.Accounts, func(other verify.Account) bool { return other.Store == a.Store }):
		return fmt.Errorf("the store %s has two accounts; fix: remove one --user", a.Store)
	}
	return nil
}

func (v *verifier) readAuthorities() error {
	if v.caFile == "" {
		return nil
	}
	text, err := os.ReadFile(v.caFile)
	if err != nil {
		return fmt.Errorf("reading --tls-ca: %w", err)
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if !roots.AppendCertsFromPEM(text) {
		return fmt.Errorf("--tls-ca %s has no certificate; fix: name a PEM file", v.caFile)
	}
	v.config.Trust.Roots = roots
	return nil
}

func (v *verifier) readPorts() error {
	v.config.Plan.Ports = make(map[string]uint16)
	for _, pair := range v.ports {
		name, number, _ := strings.Cut(pair, "=")
		port, err := strconv.ParseUint(number, 10, 16)
		isBackend := slices.ContainsFunc(plan.Services(), func(service string) bool { return strings.HasPrefix(name+"-", service+"-") })
		if err != nil || !isBackend {
			return fmt.Errorf("--via-port %q is not NAME=PORT; fix: write a backend and a port up to 65535, as imap-tls=993", pair)
		}
		v.config.Plan.Ports[name] = uint16(port)
	}
	return nil
}
