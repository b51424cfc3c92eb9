package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/agent/health/probe"
	"roster/internal/diagnosis"
	"roster/internal/mail/mailclient"
	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
	"roster/proto/textfile"
)

// logins are the services where users can log in. Those with the clearest error
// messages come first.
var logins = []string{"imap", "pop3", "jmap", "webdav", "exchange", "submission"}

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
	case "exchange": // read the versions of ActiveSync
		return web(ctx, p, e, http.MethodOptions, service.ActiveSyncPath, user, password)
	}
	s, err := p.Open(ctx, e)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	defer s.Close()
	if _, err := s.StartTLS(); err != nil {
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	// A server that lists no features has not refused a login. The login uses this answer again.
	if _, err := s.Offers("AUTH"); err != nil {
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	if err := s.Login(user, password); err != nil {
		return ofLogin(err)
	}
	if command, has := readsInbox[e.GetService()]; has {
		_, err = s.Ask(command)
	}
	return ofCommand(err)
}

// readsInbox has the command that opens the user's inbox, by service.
var readsInbox = map[string]string{"imap": "STATUS INBOX (MESSAGES)", "pop3": "STAT"}

// ofLogin returns the result of a check whose login has failed.
func ofLogin(err error) error {
	_, unsupported := errors.AsType[mailclient.UnsupportedError](err)
	if unsupported || errors.Is(err, mailclient.ErrNoLogin) {
		return diagnosis.Errorf("%w: %w; fix: let the server offer PLAIN or LOGIN to this host, or use `command` under `check`", errUnreachable, err)
	}
	if refusal, is := errors.AsType[*mailclient.Refusal](err); is {
		return withSubject(refusal.About, err)
	}
	return ofCommand(err)
}

// ofCommand returns the result of a check whose last command has returned err.
func ofCommand(err error) error {
	if errors.Is(err, probe.ErrTimeout) {
		return withSubject(mailclient.Server, err)
	}
	if refusal, is := errors.AsType[*probe.AnswerError](err); is {
		return withSubject(mailclient.AboutResponse(refusal.Command, refusal.Answer), err)
	}
	return err
}

// withSubject wraps the error of a refusal. One that is about the caller proves nothing about the server.
func withSubject(about mailclient.Subject, err error) error {
	switch about {
	case mailclient.Server:
		return fmt.Errorf("%w: %w", ErrUnhealthy, err)
	case mailclient.Password:
		return fmt.Errorf("%w: %w", ErrLogin, err)
	case mailclient.Limit, mailclient.Policy:
		return diagnosis.Errorf("%w; fix: exempt this host from the server's limits, or raise `interval` under `check`", err)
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
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return "", fmt.Errorf("read the password_file: %w", err)
	}
	password, _, _ := strings.Cut(string(text), "\n")
	return strings.TrimSuffix(password, "\r"), nil
}
