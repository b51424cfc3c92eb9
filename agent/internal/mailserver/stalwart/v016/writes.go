package v016

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"roster/agent/check"
	"roster/agent/internal/mailserver/stalwart/admin"
)

// markerName is the name of what the parts keep in Stalwart.
const markerName = "roster-check"

// entryKind is an entry of a lookup list. A change of one needs no reload, and empties no cache.
const entryKind = "x:MemoryLookupKeyValue"

// ownEntry is the one entry that a node has in the lookup list markerName.
// Its value is the time of the write, after pushMark if the node lists the service push.
type ownEntry struct {
	node, id  string
	listsPush bool
}

const pushMark = "push "

// WriteEntry gives the node's entry a new value, since Stalwart skips a write that changes nothing.
func (v *Series) WriteEntry(ctx context.Context, c admin.Client) error {
	e, a := &v.entry, api{c}
	value := time.Now().UTC().Format(time.RFC3339Nano)
	if e.listsPush {
		value = pushMark + value
	}
	err := e.set(ctx, a, value)
	if errors.Is(err, errDeclined) { // it was deleted, or `roster agent check` wrote it in the same moment
		e.id = ""
		err = e.set(ctx, a, value)
	}
	return failedWrite("database", err)
}

func (e *ownEntry) set(ctx context.Context, a api, value string) (err error) {
	if e.id == "" {
		entries, err := a.all(ctx, entryKind, "namespace", "key")
		if err != nil {
			return err
		}
		for _, o := range entries {
			if o.text("namespace") == markerName && o.text("key") == e.node {
				e.id = o.text("id")
			}
		}
	}
	if e.id != "" {
		return a.change(ctx, entryKind, e.id, object{"value": value})
	}
	e.id, err = a.create(ctx, entryKind, object{"namespace": markerName, "key": e.node, "value": value})
	return err
}

// needSeparate returns an error unless a store, such as x:BlobStore, is outside the database.
func (a api) needSeparate(ctx context.Context, kind string) error {
	store, err := a.singleton(ctx, kind)
	if err == nil && cmp.Or(store.text("@type"), "Default") == "Default" {
		return errors.New("this store is the database, which store-write tries")
	}
	return err
}

// WriteMemory begins the OAuth login of a device, and never finishes it. Stalwart stores two keys that
// expire. The requests of users write to this store for their rate limits, but this host has none.
func WriteMemory(ctx context.Context, c admin.Client) error {
	a := api{c}
	if err := a.needSeparate(ctx, "x:InMemoryStore"); err != nil {
		return err
	}
	status, err := a.PostForm(ctx, "/auth/device", url.Values{"client_id": {markerName}})
	if err == nil {
		err = admin.ErrorOfStatus(http.MethodPost, "/auth/device", status)
	}
	return failedWrite("in-memory store (Redis)", err)
}

// WriteBlob uploads a few bytes to the account of Roster's login, and downloads them. They must be new,
// since Stalwart does not write a blob that it knows. Its purge deletes uploads that nothing uses.
func WriteBlob(ctx context.Context, c admin.Client) error {
	a := api{c}
	if err := a.needSeparate(ctx, "x:BlobStore"); err != nil {
		return err
	}
	account, err := a.accountID(ctx)
	if err != nil {
		return err
	}
	content := markerName + " " + rand.Text()
	var uploaded struct{ BlobID string }
	if err := a.Call(ctx, http.MethodPost, "/jmap/upload/"+account+"/", content, &uploaded); err != nil {
		return failedWrite("blob store", err)
	}
	got, err := a.Raw(ctx, http.MethodGet, "/jmap/download/"+account+"/"+uploaded.BlobID+"/"+markerName, nil)
	differs := err == nil && !bytes.Contains(got, []byte(content))
	lost := errors.Is(err, admin.StatusError(http.StatusNotFound)) || errors.Is(err, admin.ErrStore) || admin.IsTimeout(err)
	if differs || lost {
		return fmt.Errorf("%w: Stalwart cannot read what it wrote to its blob store", check.ErrUnhealthy)
	}
	return err
}

// accountID returns the id of the account that Roster logs in to.
func (a api) accountID(ctx context.Context) (string, error) {
	var session struct{ Accounts map[string]object }
	if err := a.Call(ctx, http.MethodGet, "/jmap/session", nil, &session); err != nil {
		return "", err
	}
	for id, account := range session.Accounts {
		if account.has("isPersonal") {
			return id, nil
		}
	}
	return "", errors.New("the login of `stalwart.admin` has no account")
}

// failedWrite is the failure of a write to the named store. It replaces ErrStore, whose text is about reads.
func failedWrite(store string, err error) error {
	switch {
	case admin.IsTimeout(err):
		return fmt.Errorf("%w: a write to Stalwart's %s does not end in time", check.ErrUnhealthy, store)
	case errors.Is(err, admin.ErrStore):
		return fmt.Errorf("%w: Stalwart cannot write to its %s; its log has the cause", check.ErrUnhealthy, store)
	}
	return err
}
