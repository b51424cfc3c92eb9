package probe

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"

	"roster/internal/mail/mailclient"
	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
)

const (
	// maxRedirects is how many redirects a request follows.
	maxRedirects = 5
	// maxBody is how many bytes of a response are read.
	maxBody = 1 << 20
)

// Answer is the response to an HTTP request.
type Answer struct {
	*http.Response
	// Content is the body. Body is already closed.
	Content []byte
}

// jmap expects the session object, or a request for a login (RFC 8620 §2).
func (p *Prober) jmap(ctx context.Context, e *v1.Endpoint) error {
	path := cmp.Or(e.GetPath(), "/.well-known/jmap")
	answer, err := p.Request(ctx, e, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	if answer.StatusCode == http.StatusUnauthorized {
		return nil
	}
	var session struct {
		Capabilities map[string]json.RawMessage `json:"capabilities"`
	}
	if answer.StatusCode != http.StatusOK || json.Unmarshal(answer.Content, &session) != nil || len(session.Capabilities) == 0 {
		return p.failed(ctx, e, fmt.Errorf("GET %s: %w, without a JMAP session object", path, unexpected(answer.Status)))
	}
	return nil
}

// webdav expects the DAV header in the response to OPTIONS (RFC 4918 §10.1), or
// a request for a login. Without a configured path, it tries the standard paths
// of calendars and address books (RFC 6764 §5), and then the root.
func (p *Prober) webdav(ctx context.Context, e *v1.Endpoint) error {
	paths := []string{"/.well-known/caldav", "/.well-known/carddav", "/"}
	if e.GetPath() != "" {
		paths = []string{e.GetPath()}
	}
	var status string
	for _, path := range paths {
		answer, err := p.Request(ctx, e, http.MethodOptions, path, nil)
		if err != nil {
			return err
		}
		if answer.Header.Get("DAV") != "" || answer.StatusCode == http.StatusUnauthorized {
			return nil
		}
		status = answer.Status
	}
	return p.failed(ctx, e, fmt.Errorf("OPTIONS %s: %w, without a DAV header", paths[len(paths)-1], unexpected(status)))
}

// exchange expects a request for a login, or the versions of ActiveSync (MS-ASHTTP §2.2.4). A
// Stalwart whose Exchange protocols are off answers 404.
func (p *Prober) exchange(ctx context.Context, e *v1.Endpoint) error {
	path := cmp.Or(e.GetPath(), service.ActiveSyncPath)
	answer, err := p.Request(ctx, e, http.MethodOptions, path, nil)
	if err != nil {
		return err
	}
	if answer.StatusCode == http.StatusUnauthorized || answer.Header.Get("MS-ASProtocolVersions") != "" {
		return nil
	}
	return p.failed(ctx, e, fmt.Errorf("OPTIONS %s: %w, so the Exchange protocols seem to be off", path, unexpected(answer.Status)))
}

// Request sends a request and follows redirects, but always connects to the
// endpoint itself. A redirect often names the public host, which may be another
// node or a load balancer. Each request uses a new connection.
func (p *Prober) Request(ctx context.Context, e *v1.Endpoint, method, path string, header http.Header) (*Answer, error) {
	e = p.forThisHost(ctx, e)
	if err := p.backoffError(e); err != nil {
		return nil, err
	}
	at := &url.URL{Scheme: "http", Host: address(e)}
	next, err := at.Parse(path)
	for range maxRedirects {
		if err != nil {
			break
		}
		req := &http.Request{Method: method, URL: next, Host: next.Host, Header: http.Header{"User-Agent": {"roster-probe"}}, Close: true}
		maps.Copy(req.Header, header)
		var answer *Answer
		if answer, err = p.request(ctx, e, req); err != nil {
			break
		}
		p.answered(e)
		location := answer.Header.Get("Location")
		if answer.StatusCode/100 != 3 || location == "" {
			return answer, nil
		}
		next, err = next.Parse(location)
	}
	if err == nil {
		err = fmt.Errorf("%w: redirects without end, the last to %s", ErrAnswer, next)
	}
	return nil, p.failed(ctx, e, err)
}

// request sends one request. Until the port has answered as configured, the
// first attempt is in plain text. A TLS port refuses that without counting it
// as an attack.
func (p *Prober) request(ctx context.Context, e *v1.Endpoint, req *http.Request) (*Answer, error) {
	configured, known := e.GetTls(), p.answeredAsConfigured(e)
	implicit := configured == v1.Tls_TLS_IMPLICIT
	open := p.dial
	if implicit && known {
		open = p.dialTLS
	}
	if err := p.expectsHeader(ctx, e, func(s *Session) error {
		if _, err := s.peek(ctx, closeWait); !mailclient.IsTimeout(err) {
			return err
		}
		_, err := s.exchange(ctx, req)
		return err
	}); err != nil {
		return nil, err
	}
	s, err := open(ctx, e)
	if err != nil {
		return nil, err
	}
	if !known {
		if err := s.expectSilence(ctx); err != nil {
			return nil, err
		}
	}
	answer, err := s.exchange(ctx, req)
	if s.Encrypted() {
		return answer, err
	}
	refused := errors.Is(err, errAlert) || !known && (isClosed(err) || err == nil && refusesPlain(answer, implicit))
	if !refused {
		if err == nil && (implicit || configured == v1.Tls_TLS_STARTTLS) { // HTTP has no STARTTLS
			err = wrongTLS(configured, v1.Tls_TLS_NONE)
		}
		return answer, err
	}
	if s, err = p.openTLSAfterRefusal(ctx, e); err != nil {
		return nil, err
	}
	if !implicit {
		s.disconnect()
		return nil, wrongTLS(configured, v1.Tls_TLS_IMPLICIT)
	}
	if err := s.expectSilence(ctx); err != nil {
		return nil, err
	}
	return s.exchange(ctx, req)
}

// expectSilence checks that the server waits for a request. A mail server would send a
// greeting, and count an HTTP request as an attack.
func (s *Session) expectSilence(ctx context.Context) error {
	_, err := s.peek(ctx, closeWait)
	if mailclient.IsTimeout(err) && ctx.Err() == nil {
		return nil
	}
	if err == nil {
		err = errGreets
	}
	s.disconnect()
	return err
}

// refusesPlain reports whether a response is a TLS port's refusal of plain HTTP. Some
// servers redirect to https instead. Such a redirect counts only if the endpoint is
// configured for TLS, because plain HTTP ports also redirect to https.
func refusesPlain(a *Answer, implicit bool) bool {
	to, err := a.Location()
	says := func(text string) bool { return bytes.Contains(a.Content, []byte(text)) }
	asksForTLS := a.StatusCode == http.StatusBadRequest && (says("HTTPS") || says("SSL"))
	failsHandshake := a.StatusCode == http.StatusInternalServerError && says("negotiating TLS")
	redirects := implicit && err == nil && to.Scheme == "https"
	return asksForTLS || failsHandshake || redirects
}

// errAlert means that the server answered plain text with a TLS alert.
var errAlert = fmt.Errorf("%w: a TLS alert", ErrAnswer)

// exchange sends the request, reads the response and closes the connection.
func (s *Session) exchange(ctx context.Context, req *http.Request) (*Answer, error) {
	defer s.disconnect()
	// If the write fails, the server may still have sent a response before it
	// closed the connection.
	written := req.Write(s.conn)
	first, err := s.conn.Reader().Peek(1)
	switch {
	case err != nil && written != nil:
		return nil, written
	case err != nil:
		return nil, err
	case first[0] == alert:
		return nil, errAlert
	}
	res, err := http.ReadResponse(s.conn.Reader(), req)
	if err != nil {
		if mailclient.IsTimeout(err) {
			return nil, err
		}
		return nil, fmt.Errorf("%w: %w", ErrAnswer, err)
	}
	defer func() { _ = res.Body.Close() }()
	content, err := io.ReadAll(io.LimitReader(res.Body, maxBody))
	if err != nil && ctx.Err() != nil {
		return nil, err
	}
	return &Answer{res, content}, nil
}
