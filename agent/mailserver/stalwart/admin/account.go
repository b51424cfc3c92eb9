package admin

import (
	"context"
	"errors"
	"net/http"
)

// Account is the account that Roster logs in to.
type Account struct{ ID, Name string }

// ErrNoAccount means that Roster's login has no account of its own.
var ErrNoAccount = errors.New("the login of `stalwart.admin` has no account")

// Account returns the account of the login. It asks each process once.
func (c Client) Account(ctx context.Context) (Account, error) {
	if known := c.account.Load(); known != nil {
		return *known, nil
	}
	var session struct {
		Accounts map[string]struct {
			Name       string
			IsPersonal bool
		}
	}
	if err := c.Call(ctx, http.MethodGet, "/jmap/session", nil, &session); err != nil {
		return Account{}, err
	}
	for id, account := range session.Accounts {
		if account.IsPersonal {
			found := Account{id, account.Name}
			c.account.Store(&found)
			return found, nil
		}
	}
	return Account{}, ErrNoAccount
}
