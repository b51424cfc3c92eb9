package mailcert

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/diagnosis"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// selfMade is the subject of the certificate that Stalwart serves if it has loaded no other one.
const selfMade = "rcgen self signed cert"

const brokenChain = "its chain does not lead to an authority that this host trusts, as the one before it did; an intermediate certificate may be missing or expired"

// verdict is a pair with its report. That is nil if nothing is known.
type verdict struct {
	pair
	report *v1.MailCertificate
	// isDialled is false if clients may never ask for it.
	isDialled bool
}

// describe returns the report on a pair, without its port. name is `certificate_name`.
func (p pair) describe(broken chainFaults, name string, now time.Time) *v1.MailCertificate {
	fault := p.file.fault
	isLoaded := p.file.chain.equal(p.served.chain)
	if fault == "" && broken.file && !isLoaded {
		fault = brokenChain
	}
	if fault == "" && broken.otherNames && !p.file.chain.hasName(name) {
		fault = "it has none of the names that are served now; if that is intended, reload the daemon yourself"
	}
	served := p.served.chain.leaf()
	if served == nil {
		return p.fromFile(fault, now)
	}
	c := ofLeaf(served, now)
	c.File, c.FileError = p.file.Certificate, fault
	if broken.served {
		c.Validity = max(c.GetValidity(), v1.Validity_VALIDITY_UNUSABLE)
	}
	next := p.file.chain.leaf()
	if next == nil {
		return c
	}
	isBetter := broken.served && !isLoaded
	if !next.Equal(served) {
		if served.Subject.CommonName == selfMade {
			c.Validity = v1.Validity_VALIDITY_UNUSABLE
		}
		c.FileError = cmp.Or(fault, p.renewalFault(name, now))
		isBetter = !next.NotBefore.Before(served.NotBefore) || next.NotAfter.After(served.NotAfter) || c.GetValidity().Refused()
	}
	c.FileIsNewer = isBetter && c.GetFileError() == ""
	return c
}

// renewalFault returns why clients would refuse the dates or names of a new file, or "".
func (p pair) renewalFault(name string, now time.Time) string {
	if is := validity(p.file.chain.leaf(), now); is.Refused() {
		return "it is " + strings.ReplaceAll(enum.Word(is), "_", " ")
	}
	dialled := p.file.Names
	if p.isUsual {
		dialled = append([]string{name}, dialled...)
	}
	for _, name := range dialled {
		if p.served.chain.hasName(name) && !p.file.chain.hasName(name) {
			return "it lacks the name " + name
		}
	}
	return ""
}

// fromFile returns what an endpoint would serve after a start, or nil if no file says that.
func (p pair) fromFile(fault string, now time.Time) *v1.MailCertificate {
	f := p.file
	if f.Certificate+f.unknown == "" || f.LoadedBy != "" {
		return nil
	}
	c := &v1.MailCertificate{}
	c.Unknown, c.UnknownDiagnosis = diagnosis.Text{Cause: f.unknown, Fix: f.fix}.Stored()
	if leaf := f.chain.leaf(); leaf != nil {
		c = ofLeaf(leaf, now)
	}
	c.FromFile, c.File, c.FileError = true, f.Certificate, fault
	if fault != "" && !p.runs { // a daemon that runs may still serve a good one
		c.Validity = v1.Validity_VALIDITY_UNUSABLE
	}
	return c
}

func ofLeaf(leaf *x509.Certificate, now time.Time) *v1.MailCertificate {
	c := &v1.MailCertificate{
		Names:     slices.Sorted(slices.Values(slice.Map(leaf.DNSNames, strings.ToLower))),
		BeginTime: timestamppb.New(leaf.NotBefore), EndTime: timestamppb.New(leaf.NotAfter), Validity: validity(leaf, now),
	}
	if bytes.Equal(leaf.RawIssuer, leaf.RawSubject) {
		c.SelfSigned = leaf.Raw
	}
	return c
}

func validity(leaf *x509.Certificate, now time.Time) v1.Validity {
	switch left := leaf.NotAfter.Sub(now); {
	case left < 0:
		return v1.Validity_VALIDITY_EXPIRED
	case now.Before(leaf.NotBefore):
		return v1.Validity_VALIDITY_NOT_YET_VALID
	case left < leaf.NotAfter.Sub(leaf.NotBefore)/6:
		return v1.Validity_VALIDITY_ENDS_SOON
	}
	return v1.Validity_VALIDITY_VALID
}

// urgency is 0 for a certificate that needs no operator, and 2 for a fault.
func urgency(c *v1.MailCertificate) int {
	switch {
	case c.GetFileError() != "" || c.GetValidity().Refused():
		return 2
	case c.GetFileIsNewer() || c.GetValidity() == v1.Validity_VALIDITY_ENDS_SOON:
		return 1
	}
	return 0
}

// merge returns one report for each group of ports with the same certificate. A host may have hundreds
// for other names, so these are listed only if they need an operator. Those that are not dialled
// have no ports, and so count for no service.
func merge(verdicts []verdict) (all []*v1.MailCertificate) {
	var ports [][]uint32
	for _, v := range verdicts {
		isListed := v.isUsual || urgency(v.report) > 0
		if v.report == nil || !isListed {
			continue
		}
		i := slices.IndexFunc(all, func(other *v1.MailCertificate) bool { return proto.Equal(v.report, other) })
		if i < 0 {
			i, all, ports = len(all), append(all, proto.CloneOf(v.report)), append(ports, nil)
		}
		// A daemon does not start with a file that it cannot load.
		cannotStart := !v.runs && v.file.fault != ""
		if v.isDialled || cannotStart {
			ports[i] = append(ports[i], v.endpoint.GetPort())
		}
	}
	for i, c := range all {
		c.Ports = slices.Compact(slices.Sorted(slices.Values(ports[i])))
		c.NeverValid = len(c.Ports) == 0 && c.GetValidity().Refused()
	}
	if len(all) > node.MaxCertificates {
		slices.SortStableFunc(all, func(a, b *v1.MailCertificate) int { return urgency(b) - urgency(a) })
	}
	return all
}
