package stalwart

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

const (
	// answerWithin is the timeout of one call of the management API.
	answerWithin = 10 * time.Second
	// longestAnswer limits the size of an answer.
	longestAnswer = 8 << 20
)

// Errors of Check with a known cause.
var (
	// ErrRefused means that Stalwart refuses the login.
	ErrRefused = errors.New("Stalwart refuses the login of `stalwart.admin`: correct it or `stalwart.password_file` in this agent's config")
	// ErrStore means that Stalwart answers but cannot read its store.
	ErrStore = errors.New("Stalwart cannot read its store")
)

// api calls the management API of one Stalwart process.
type api struct {
	base string // such as http://127.0.0.1:18080
	*login
}

// askAgainAfter is the pause before a refused password is sent again. Stalwart bans an
// address after 100 refused logins in a day.
const askAgainAfter = time.Hour

// login has the credentials for the management API of one process, and what the driver has
// learned about that API.
type login struct {
	user string
	// passwordFile is read before each call, so that a new password needs no
	// restart. Without a file, the password is secret.
	passwordFile, secret string

	// local is true if requests come from loopback. proxied is true if they need a PROXY header.
	local, proxied atomic.Bool
	version        atomic.Pointer[version]
	relays         atomic.Pointer[[]uint16]
	trustsProxies  atomic.Pointer[bool]
	refusedPaths   atomic.Pointer[[]string]
	// metricsLocked is when the metrics last asked for a password.
	metricsLocked atomic.Pointer[time.Time]

	tasks taskState

	mu        sync.Mutex
	refused   string // the password that was refused last
	at        time.Time
	lease     leaseWatch
	leaseRisk error
	// listenerFault is why the listeners that were read last prevent a start.
	listenerFault error
}

// password reads the password file. It returns ErrRefused if Stalwart refused the same
// password less than askAgainAfter ago.
func (l *login) password() (string, error) {
	if l.passwordFile == "" {
		return l.secret, nil
	}
	password, err := readPassword(l.passwordFile)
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

// forgetRefusal lets the next call send the password again.
func (l *login) forgetRefusal() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.at = time.Time{}
}

// call sends a request, with a JSON body unless it is nil, and reads the JSON answer.
func (a api) call(ctx context.Context, method, path string, body, answer any) error {
	text, err := a.raw(ctx, method, path, body)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, answer); err != nil {
		return fmt.Errorf("Stalwart's answer to %s %s: %w", method, path, err)
	}
	return nil
}

func (a api) raw(ctx context.Context, method, path string, body any) ([]byte, error) {
	var sent []byte
	password, err := a.password()
	if err == nil && body != nil {
		sent, err = json.Marshal(body)
	}
	if err != nil {
		return nil, err
	}
	status, text, err := a.do(ctx, method, path, sent, func(r *http.Request) {
		r.SetBasicAuth(a.user, password)
		r.Header.Set("Content-Type", "application/json")
	})
	path, _, _ = strings.Cut(path, "?")
	switch {
	case err != nil:
		return nil, err
	case status == http.StatusUnauthorized:
		a.refuse(password)
		return nil, ErrRefused
	}
	return text, errorOfStatus(method, path, status)
}

// errorOfStatus returns an error unless a request has succeeded.
func errorOfStatus(method, path string, status int) error {
	switch {
	case status >= http.StatusInternalServerError:
		return fmt.Errorf("%w: it answers %s %s with %w", ErrStore, method, path, statusError(status))
	case status != http.StatusOK:
		return fmt.Errorf("Stalwart answers %s %s with %w", method, path, statusError(status))
	}
	return nil
}

// postForm sends a form without a login.
func (a api) postForm(ctx context.Context, path string, form url.Values) (status int, err error) {
	status, _, err = a.do(ctx, http.MethodPost, path, []byte(form.Encode()), func(r *http.Request) {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	})
	return status, err
}

// do sends a request with the headers that prepare adds, and reads the answer.
func (a api) do(ctx context.Context, method, path string, body []byte, prepare func(*http.Request)) (status int, text []byte, err error) {
	got, err := a.send(func() (*http.Request, error) {
		r, err := http.NewRequestWithContext(ctx, method, a.base+path, bytes.NewReader(body))
		if err == nil && prepare != nil {
			prepare(r)
		}
		return r, err
	})
	if err == nil {
		defer func() { _ = got.Body.Close() }()
		status = got.StatusCode
		text, err = io.ReadAll(io.LimitReader(got.Body, longestAnswer))
	}
	if err != nil {
		return 0, nil, fmt.Errorf("Stalwart's management API: %w", err)
	}
	return status, text, nil
}

// statusError is an HTTP status other than 200.
type statusError int

func (s statusError) Error() string { return fmt.Sprintf("%d %s", int(s), http.StatusText(int(s))) }

func readPassword(path string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("read `stalwart.password_file`: %w", err)
	}
	return strings.TrimRight(string(text), "\r\n"), nil
}

// gauges reads the metrics of one process. It returns nil if they are off, have a password, or
// cannot be read. It sends no login: the metrics have their own, and refuse the administrator.
func (a api) gauges(ctx context.Context) map[string]float64 {
	if locked := a.metricsLocked.Load(); locked != nil && time.Since(*locked) < askAgainAfter {
		return nil // Stalwart logs each refusal
	}
	status, text, _ := a.do(ctx, http.MethodGet, "/metrics/prometheus", nil, nil)
	if status == http.StatusUnauthorized {
		a.metricsLocked.Store(new(time.Now()))
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	if status != http.StatusOK || err != nil {
		return nil
	}
	values := make(map[string]float64)
	for name, family := range families {
		for _, m := range family.GetMetric() {
			values[name] += m.GetGauge().GetValue()
		}
	}
	return values
}
