package client

import (
	"context"
	"crypto/x509"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"roster/client/identity"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// rereadInterval is how often a Renewal reads the certificate again. An operator may have
	// replaced it, and the clock may have been set.
	rereadInterval = time.Minute
	// firstRetry and lastRetry limit the pause after a failed renewal.
	firstRetry, lastRetry = time.Second, 5 * time.Minute
)

// Renewal renews a certificate of the cluster's own authority at two thirds of its life,
// and when the cluster replaces its authority. Connections read the files at each
// handshake, so nothing restarts.
type Renewal struct {
	Files identity.Files
	// Ask gets a certificate for a public key in PKIX form.
	Ask func(ctx context.Context, publicKey []byte) (*v1.Certificate, error)
	// Renewed is called after each renewal, and when Run finds other authorities in the files.
	Renewed func()
	Logger  *slog.Logger

	trust        atomic.Uint32
	trustChanged chan struct{}
}

// NewRenewal returns a Renewal of the given files.
func NewRenewal(files identity.Files) *Renewal {
	return &Renewal{Files: files, trustChanged: make(chan struct{}, 1)}
}

// RenewCertificate asks any member for a new certificate of the caller, for a public key
// in PKIX form. It is the usual Ask of a Renewal.
func (c *Client) RenewCertificate(ctx context.Context, publicKey []byte) (*v1.Certificate, error) {
	answer, err := v1.NewCertificateServiceClient(c).RenewCertificate(ctx, &v1.RenewCertificateRequest{PublicKey: publicKey})
	return answer.GetCertificate(), err
}

// Trust says which authorities the cluster trusts, as identity.TrustHash. 0 means that it
// is not known.
func (r *Renewal) Trust(hash uint32) {
	if r.trust.Swap(hash) == hash {
		return
	}
	select {
	case r.trustChanged <- struct{}{}:
	default:
	}
}

// Run renews the certificate until ctx ends.
func (r *Renewal) Run(ctx context.Context) {
	announced := r.Files.TrustHash()
	for failures := 0; ctx.Err() == nil; {
		if now := r.Files.TrustHash(); now != 0 && now != announced {
			announced = now // another program, such as `roster join`, has replaced the files
			r.Renewed()
		}
		leaf, err := r.Files.Leaf()
		if err == nil && !r.outdated() && time.Until(due(leaf)) > 0 {
			failures = 0
			r.sleep(ctx, min(time.Until(due(leaf)), rereadInterval))
			continue
		}
		if err == nil {
			err = r.Renew(ctx)
		}
		if err == nil {
			r.Logger.Info("the certificate was renewed")
			announced = r.Files.TrustHash()
			r.Renewed()
		} else if ctx.Err() == nil {
			r.warn(leaf, err)
		}
		pause.For(ctx, firstRetry+pause.Jitter(pause.Doubled(firstRetry, lastRetry, failures)))
		failures++
	}
}

// Renews reports whether the files can be renewed: the private key must be in the file of
// the certificate, as for all certificates of the cluster's own authority.
func (r *Renewal) Renews() bool { return r.Files.Cert != "" && r.Files.Cert == r.Files.Key }

// RenewIfDue renews the certificate once, if it is due and has not ended.
func (r *Renewal) RenewIfDue(ctx context.Context) error {
	leaf, err := r.Files.Leaf()
	if err != nil || time.Now().Before(due(leaf)) || time.Now().After(leaf.NotAfter) {
		return err
	}
	return r.Renew(ctx)
}

func (r *Renewal) outdated() bool {
	trust := r.trust.Load()
	return trust != 0 && trust != r.Files.TrustHash()
}

// sleep waits until the time has passed or other authorities are trusted. Many agents
// learn that at the same moment, so each waits a little.
func (r *Renewal) sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	case <-r.trustChanged:
		pause.For(ctx, pause.Jitter(firstRetry))
	}
}

// Renew renews the certificate once, even if it is not due.
func (r *Renewal) Renew(ctx context.Context) error {
	// The cluster stops warning of the old certificate when it issues a new one.
	if err := r.Files.CheckReplace(); err != nil {
		return err
	}
	key, public, err := identity.NewKey()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	got, err := r.Ask(ctx, public)
	if err != nil {
		return err
	}
	if len(got.GetCertificate()) == 0 || len(got.GetAuthorities()) == 0 {
		return errors.New("the answer has no certificate")
	}
	return r.Files.Replace(got.GetAuthorities(), got.GetCertificate(), key)
}

func (r *Renewal) warn(leaf *x509.Certificate, err error) {
	if leaf == nil || time.Now().After(leaf.NotAfter) {
		r.Logger.Error("the certificate has ended and cannot renew itself: join again with a new token (`roster token create`)", "error", err)
		return
	}
	r.Logger.Warn("the certificate was not renewed yet", "ends", leaf.NotAfter.UTC().Format(time.RFC3339), "error", err)
}

// due returns when to renew a certificate: after two thirds of its life. Certificates
// that were issued together differ by up to a twentieth of it.
func due(leaf *x509.Certificate) time.Time {
	life := leaf.NotAfter.Sub(leaf.NotBefore)
	early := life / 20 * time.Duration(leaf.SerialNumber.Bytes()[0]) / 256
	return leaf.NotBefore.Add(life*2/3 - early)
}
