package authority

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/identity"
	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
	"roster/server/trust/party"
)

const (
	// warnBefore is how long before expiry Roster warns about a certificate that is not
	// renewed automatically.
	warnBefore = 30 * 24 * time.Hour
	// checkInterval is how often a Watcher looks at the certificates that it has seen.
	checkInterval = 30 * time.Second
	// maxCertificates is how many certificates a Watcher remembers.
	maxCertificates = 50_000
	// showAfterEnd is how long the status still lists an expired certificate.
	showAfterEnd = 7 * 24 * time.Hour
)

// ExpiryWatcher warns before a certificate expires. It watches the member's own certificate, the authority's,
// and the newest one of each caller. If one expires soon, it records that in the replicated state. So the status
// of every member shows the warning, and each certificate causes only one event. It is safe for concurrent use.
type ExpiryWatcher struct {
	Machine *fsm.Machine
	// Note writes a record to the replicated state.
	Note   func(ctx context.Context, c *v1.ExpiringCertificate) error
	Logger *slog.Logger
	// Own means that the cluster has its own authority, even if the state does not say so
	// yet.
	Own bool

	mu   sync.Mutex
	seen map[string]*x509.Certificate
	wake chan struct{}
}

// NewExpiryWatcher returns a Watcher.
func NewExpiryWatcher(machine *fsm.Machine, log *slog.Logger) *ExpiryWatcher {
	return &ExpiryWatcher{Machine: machine, Logger: log, seen: map[string]*x509.Certificate{}, wake: make(chan struct{}, 1)}
}

// See remembers c if it is the newest certificate of its identity. See does not block.
func (w *ExpiryWatcher) See(c *x509.Certificate) {
	name := "authority " + fingerprint(c)
	if !c.IsCA {
		who, err := identity.FromCertificate(c)
		if err != nil || isRoot(who) {
			return
		}
		name = who.URI()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	before := w.seen[name]
	if before == nil && len(w.seen) < maxCertificates || before != nil && c.NotAfter.After(before.NotAfter) {
		w.seen[name] = c
		channel.Offer(w.wake, struct{}{})
	}
}

// Seen returns the newest certificate of each identity. A nil Watcher has seen none.
func (w *ExpiryWatcher) Seen() []*x509.Certificate {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Collect(maps.Values(w.seen))
}

// Issued tells the Watcher about a certificate that this member has issued for a user. The
// user may not connect with it for a long time, so Issued ends the warning about the former
// certificate at once. It records every renewal, since other members may have seen only the
// former certificate. A nil Watcher does nothing.
func (w *ExpiryWatcher) Issued(ctx context.Context, issued *v1.Certificate, renewal bool) {
	block, _ := pem.Decode(issued.GetCertificate())
	if w == nil || block == nil {
		return
	}
	c, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return
	}
	who, err := identity.FromCertificate(c)
	if err != nil || isRoot(who) {
		return
	}
	w.See(c)
	state, name := w.Machine.State(), who.URI()
	if !renewal && state.NotedCertificate(name) == nil {
		return
	}
	if err := w.Note(ctx, record(name, c, ownAuthorities(state))); err != nil {
		w.Logger.Debug("a new certificate was not recorded yet", "identity", name, "error", err)
	}
}

// isRoot reports whether this is root on a member's host. The member renews that certificate
// and does not report it, so the last one that was seen may be out of date.
func isRoot(who identity.Identity) bool {
	_, is := who.RootsMember()
	return is
}

func ownAuthorities(state *fsm.State) (own []*x509.Certificate) {
	for _, a := range state.Authorities().GetAuthorities() {
		if c, err := x509.ParseCertificate(a.GetCertificate()); err == nil {
			own = append(own, c)
		}
	}
	return own
}

func fingerprint(c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return hex.EncodeToString(sum[:6])
}

