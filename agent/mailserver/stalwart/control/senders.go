package control

import (
	"context"
	"roster/agent/mailserver/stalwart/registry"
	"slices"
)

// sendersList is a lookup list in Stalwart with the host names of the processes that have
// smtp-outbound. An operator's route can read it, so that all others relay their mail.
const sendersList = "roster-senders"

// listSender adds a host name to sendersList, or removes it. again repeats the reload of an
// attempt that has failed.
func (a api) listSender(ctx context.Context, hostname string, sends, again bool) error {
	const kind = registry.LookupKey
	keys, err := a.All(ctx, kind)
	at := slices.IndexFunc(keys, func(o object) bool { return o.Text("namespace") == sendersList && o.Text("key") == hostname })
	switch {
	case err != nil:
	case sends && at < 0:
		_, err = a.Create(ctx, kind, object{"namespace": sendersList, "key": hostname})
	case !sends && at >= 0:
		err = a.Destroy(ctx, kind, keys[at].Text("id"))
	case !again:
		return nil
	}
	if err == nil {
		err = a.Act(ctx, "ReloadLookupStores")
	}
	return err
}
