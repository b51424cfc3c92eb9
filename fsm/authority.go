package fsm

import (
	"bytes"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// maxAuthority is the maximum size of an authority's certificate and of its sealed key,
// in bytes.
const maxAuthority = 16 << 10

// Authorities returns the cluster's own certificate authorities. It returns nil if the
// certificates come from an external one.
func (s *State) Authorities() *storev1.Authorities { return s.authorities }

// putAuthorities replaces the authorities, unless they have changed since the leader read
// them. When the old authority is removed, all join tokens are deleted.
func (d *draft) putAuthorities(c *storev1.PutAuthorities) *storev1.Result {
	if err := checkAuthorities(c.GetAuthorities()); err != nil {
		return invalid(err)
	}
	before := d.authorities
	if c.GetAuthorities().GetIndex() != before.GetIndex() {
		return refused(codeAborted, reasons.StaleAuthorities)
	}
	after := proto.CloneOf(c.GetAuthorities())
	after.Index = d.index
	d.authorities = after
	kind := authorityEvent(before, after)
	if kind == EventAuthorityReplaced {
		// Somebody with the old authority's key may have created tokens.
		d.tokens.dropFunc(func(*storev1.Token) bool { return true })
	}
	d.emit(&v1.Event{Kind: kind})
	return &storev1.Result{Changed: true}
}

// authorityEvent returns the event kind for a change of the authorities. A rotation has
// three steps: the new authority is added, it starts to issue certificates, and the old
// authority is removed.
func authorityEvent(before, after *storev1.Authorities) string {
	switch were, are := len(before.GetAuthorities()), len(after.GetAuthorities()); {
	case were == 0:
		return EventAuthorityCreated
	case are > were:
		return EventAuthorityAdded
	case are < were, !bytes.Equal(before.GetAuthorities()[0].GetCertificate(), after.GetAuthorities()[0].GetCertificate()):
		return EventAuthorityReplaced
	case before.GetIssuer() != after.GetIssuer():
		return EventAuthorityIssues
	}
	return EventAuthorityChanged
}

func checkAuthorities(a *storev1.Authorities) error {
	if n := len(a.GetAuthorities()); n < 1 || n > 2 || int(a.GetIssuer()) >= n {
		return errors.New("a cluster must have one authority, or two during a rotation, and one of them must issue certificates")
	}
	for _, one := range a.GetAuthorities() {
		certificate, key := len(one.GetCertificate()), len(one.GetSealedKey())
		if certificate == 0 || key == 0 || certificate > maxAuthority || key > maxAuthority {
			return errors.New("an authority needs a certificate and a sealed key")
		}
	}
	if a.GetValidity().CheckValid() != nil || a.GetValidity().AsDuration() <= 0 {
		return errors.New("the lifetime of certificates must be above zero")
	}
	return nil
}

func (d *draft) noteAuthorityExported(*storev1.NoteAuthorityExported) *storev1.Result {
	d.emit(&v1.Event{Kind: EventAuthorityExported})
	return &storev1.Result{Changed: true}
}

// keepCertificate is how long the record of an expired certificate is kept.
const keepCertificate = 30 * 24 * time.Hour

// NotedCertificates returns the certificates that were about to expire when a member saw
// them, sorted by identity. Some have been renewed since.
func (s *State) NotedCertificates() []*v1.ExpiringCertificate {
	return tableCertificates.all(s.db.Txn(false))
}

// NotedCertificate returns the record of an identity's certificate, or nil.
func (s *State) NotedCertificate(identity string) *v1.ExpiringCertificate {
	return tableCertificates.find(s.db.Txn(false), identity)
}

// noteCertificate records when an identity's certificate expires. It keeps only the latest
// expiry time, because a member may report a certificate that was already renewed.
func (d *draft) noteCertificate(c *storev1.NoteCertificate) *storev1.Result {
	noted, now := c.GetCertificate(), d.now()
	if err := checkIdentifier("identity", noted.GetIdentity()); err != nil {
		return invalid(err)
	}
	if noted.GetExpireTime().CheckValid() != nil || noted.GetWarnTime().CheckValid() != nil {
		return invalid(errors.New("the certificate has no expiry time"))
	}
	before := d.certificates.get(noted.GetIdentity())
	if before != nil && !noted.GetExpireTime().AsTime().After(before.GetExpireTime().AsTime()) {
		return &storev1.Result{}
	}
	kept := d.certificates.dropFunc(func(c *v1.ExpiringCertificate) bool {
		return now.Sub(c.GetExpireTime().AsTime()) > keepCertificate
	})
	if before == nil && kept >= d.limits.certificates {
		return refused(codeResourceExhausted, reasons.Full, "count", reasons.Number(kept), "kind", "certificates that expire")
	}
	d.certificates.put(noted)
	kind := EventCertificateExpiring
	if now.Before(noted.GetWarnTime().AsTime()) {
		kind = EventCertificateRenewed
	}
	d.emit(&v1.Event{Kind: kind, Message: reasons.OfEvent(kind, "identity", noted.GetIdentity(), "until", reasons.Time(noted.GetExpireTime().AsTime()))})
	return &storev1.Result{Changed: true}
}
