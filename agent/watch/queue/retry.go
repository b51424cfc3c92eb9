package queue

import (
	"context"
	"time"
)

// retryFor limits the work of one round of retries.
const retryFor = 2 * time.Second

// Retrier makes a daemon try single deferred messages again.
type Retrier interface {
	// Retry does so only if all waiting recipients have their mailboxes at this site, and if the daemon was not told
	// to keep their mail. It reports whether it did.
	Retry(ctx context.Context, id string) (retried bool, _ error)
}

// retry has the daemon try new deferred mail for the site's mailboxes again. A mailbox server refuses mail for some
// seconds while its users move, or while it reloads or fails over. The daemon would then wait for minutes.
//
// It acts only directly after a listing, so the listings still show each message as deferred.
func (k *Keeper) retry(ctx context.Context, s State, l listing) {
	// Until the daemon has loaded its config files, they do not say which mail it must keep.
	if k.c.Retrier == nil || !s.allowsRetries() || k.Changing() || k.c.ChangedConfig() != "" {
		return
	}
	began := time.Now()
	due, most := k.retries.due(began, l)
	for _, m := range due {
		if most == 0 || time.Since(began) > retryFor {
			return
		}
		retried, err := k.c.Retrier.Retry(ctx, m.id)
		switch {
		case err != nil:
			k.retries.postpone(began, m)
			k.warnOfRetry(ctx, err)
		case retried:
			k.retries.noteRetried(began, m)
			most--
		default:
			k.retries.exclude(m)
		}
	}
}

func (s State) allowsRetries() bool { return s.Running && s.MayAct && !s.Kept }

func (k *Keeper) warnOfRetry(ctx context.Context, err error) {
	if time.Since(k.retryWarnedAt) > retryUntil && ctx.Err() == nil {
		k.retryWarnedAt = time.Now()
		k.c.Logger.Warn("cannot retry a deferred message; it waits for the daemon's next attempt", "error", err)
	}
}
