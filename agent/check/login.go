package check

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/agent/probe"
	v1 "roster/proto/roster/v1"
)

// logins are the services where users can log in. Those with the clearest error
// messages come first.
var logins = []string{"imap", "pop3", "jmap", "webdav", "submission"}

// loginEndpoints returns the endpoints where users can log in.
func loginEndpoints(services []*v1.ServiceClaim) []*v1.Endpoint {
	var all []*v1.Endpoint
	for _, name := range logins {
		for _, s := range services {
			if s.GetName() != name {
				continue
			}
			for _, e := range s.GetEndpoints() {
				e = proto.CloneOf(e)
				e.Service = name
				all = append(all, e)
			}
		}
	}
	return all
}

// errUnreachable means that no session could be opened. Another endpoint may
// still work.
var errUnreachable = errors.New("no session for the check")

// login logs in at the first reachable endpoint. It skips unreachable endpoints, because
// the agent's probes report them.
func (c *Check) login(ctx context.Context, password string) error {
	var err error
	for _, e := range c.endpoints {
		err = loginAt(ctx, c.cfg.Prober, e, c.cfg.User, password)
		if !errors.Is(err, errUnreachable) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// loginAt logs in at one endpoint. It uses TLS if the server offers it.
func loginAt(ctx context.Context, p *probe.Prober, e *v1.Endpoint, user, password string) error {
	switch e.GetService() {
	case "jmap": // read the session object
		return web(ctx, p, e, http.MethodGet, "/.well-known/jmap", user, password)
	case "webdav": // read the properties of a collection
		return web(ctx, p, e, "PROPFIND", "/.well-known/caldav", user, password)
	}
	s, err := p.Open(ctx, e)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	defer s.Close()
	if _, err := s.StartTLS(); err != nil {
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	return mailLogins[e.GetService()](s, user, password)
}

var mailLogins = map[string]func(s *probe.Session, user, password string) error{"imap": imap, "pop3": pop3, "submission": submission}

func imap(s *probe.Session, user, password string) error {
	if disabled, err := s.Offers("LOGINDISABLED"); err != nil || disabled {
		return fmt.Errorf("%w: %w", errUnreachable, cmp.Or(err, errors.New("the server allows no login there")))
	}
	if _, err := s.Ask("LOGIN " + quoted(user) + " " + quoted(password)); err != nil {
		return classify(err, ErrLogin)
	}
	_, err := s.Ask("STATUS INBOX (MESSAGES)")
	return classify(err, nil)
}

func pop3(s *probe.Session, user, password string) error {
	if _, err := s.Ask("USER " + user); err != nil {
		return classify(err, ErrLogin)
	}
	if _, err := s.Ask("PASS " + password); err != nil {
		return classify(err, ErrLogin)
	}
	_, err := s.Ask("STAT")
	return classify(err, nil)
}

func submission(s *probe.Session, user, password string) error {
	if offered, err := s.Offers("AUTH "); err != nil || !offered {
		return fmt.Errorf("%w: %w", errUnreachable, cmp.Or(err, errors.New("the server offers no login there")))
	}
	_, err := s.Ask("AUTH PLAIN " + base64.StdEncoding.EncodeToString([]byte("\x00"+user+"\x00"+password)))
	return classify(err, ErrLogin)
}

// quoted returns s as an IMAP string.
func quoted(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) + `"`
}

// failureCodes are the response codes of IMAP (RFC 5530) and POP3 (RFC 3206) for a
// failure of the server.
var failureCodes = []string{"[UNAVAILABLE]", "[CONTACTADMIN]", "[SERVERBUG]", "[SYS/TEMP]", "[SYS/PERM]"}

// temporaryCodes are the response codes for temporary conditions. They prove nothing
// about the login or the server.
var temporaryCodes = []string{"[INUSE]", "[LIMIT]", "[IN-USE]", "[LOGIN-DELAY]"}

// classify wraps the error of a failed command in ErrUnhealthy if the server is at
// fault. It wraps a refusal without a known response code in refused, if not nil.
func classify(err, refused error) error {
	if errors.Is(err, probe.ErrTimeout) {
		return fmt.Errorf("%w: %w", ErrUnhealthy, err)
	}
	answer := new(probe.AnswerError)
	if !errors.As(err, &answer) {
		return err
	}
	reply := strings.ToUpper(answer.Answer)
	has := func(code string) bool { return strings.Contains(reply, code) }
	switch {
	case slices.ContainsFunc(failureCodes, has):
		return fmt.Errorf("%w: %w", ErrUnhealthy, err)
	case slices.ContainsFunc(temporaryCodes, has):
		return err
	case strings.HasPrefix(reply, "4"): // temporary failure in SMTP
		return fmt.Errorf("%w: %w", ErrUnhealthy, err)
	case refused != nil:
		return fmt.Errorf("%w: %w", refused, err)
	}
	return err
}

func web(ctx context.Context, p *probe.Prober, e *v1.Endpoint, method, path, user, password string) error {
	path = cmp.Or(e.GetPath(), path)
	req := http.Request{Header: http.Header{"Depth": {"0"}}}
	req.SetBasicAuth(user, password)
	answer, err := p.Request(ctx, e, method, path, req.Header)
	if errors.Is(err, probe.ErrTimeout) {
		return fmt.Errorf("%w: %w", ErrUnhealthy, err)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	err = fmt.Errorf("%s %s: %s", method, path, answer.Status)
	switch code := answer.StatusCode; {
	case code == http.StatusOK || code == http.StatusMultiStatus:
		return nil
	case code >= http.StatusInternalServerError:
		return fmt.Errorf("%w: %w", ErrUnhealthy, err)
	case code == http.StatusUnauthorized || code == http.StatusForbidden:
		return fmt.Errorf("%w: %w", ErrLogin, err)
	}
	return err
}

// password returns the first line of the password file. It returns "" if the config
// names no file.
func (c *Check) password() (string, error) {
	if c.cfg.PasswordFile == "" {
		return "", nil
	}
	text, err := os.ReadFile(c.cfg.PasswordFile)
	if err != nil {
		return "", fmt.Errorf("read the password_file: %w", err)
	}
	password, _, _ := strings.Cut(string(text), "\n")
	return strings.TrimSuffix(password, "\r"), nil
}