// record builds the state's record for c. own are the cluster's own authorities.
func record(name string, c *x509.Certificate, own []*x509.Certificate) *v1.ExpiringCertificate {
	ours := slices.ContainsFunc(own, func(a *x509.Certificate) bool { return c.CheckSignatureFrom(a) == nil })
	who, _ := identity.Parse(name) // an authority has no identity
	life, warn := c.NotAfter.Sub(c.NotBefore), warnBefore
	renews := ours && (who.Role == identity.Member || who.Role == identity.Agent)
	switch {
	case renews:
		// Automatic renewal happens earlier, so this warning means that it failed.
		warn = life / 4
	case ours && who.Role.IsUser():
		// A user's certificate is renewed when a command uses it.
		warn = min(warnBefore, life/3)
	}
	return &v1.ExpiringCertificate{Identity: name, ExpireTime: timestamppb.New(c.NotAfter), WarnTime: timestamppb.New(c.NotAfter.Add(-min(warn, life))), Renews: renews}
}

// Run records certificates that expire soon, until ctx is done.
func (w *ExpiryWatcher) Run(ctx context.Context) error {
	tick := time.Tick(checkInterval)
	for {
		for _, c := range w.due(time.Now()) {
			if err := w.Note(ctx, c); err != nil {
				w.Logger.Debug("a certificate that ends soon was not recorded yet", "identity", c.GetIdentity(), "error", err)
				break
			}
			if time.Now().After(c.GetWarnTime().AsTime()) {
				w.Logger.Warn("a certificate ends soon", "identity", c.GetIdentity(), "ends", c.GetExpireTime().AsTime().Format(time.RFC3339))
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
		case <-w.wake:
			// Thousands of agents may connect at once. Look at their certificates together.
			pause.For(ctx, time.Second)
		}
	}
}

// due returns the records to write: for certificates that expire soon and are not in the
// state yet, and for recorded certificates that were renewed.
func (w *ExpiryWatcher) due(now time.Time) (due []*v1.ExpiringCertificate) {
	state := w.Machine.State()
	if state.Cluster() == nil || w.Own && state.Authorities() == nil {
		return nil
	}
	own := ownAuthorities(state)
	w.mu.Lock()
	defer w.mu.Unlock()
	for name, seen := range w.seen {
		if seen.NotAfter.Sub(now) > warnBefore && state.NotedCertificate(name) == nil && seen.NotAfter.Sub(now) > seen.NotAfter.Sub(seen.NotBefore)/3 {
			continue // no rule warns so early
		}
		if errors.Is(identity.CheckRevoked(seen, state.RevokedAt), identity.ErrRevoked) {
			continue
		}
		c := record(name, seen, own)
		noted := state.NotedCertificate(c.GetIdentity())
		newer := noted == nil || c.GetExpireTime().AsTime().After(noted.GetExpireTime().AsTime())
		if newer && (noted != nil || now.After(c.GetWarnTime().AsTime())) && now.Before(c.GetExpireTime().AsTime().Add(showAfterEnd)) {
			due = append(due, c)
		}
	}
	return due
}

// ExpiringSoon returns the recorded certificates that expire soon or expired recently, in order
// of expiry. It omits revoked certificates, and those of removed nodes and members.
func ExpiringSoon(state *fsm.State, now time.Time) []*v1.ExpiringCertificate {
	soon := slice.Filter(state.NotedCertificates(), func(c *v1.ExpiringCertificate) bool {
		return now.After(c.GetWarnTime().AsTime()) && now.Before(c.GetExpireTime().AsTime().Add(showAfterEnd)) && exists(state, c.GetIdentity()) && !revoked(state, c)
	})
	slices.SortStableFunc(soon, func(a, b *v1.ExpiringCertificate) int {
		return a.GetExpireTime().AsTime().Compare(b.GetExpireTime().AsTime())
	})
	return soon
}

// revoked reports whether a recorded certificate is known to be revoked. The record does
// not say when the certificate became valid, but that was not after its warning began.
func revoked(state *fsm.State, c *v1.ExpiringCertificate) bool {
	who, err := identity.Parse(c.GetIdentity())
	begin := c.GetWarnTime().AsTime()
	if own := state.Authorities(); own != nil {
		begin = c.GetExpireTime().AsTime().Add(-own.GetValidity().AsDuration())
	}
	return err == nil && !who.RevokedAt(state.RevokedAt).Before(begin)
}

func exists(state *fsm.State, name string) bool {
	who, err := identity.Parse(name)
	switch {
	case err != nil || who.Role.IsUser():
		return true
	case who.Role == identity.Agent:
		return state.Node(who.Name) != nil
	}
	return party.IsMember(state, who.Name)
}
