package control

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"time"

	"roster/agent/health/check"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/registry"
)

// markerName is the name of what the parts keep in Stalwart.
const markerName = "roster-check"

// ownEntry is the one entry that a node has in the lookup list markerName. A change of it needs no reload.
// Its value is the time of the write, after pushMark if the node lists the service push.
type ownEntry struct {
	node, id  string
	listsPush bool
}

const pushMark = "push "

// WriteEntry gives the node's entry a new value, since Stalwart skips a write that changes nothing.
func (ctl *Control) WriteEntry(ctx context.Context, c registry.Client) error {
	e, a := &ctl.entry, api{c}
	value := time.Now().UTC().Format(time.RFC3339Nano)
	if e.listsPush {
		value = pushMark + value
	}
	err := e.set(ctx, a, value)
	if errors.Is(err, registry.ErrDeclined) { // it was deleted, or `roster agent check` wrote it in the same moment
		e.id = ""
		err = e.set(ctx, a, value)
	}
	return failedWrite("database", err)
}

func (e *ownEntry) set(ctx context.Context, a api, value string) (err error) {
	if e.id == "" {
		entries, err := a.All(ctx, registry.LookupEntry)
		if err != nil {
			return err
		}
		for _, o := range entries {
			if o.Text("namespace") == markerName && o.Text("key") == e.node {
				e.id = o.Text("id")
			}
		}
	}
	if e.id != "" {
		return a.Change(ctx, registry.LookupEntry, e.id, object{"value": value})
	}
	e.id, err = a.Create(ctx, registry.LookupEntry, object{"namespace": markerName, "key": e.node, "value": value})
	return err
}

// needSeparate returns an error unless a store, such as x:BlobStore, is outside the database.
func (a api) needSeparate(ctx context.Context, kind registry.Kind) error {
	store, err := a.Singleton(ctx, kind)
	if err == nil && cmp.Or(store.Text("@type"), "Default") == "Default" {
		return errors.New("this store is the database, which store-write tries")
	}
	return err
}

// WriteMemory makes Stalwart write to its in-memory store, if that is not the database.
func WriteMemory(ctx context.Context, c registry.Client) error {
	if err := (api{c}).needSeparate(ctx, registry.InMemoryStore); err != nil {
		return err
	}
	return failedWrite("in-memory store", c.WriteMemory(ctx))
}

// WriteBlob uploads a few bytes to the account of Roster's login, and downloads them. They must be new,
// since Stalwart does not write a blob that it knows. Its purge deletes uploads that nothing uses.
func WriteBlob(ctx context.Context, c registry.Client) error {
	a := api{c}
	if err := a.needSeparate(ctx, registry.BlobStore); err != nil {
		return err
	}
	account, err := a.Account(ctx)
	if err != nil {
		return err
	}
	content := markerName + " " + rand.Text()
	var uploaded struct{ BlobID string }
	if err := a.Call(ctx, http.MethodPost, "/jmap/upload/"+account.ID+"/", content, &uploaded); err != nil {
		return failedWrite("blob store", err)
	}
	got, err := a.Raw(ctx, http.MethodGet, "/jmap/download/"+account.ID+"/"+uploaded.BlobID+"/"+markerName, nil)
	differs := err == nil && !bytes.Contains(got, []byte(content))
	lost := errors.Is(err, admin.StatusError(http.StatusNotFound)) || errors.Is(err, admin.ErrStore) || admin.IsTimeout(err)
	if differs || lost {
		return fmt.Errorf("%w: Stalwart cannot read what it wrote to its blob store", check.ErrUnhealthy)
	}
	return err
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
