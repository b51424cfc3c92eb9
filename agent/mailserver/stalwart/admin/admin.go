// Package admin is the client of Stalwart's management API. It owns the login, the connection, the
// metrics, and the tests of the stores that need no settings. It must not know which process it calls.
package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

const (
	// AnswerWithin is the timeout of one call of the management API.
	AnswerWithin = 10 * time.Second
	// longestAnswer limits the size of an answer.
	longestAnswer = 8 << 20
)

// Errors of a call with a known cause.
var (
	// ErrRefused means that Stalwart refuses the login.
	ErrRefused = errors.New("Stalwart refuses the login of `stalwart.admin`: correct it or `stalwart.password_file` in this agent's config")
	// ErrStore means that Stalwart answers but cannot read its store.
	ErrStore = errors.New("Stalwart cannot read its store")
	// ErrBusy means that Stalwart asks for a later attempt, for example for lack of memory. That says
	// nothing about its stores.
	ErrBusy = errors.New("Stalwart is busy")
)

// Client calls the management API of one Stalwart process. Its copies share what it has learned.
type Client struct {
	base string // such as http://127.0.0.1:18080
	// within replaces AnswerWithin, unless it is 0.
	within time.Duration
	*login
}

// New returns a client that needs an address; see Client.At.
func New(user, passwordFile string) Client {
	return Client{login: &login{user: user, passwordFile: passwordFile}}
}

// At returns a copy of the client for a URL. local is true if its requests can come from loopback.
func (c Client) At(base string, local bool) Client {
	c.local.Store(local)
	return Client{base: base, login: c.login}
}

// WithSecret returns a client whose password is in no file.
func WithSecret(base, user, secret string) Client {
	return Client{base: base, login: &login{user: user, secret: secret}}
}

// Base returns the URL of the API.
func (c Client) Base() string { return c.base }

// Call sends a request, with a JSON body unless it is nil, and reads the JSON answer.
func (c Client) Call(ctx context.Context, method, path string, body, answer any) error {
	text, err := c.Raw(ctx, method, path, body)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, answer); err != nil {
		return fmt.Errorf("Stalwart's answer to %s %s: %w", method, path, err)
	}
	return nil
}

// Raw is like Call, and returns the answer as it is.
func (c Client) Raw(ctx context.Context, method, path string, body any) ([]byte, error) {
	var sent []byte
	if body != nil {
		var err error
		if sent, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	got, err := c.withLogin(ctx, method, path, sent, http.Header{"Content-Type": {"application/json"}})
	return got.Text, err
}

// withLogin sends a request with Roster's login. It returns an error unless the request has succeeded.
func (c Client) withLogin(ctx context.Context, method, path string, body []byte, header http.Header) (Answer, error) {
	password, err := c.password()
	if err != nil {
		return Answer{}, err
	}
	got, err := c.Do(ctx, method, path, body, func(r *http.Request) {
		r.Header = header.Clone()
		r.SetBasicAuth(c.user, password)
	})
	switch {
	case err != nil:
		return got, err
	case got.Status == http.StatusUnauthorized:
		c.refuse(password)
		return got, ErrRefused
	}
	return got, got.failure(method, path)
}

// Answer is an answer of Stalwart.
type Answer struct {
	Status int
	Header http.Header
	Text   []byte
}

// failure returns an error unless a request has succeeded.
func (a Answer) failure(method, path string) error {
	switch status := StatusError(a.Status); {
	case a.Status == http.StatusServiceUnavailable && a.Header.Get("Retry-After") != "":
		return fmt.Errorf("%w: it answers %s %s with %w", ErrBusy, method, path, status)
	case a.Status >= http.StatusInternalServerError:
		return fmt.Errorf("%w: it answers %s %s with %w", ErrStore, method, path, status)
	case a.Status >= http.StatusMultipleChoices:
		return fmt.Errorf("Stalwart answers %s %s with %w", method, path, status)
	}
	return nil
}

// Do sends a request with the headers that prepare adds, and reads the answer.
func (c Client) Do(ctx context.Context, method, path string, body []byte, prepare func(*http.Request)) (answer Answer, err error) {
	got, err := c.send(func() (*http.Request, error) {
		r, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body))
		if err == nil && prepare != nil {
			prepare(r)
		}
		return r, err
	})
	if err == nil {
		defer func() { _ = got.Body.Close() }()
		answer = Answer{Status: got.StatusCode, Header: got.Header}
		answer.Text, err = io.ReadAll(io.LimitReader(got.Body, longestAnswer))
	}
	if err != nil {
		return Answer{}, fmt.Errorf("Stalwart's management API: %w", err)
	}
	return answer, nil
}

// StatusError is an HTTP status that is not a success.
type StatusError int

func (s StatusError) Error() string { return fmt.Sprintf("%d %s", int(s), http.StatusText(int(s))) }

// Gauges reads the metrics of one process, without the prefix that 1.x gives their names. It returns nil if
// they are off, have a password, or cannot be read.
// It sends no login: the metrics have their own, and refuse the administrator.
func (c Client) Gauges(ctx context.Context) map[string]float64 {
	if locked := c.metricsLocked.Load(); locked != nil && time.Since(*locked) < askAgainAfter {
		return nil // Stalwart logs each refusal
	}
	got, _ := c.Do(ctx, http.MethodGet, "/metrics/prometheus", nil, nil)
	if got.Status == http.StatusUnauthorized {
		c.metricsLocked.Store(new(time.Now()))
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(got.Text))
	if got.Status != http.StatusOK || err != nil {
		return nil
	}
	values := make(map[string]float64)
	for name, family := range families {
		for _, m := range family.GetMetric() {
			values[strings.TrimPrefix(name, "stalwart_")] += m.GetGauge().GetValue()
		}
	}
	return values
}
