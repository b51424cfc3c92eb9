package admin

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// CheckDirectory returns an error if Stalwart cannot look up accounts. No request without a login
// reads the database of 0.16. So the test offers a name that does not exist and is in no cache:
// Stalwart looks it up, and answers 401. That counts towards a ban unless the request comes from
// loopback, so the test is skipped otherwise.
func (c Client) CheckDirectory(ctx context.Context) error {
	if !c.local.Load() {
		return nil
	}
	status, _, err := c.Do(ctx, http.MethodGet, "/jmap/session", nil, func(r *http.Request) {
		r.SetBasicAuth("roster-check@"+strings.ToLower(rand.Text())+".invalid", "none")
	})
	if status >= http.StatusInternalServerError {
		return fmt.Errorf("%w: a search for an account gives %w", ErrStore, StatusError(status))
	}
	return err
}

// CheckMemory returns an error if Stalwart cannot read its in-memory store, usually Redis.
// The requests of users need that store for their rate limits, but those of this host are
// exempt. So the test offers an OAuth code that does not exist: Stalwart looks it up there,
// answers 400, and counts no failed login.
func (c Client) CheckMemory(ctx context.Context) error {
	form := url.Values{"grant_type": {"authorization_code"}, "code": {"roster-check"}, "client_id": {"roster"}, "redirect_uri": {"roster:check"}}
	status, err := c.PostForm(ctx, "/auth/token", form)
	switch {
	case err != nil:
		return fmt.Errorf("test of the in-memory store (Redis): %w", err)
	case status >= http.StatusInternalServerError:
		return fmt.Errorf("%w: a read of its in-memory store (Redis) gives %w", ErrStore, StatusError(status))
	}
	return nil
}
