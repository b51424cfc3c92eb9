package mailcert

import (
	"cmp"
	"crypto/x509"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/service"
	"roster/internal/slice"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// selfMade is the subject of the certificate that Stalwart serves if it has loaded no other one.
const selfMade = "rcgen self signed cert"

// describe returns one report for each group of ports with the same certificate. f may be nil.
func describe(ports []uint32, served map[uint32]handshake, f *file, now time.Time) (all []*v1.MailCertificate) {
	var groups [][]uint32
	for _, port := range ports {
		c := f.unserved(now)
		if leaf := served[port].leaf; leaf != nil {
			if c = ofLeaf(leaf, now); f.isFor(leaf, served) {
				f.compare(c, leaf, now)
			}
		}
		if i := slices.IndexFunc(all, func(other *v1.MailCertificate) bool { return proto.Equal(c, other) }); i >= 0 {
			groups[i] = append(groups[i], port)
		} else if c != nil {
			all, groups = append(all, c), append(groups, []uint32{port})
		}
	}
	for i, c := range all {
		c.Ports = groups[i]
	}
	return all
}

func ofLeaf(leaf *x509.Certificate, now time.Time) *v1.MailCertificate {
	return &v1.MailCertificate{
		Names:     slices.Sorted(slices.Values(slice.Map(leaf.DNSNames, strings.ToLower))),
		BeginTime: timestamppb.New(leaf.NotBefore), EndTime: timestamppb.New(leaf.NotAfter), Validity: validity(leaf, now),
	}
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

// unserved returns what a port would serve after a start, or nil if no file says that.
func (f *file) unserved(now time.Time) *v1.MailCertificate {
	if f == nil || f.Certificate+f.unknown == "" {
		return nil
	}
	c := &v1.MailCertificate{Unknown: f.unknown}
	if f.leaf != nil {
		c = ofLeaf(f.leaf, now)
	}
	if c.FromFile, c.File, c.FileError = true, f.Certificate, f.fault; f.fault != "" {
		c.Validity = v1.Validity_VALIDITY_UNUSABLE
	}
	return c
}

// isFor reports whether the file is the source of a served certificate. If the ports serve several,
// the names decide.
func (f *file) isFor(leaf *x509.Certificate, served map[uint32]handshake) bool {
	if f == nil || f.Certificate == "" {
		return false
	}
	for _, other := range served {
		if f.leaf != nil && !other.leaf.Equal(leaf) {
			return slices.ContainsFunc(leaf.DNSNames, func(name string) bool { return slices.Contains(f.leaf.DNSNames, name) })
		}
	}
	return true
}

// compare adds to the report on a served certificate what a reload would do.
func (f *file) compare(c *v1.MailCertificate, served *x509.Certificate, now time.Time) {
	c.File, c.FileError = f.Certificate, f.fault
	if f.leaf == nil || f.leaf.Equal(served) {
		return
	}
	if served.Subject.CommonName == selfMade {
		c.Validity = v1.Validity_VALIDITY_UNUSABLE
	}
	if is := validity(f.leaf, now); is.Refused() {
		c.FileError = cmp.Or(f.fault, "it is "+strings.ReplaceAll(enum.Word(is), "_", " "))
	}
	c.FileIsNewer = c.GetFileError() == "" && (!f.leaf.NotBefore.Before(served.NotBefore) || f.leaf.NotAfter.After(served.NotAfter) || c.GetValidity().Refused())
}

// Ports returns the ports with TLS, sorted.
func Ports(endpoints []*v1.Endpoint) []uint32 {
	secure := slice.Filter(endpoints, func(e *v1.Endpoint) bool { return e.GetTls() > v1.Tls_TLS_NONE })
	return slices.Compact(slices.Sorted(slices.Values(slice.Map(secure, (*v1.Endpoint).GetPort))))
}

// OfService returns the value of ServiceReport.certificate.
func OfService(claim *v1.ServiceClaim, all []*v1.MailCertificate) (worst v1.Validity) {
	for _, port := range Ports(claim.GetEndpoints()) {
		forServers := port == 25 || claim.GetName() == "smtp-inbound" && !service.Of("submission").HasPort(port)
		for _, c := range all {
			if !forServers && slices.Contains(c.GetPorts(), port) {
				worst = max(worst, c.GetValidity())
			}
		}
	}
	return worst
}
