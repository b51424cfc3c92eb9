package admin

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// Stalwart keeps WebDAV locks in its in-memory store, such as Redis or Keep. So the tests of that store use
// locks in the files of Roster's own account, as a client would. Each test expects one status, which Stalwart
// can only give after it has used the store. Neither test creates a file.

// ErrNoLocks means that Roster's login cannot use WebDAV locks.
var ErrNoLocks = errors.New("Roster's login cannot use WebDAV locks, with which the agent tests Stalwart's in-memory store")

const (
	// unknownLock is a condition that names a lock which does not exist.
	unknownLock = "(<urn:uuid:00000000-0000-0000-0000-000000000000>)"
	newLock     = `<lockinfo xmlns="DAV:"><lockscope><shared/></lockscope><locktype><write/></locktype></lockinfo>`
	// recoveryHome is the folder of the recovery administrator, whose name is not an address.
	recoveryHome = "_4294967295"
)

// ReadMemory makes Stalwart read its in-memory store. It asks for a folder under the condition of a lock.
// Stalwart must read the account's locks to refuse that.
func (c Client) ReadMemory(ctx context.Context) error {
	return c.askAboutLocks(ctx, "MKCOL", "roster-check", nil, http.Header{"If": {unknownLock}}, http.StatusPreconditionFailed)
}

// WriteMemory makes Stalwart write to its in-memory store. It locks an unused name for two seconds.
func (c Client) WriteMemory(ctx context.Context) error {
	header := http.Header{"Timeout": {"Second-2"}, "Content-Type": {"application/xml"}}
	return c.askAboutLocks(ctx, "LOCK", "roster-check-"+rand.Text(), []byte(newLock), header, http.StatusCreated)
}

func (c Client) askAboutLocks(ctx context.Context, method, name string, body []byte, header http.Header, want int) error {
	account, err := c.Account(ctx)
	if errors.Is(err, ErrNoAccount) {
		return fmt.Errorf("%w: %w", ErrNoLocks, err)
	} else if err != nil {
		return err
	}
	home := url.PathEscape(account.Name)
	if !strings.Contains(account.Name, "@") {
		home = recoveryHome
	}
	got, err := c.withLogin(ctx, method, "/dav/file/"+home+"/"+name, body, header)
	status := StatusError(got.Status)
	switch {
	case got.Status == want:
		return nil
	case got.Status == 0 || errors.Is(err, ErrRefused):
		return err
	case got.Status == http.StatusTooManyRequests || errors.Is(err, ErrBusy): // many nodes may share the account
		return fmt.Errorf("%w: it answers %s with %w", ErrBusy, method, status)
	case errors.Is(err, ErrStore):
		return fmt.Errorf("%w: a request that needs its in-memory store gives %w", ErrStore, status)
	}
	return fmt.Errorf("%w: it answers %s with %w", ErrNoLocks, method, status)
}

// CheckMemory is ReadMemory, without an error for a login that cannot try it.
func (c Client) CheckMemory(ctx context.Context) error {
	if err := c.ReadMemory(ctx); !errors.Is(err, ErrNoLocks) {
		return err
	}
	return nil
}
