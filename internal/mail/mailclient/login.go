package mailclient

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// ErrNoLogin means that the server offers no login at all, although it should.
var ErrNoLogin = errors.New("the server offers no login")

// UnsupportedError means that the server offers no way to log in that this package has.
type UnsupportedError string

func (e UnsupportedError) Error() string { return string(e) }

// Login logs in by a mechanism that the server offers. It sends the password also without TLS, so the
// caller decides whether the server may get it. After ErrNoLogin or an UnsupportedError, it has sent none.
func (c *Conn) Login(user, password string) error {
	if c.protocol.login == nil {
		return ErrNoLogin
	}
	return c.protocol.login(c, user, password)
}

func loginSMTP(c *Conn, user, password string) error {
	offered, err := c.mechanisms("AUTH")
	switch {
	case err != nil:
		return err
	case len(offered) == 0:
		return ErrNoLogin
	case slices.Contains(offered, "PLAIN"):
		return c.converse("AUTH PLAIN " + plain(user, password))
	case slices.Contains(offered, "LOGIN"):
		return c.converse("AUTH LOGIN", encode(user), encode(password))
	}
	return UnsupportedError("the server offers neither PLAIN nor LOGIN, but " + strings.Join(offered, " "))
}

// loginPOP3 prefers SASL, because RFC 1939 lets a server refuse spaces after PASS. Stalwart does so.
func loginPOP3(c *Conn, user, password string) error {
	offered, err := c.mechanisms("SASL")
	if err != nil {
		return err
	}
	if slices.Contains(offered, "PLAIN") {
		return c.converse("AUTH PLAIN", plain(user, password))
	}
	if slices.Contains(offered, "LOGIN") { // Dovecot then lists USER too, but refuses PASS
		return c.converse("AUTH LOGIN", encode(user), encode(password))
	}
	if _, err := c.Ask("USER " + user); err != nil {
		return err
	}
	return c.converse("PASS " + password)
}

func loginIMAP(c *Conn, user, password string) error {
	features, err := c.featureWords()
	switch offered := slices.Concat(features...); {
	case err != nil:
		return err
	case slices.Contains(offered, "AUTH=PLAIN"):
		return c.converse("AUTHENTICATE PLAIN", plain(user, password))
	case slices.Contains(offered, "AUTH=LOGIN"):
		return c.converse("AUTHENTICATE LOGIN", encode(user), encode(password))
	case slices.Contains(offered, "LOGINDISABLED"):
		return UnsupportedError("the server offers no login with a password")
	}
	lines := imapCommand("LOGIN", user, password)
	return c.converse(lines[0], lines[1:]...)
}

// mechanisms returns the words that follow a keyword in the server's features.
func (c *Conn) mechanisms(keyword string) ([]string, error) {
	features, err := c.featureWords()
	for _, words := range features {
		if len(words) > 0 && words[0] == keyword {
			return words[1:], nil
		}
	}
	return nil, err
}

// imapCommand returns the lines of a command. An argument that is not ASCII must be a literal, which
// begins a new line.
func imapCommand(verb string, arguments ...string) []string {
	lines := []string{verb}
	for _, text := range arguments {
		last := len(lines) - 1
		if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
			lines[last] += fmt.Sprintf(" {%d}", len(text))
			lines = append(lines, text)
		} else {
			lines[last] += ` "` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `"`
		}
	}
	return lines
}

// plain returns the message of the mechanism PLAIN (RFC 4616).
func plain(user, password string) string { return encode("\x00" + user + "\x00" + password) }

func encode(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
