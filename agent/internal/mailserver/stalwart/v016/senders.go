package v016

import (
	"context"
	"slices"
)

// sendersList is a lookup list in Stalwart with the host names of the processes that have
// smtp-outbound. An operator's route can read it, so that all others relay their mail.
const sendersList = "roster-senders"

// listSender adds a host name to sendersList, or removes it. again repeats the reload of an
// attempt that has failed.
func (a api) listSender(ctx context.Context, hostname string, sends, again bool) error {
	const kind = "x:MemoryLookupKey"
	keys, err := a.all(ctx, kind, "namespace", "key")
	at := slices.IndexFunc(keys, func(o object) bool { return o.text("namespace") == sendersList && o.text("key") == hostname })
	switch {
	case err != nil:
	case sends && at < 0:
		_, err = a.create(ctx, kind, object{"namespace": sendersList, "key": hostname})
	case !sends && at >= 0:
		err = a.destroy(ctx, kind, keys[at].text("id"))
	case !again:
		return nil
	}
	if err == nil {
		_, err = a.create(ctx, "x:Action", object{"@type": "ReloadLookupStores"})
	}
	return err
}
