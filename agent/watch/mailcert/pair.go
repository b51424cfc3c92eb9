package mailcert

import (
	"cmp"
	"crypto/x509"
	"slices"
	"time"

	v1 "roster/proto/roster/v1"
)

// handshake is what an endpoint has served. Its chain is empty if nothing was seen.
type handshake struct {
	chain chain
	// name is the name that was asked for. place is like that of a file.
	name, place string
	at          time.Time
}

// pair is one certificate of an endpoint: as it is served, and as it is on disk.
type pair struct {
	endpoint *v1.Endpoint
	// file is noFile if it is not known.
	file   *file
	served handshake
	// runs is true if the endpoint answers. isProbed is true if its probes see this certificate.
	runs, isProbed bool
	// isUsual is true if clients get it for the name that the probes ask for.
	isUsual bool
}

var noFile = &file{}

// facts are all that is known about the certificates of a daemon.
type facts struct {
	endpoints []*v1.Endpoint
	// name is `certificate_name`, or "".
	name string
	// files is nil before the first read.
	files []*file
	// probed has the last probe of each address. extra has the last extra handshake for the place of a file.
	probed map[string]handshake
	extra  map[string]extra
}

// pairs returns all certificates of all endpoints. Those that the probes see come first.
func (k facts) pairs() []pair {
	var probed, others []pair
	for _, e := range k.endpoints {
		h, runs := k.probed[address(e)]
		if !runs && k.portRuns(e.GetPort()) {
			continue
		}
		usual, source := chosen(k.files, address(e), cmp.Or(k.name, e.GetHost())), noFile
		if runs {
			source = withKeyOf(usual, h)
			p := pair{endpoint: e, file: noFile, served: h, runs: true, isProbed: true, isUsual: true}
			if k.isSource(source, h) {
				p.file = source
			}
			probed = append(probed, p)
		}
		for _, f := range k.files {
			if f == source || !f.isAt(address(e)) {
				continue
			}
			p := pair{endpoint: e, file: f, runs: runs, isUsual: slices.Contains(usual, f)}
			if runs {
				p.served = k.extra[f.place].handshake
			}
			others = append(others, p)
		}
	}
	return append(probed, others...)
}

func (k facts) portRuns(port uint32) bool {
	return slices.ContainsFunc(k.endpoints, func(e *v1.Endpoint) bool {
		_, runs := k.probed[address(e)]
		return runs && e.GetPort() == port
	})
}

// withKeyOf returns the file with the type of key that was served. If none has it, that file is damaged,
// or a renewal has changed its type.
func withKeyOf(all []*file, h handshake) *file {
	for _, wanted := range []x509.PublicKeyAlgorithm{h.chain.keyType(), x509.UnknownPublicKeyAlgorithm} {
		if i := slices.IndexFunc(all, func(f *file) bool { return f.chain.keyType() == wanted }); i >= 0 {
			return all[i]
		}
	}
	if len(all) == 0 {
		return noFile
	}
	return all[0]
}

// isSource reports whether a served certificate came from a file. If the daemon may have unknown files
// and seems to use them, the names decide.
func (k facts) isSource(f *file, h handshake) bool {
	if f.Certificate == "" {
		return false
	}
	if !f.Partial || f.chain.leaf() == nil {
		return true
	}
	if h.chain.hasName(h.name) && !f.chain.hasName(h.name) {
		return false // it was chosen by SNI
	}
	for _, other := range k.probed {
		if !other.chain.leaf().Equal(h.chain.leaf()) {
			return slices.ContainsFunc(h.chain.leaf().DNSNames, func(name string) bool { return slices.Contains(f.chain.leaf().DNSNames, name) })
		}
	}
	return true
}
