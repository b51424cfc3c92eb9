package connect

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"roster/client"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// longestRenewalPause is how late KeepRenewed may notice that the authority is being replaced.
const longestRenewalPause = 30 * time.Second

var errNotRenewable = errors.New("there is no certificate of the cluster's own authority to renew\n  fix: use a folder that `roster user create` has made")

// KeepRenewed keeps the user's certificate valid until ctx ends. It fails only if the files can never be renewed.
func (f *Flags) KeepRenewed(ctx context.Context, log *slog.Logger) error {
	f.RunAsService(log)
	var logged string
	for ctx.Err() == nil {
		link, err := f.Open() // only a new connection shows a new certificate
		if err != nil {
			return err
		}
		if link.renewal == nil {
			link.Close()
			return errNotRenewable
		}
		limited, cancel := f.Call(ctx)
		err = link.renewIfNeeded(limited)
		cancel()
		link.Close()
		leaf, unread := f.Files.Leaf()
		if unread != nil {
			return unread
		}
		ends := leaf.NotAfter.UTC().Format(time.RFC3339)
		switch {
		case ctx.Err() != nil:
		case err != nil && logged != "failed":
			log.Error("the certificate cannot be renewed; trying again", "ends", ends, "error", client.Sentence(err))
			logged = "failed"
		case err == nil && logged != ends:
			log.Info("the certificate is current", "ends", ends)
			logged = ends
		}
		pause.For(ctx, min(longestRenewalPause, leaf.NotAfter.Sub(leaf.NotBefore)/20))
	}
	return nil
}

// renewIfNeeded renews the certificate if it is due, or if the cluster has another authority.
func (l *Link) renewIfNeeded(ctx context.Context) error {
	if err := errors.Join(l.renewal.Files.CheckReplace(), l.renewal.RenewIfDue(ctx)); err != nil {
		return err
	}
	now, err := v1.NewAuthorityServiceClient(l).GetAuthority(ctx, &v1.GetAuthorityRequest{})
	if err == nil {
		_, err = l.FollowAuthority(ctx, now)
	}
	return err
}
