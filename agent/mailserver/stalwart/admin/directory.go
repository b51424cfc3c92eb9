package admin

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
)

// CheckDirectory returns an error if Stalwart cannot look up accounts. No request without a login
// reads the database. So the test offers a name that does not exist and is in no cache:
// Stalwart looks it up, and answers 401. That counts towards a ban unless the request comes from
// loopback, so the test is skipped otherwise.
func (c Client) CheckDirectory(ctx context.Context) error {
	if !c.local.Load() {
		return nil
	}
	got, err := c.Do(ctx, http.MethodGet, "/jmap/session", nil, func(r *http.Request) {
		r.SetBasicAuth("roster-check@"+strings.ToLower(rand.Text())+".invalid", "none")
	})
	if got.Status >= http.StatusInternalServerError {
		return fmt.Errorf("%w: a search for an account gives %w", ErrStore, StatusError(got.Status))
	}
	return err
}
