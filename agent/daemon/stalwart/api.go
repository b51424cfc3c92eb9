package stalwart

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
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

// login has the credentials for the management API.
type login struct {
	user string
	// passwordFile is read before each call, so that a new password needs no
	// restart.
	passwordFile string

	mu      sync.Mutex
	refused string // the password that was refused last
	at      time.Time
}

// password reads the password file. It returns ErrRefused if Stalwart refused the same
// password less than askAgainAfter ago.
func (l *login) password() (string, error) {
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

// client calls Stalwart on this host. It does not verify the certificate, which
// is for the mail domain and not for the address.
var client = &http.Client{
	Timeout: answerWithin,
	Transport: &http.Transport{
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true}, //nolint:gosec // see above
		DisableKeepAlives: true,                                  // idle connections would count as sessions
	},
	// A redirect could send the password to another server.
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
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
	var sent io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		sent = bytes.NewReader(text)
	}
	r, err := http.NewRequestWithContext(ctx, method, a.base+path, sent)
	if err != nil {
		return nil, err
	}
	password, err := a.password()
	if err != nil {
		return nil, err
	}
	r.SetBasicAuth(a.user, password)
	r.Header.Set("Content-Type", "application/json")
	got, err := client.Do(r)
	if err != nil {
		return nil, fmt.Errorf("Stalwart's management API: %w", err)
	}
	defer func() { _ = got.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(got.Body, longestAnswer))
	if err != nil {
		return nil, fmt.Errorf("Stalwart's management API: %w", err)
	}
	switch {
	case got.StatusCode == http.StatusUnauthorized:
		a.refuse(password)
		return nil, ErrRefused
	case got.StatusCode >= http.StatusInternalServerError:
		return nil, fmt.Errorf("%w: it answers %s %s with %w", ErrStore, method, r.URL.Path, statusError(got.StatusCode))
	case got.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("Stalwart answers %s %s with %w", method, r.URL.Path, statusError(got.StatusCode))
	}
	return text, nil
}

// statusError is an HTTP status other than 200.
type statusError int

func (s statusError) Error() string { return fmt.Sprintf("%d %s", int(s), http.StatusText(int(s))) }

func readPassword(path string) (string, error) {
	text, err := os.ReadFile(path) //nolint:gosec // from this host's own config
	if err != nil {
		return "", fmt.Errorf("read `stalwart.password_file`: %w", err)
	}
	return strings.TrimRight(string(text), "\r\n"), nil
}

// gauges reads the metrics of one process. It returns nil if they are not
// enabled.
func (a api) gauges(ctx context.Context) (map[string]float64, error) {
	text, err := a.raw(ctx, http.MethodGet, "/metrics/prometheus", nil)
	if status := statusError(0); errors.As(err, &status) && status == http.StatusNotFound {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	values := make(map[string]float64)
	for name, family := range families {
		for _, m := range family.GetMetric() {
			values[name] += m.GetGauge().GetValue()
		}
	}
	return values, nil
}
