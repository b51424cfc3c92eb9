package mailcert

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/slice"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// Files names a certificate and its key. Both are empty if the daemon keeps them in another place.
type Files struct {
	Certificate, Key string
	// Elsewhere is true if the paths may be those of a container.
	Elsewhere bool
	// Bundle lists files that are read as one text. Each key in it is followed by its chain. Part says
	// which of these keys is meant.
	Bundle []string `json:",omitempty"`
	Part   int      `json:",omitempty"`
	// Names are those for which clients get it by SNI. They may begin with "*.". A default has none.
	Names []string `json:",omitempty"`
	// At has the addresses of its endpoints. Empty means all. A Source does not set it.
	At []string `json:",omitempty"`
	// Partial means that its endpoints may also serve certificates whose files are not known.
	Partial bool `json:",omitempty"`
	// LoadedBy is the operator's command that loads the files, if a reload does not read them.
	LoadedBy string `json:",omitempty"`
}

// Pair returns zero unless two settings name files. key may be empty.
func Pair(certificate, key string) Files {
	if filepath.IsAbs(certificate) && filepath.IsAbs(cmp.Or(key, certificate)) {
		return Files{Certificate: certificate, Key: key}
	}
	return Files{}
}

// InBundle returns the certificates in a list of files; see Files.Bundle.
func InBundle(paths []string) (all []Files) {
	for i, part := range readBundle(paths) {
		all = append(all, Files{Certificate: part.Certificate, Key: part.Key, Bundle: paths, Part: i})
	}
	return all
}

func (f Files) isAt(address string) bool { return len(f.At) == 0 || slices.Contains(f.At, address) }

func (f Files) isDefault() bool { return len(f.Names) == 0 }

// sampleName returns a name for which a client gets the certificate.
func (f Files) sampleName() string {
	if f.isDefault() {
		return ""
	}
	return strings.Replace(f.Names[0], "*", "roster", 1)
}

// chosen returns the certificates among which a daemon chooses by the type of key, for a client that
// asks for a name.
func chosen(all []*file, address, name string) []*file {
	name = strings.ToLower(name)
	_, parent, _ := strings.Cut(name, ".")
	for _, pattern := range []string{name, "*." + parent} {
		found := slice.Filter(all, func(f *file) bool { return f.isAt(address) && slices.Contains(f.Names, pattern) })
		if len(found) > 0 {
			return found
		}
	}
	return slice.Filter(all, func(f *file) bool { return f.isAt(address) && f.isDefault() })
}

func address(e *v1.Endpoint) string { return hostport.Join(e.GetHost(), e.GetPort()) }

// Secure returns the endpoints with TLS, sorted by port.
func Secure(endpoints []*v1.Endpoint) []*v1.Endpoint {
	all := slice.Filter(endpoints, func(e *v1.Endpoint) bool { return e.GetTls() > v1.Tls_TLS_NONE })
	slices.SortStableFunc(all, func(a, b *v1.Endpoint) int {
		return cmp.Or(cmp.Compare(a.GetPort(), b.GetPort()), cmp.Compare(a.GetHost(), b.GetHost()))
	})
	return slices.CompactFunc(all, func(a, b *v1.Endpoint) bool { return address(a) == address(b) })
}

// Ports returns the ports with TLS, sorted.
func Ports(endpoints []*v1.Endpoint) []uint32 {
	return slices.Compact(slice.Map(Secure(endpoints), (*v1.Endpoint).GetPort))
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
