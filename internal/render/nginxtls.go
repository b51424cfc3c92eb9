package render

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"roster/internal/slice"
	"roster/proto/atomicfile"
)

// nginx has one name and one file of certificates for all servers of a backend. Nodes often have their own names,
// or sign their certificates themselves. The name is then a variable that follows the address of each attempt,
// and the file has the certificates of all nodes.

// These are variables of nginx.
const (
	nameOfRequest = "$host"
	nameOfNode    = "$node_name"
)

// verification is how nginx verifies the servers of a backend.
type verification struct {
	// CAFile is empty if the host's authorities are enough.
	CAFile, Name string
	// SendsName is true if the handshake names the server that it wants.
	SendsName bool
}

func verificationOf(b *Backend) verification {
	first := b.Servers[0]
	v := verification{CAFile: b.bundle.path, Name: first.expectedName()}
	if v.CAFile == "" && first.Pinned {
		v.CAFile = first.CAFile
	}
	if proofsDiffer(b) {
		v.Name = nameOfNode
	}
	v.SendsName = slices.ContainsFunc(b.Servers, func(s Server) bool { return !s.Pinned })
	return v
}

func (s Server) expectedName() string {
	if s.TLSName == "" {
		return nameOfRequest
	}
	return s.TLSName
}

// proofsDiffer reports whether the servers of a backend are verified in several ways.
func proofsDiffer(b *Backend) bool {
	differs := func(s Server) bool { return s.TLSName != b.Servers[0].TLSName || s.CAFile != b.Servers[0].CAFile }
	return slices.ContainsFunc(b.Servers, differs)
}

// nodeName is one value of nameOfNode. The next rendering reads Address and Pin.
type nodeName struct {
	// Pattern matches one address of the server, as nginx writes it.
	Pattern, Name, Address, Pin string
}

// nodeNamesOf returns the names of all servers that need their own.
func nodeNamesOf(c *Config) (all []nodeName) {
	seen := make(map[string]bool)
	for _, b := range slice.Filter(c.Backends, proofsDiffer) {
		for _, s := range b.Servers {
			if seen[s.Address] {
				continue
			}
			seen[s.Address] = true
			for _, address := range c.addressesOf(s) {
				all = append(all, nodeName{regexp.QuoteMeta(address), s.expectedName(), s.Address, s.proof.pin})
			}
		}
	}
	return all
}

// addressesOf returns the addresses of a server as nginx writes them, in a fixed order.
func (c *Config) addressesOf(s Server) []string {
	found := c.addresses[s.Host]
	if ip, err := netip.ParseAddr(s.Host); err == nil {
		found = []netip.Addr{ip}
	}
	if len(found) == 0 { // the file is for another host
		return []string{s.Address}
	}
	withPort := func(ip netip.Addr) string { return netip.AddrPortFrom(ip.Unmap(), s.Port).String() }
	return slices.Sorted(slices.Values(slice.Map(found, withPort)))
}

// bundle is a file with the certificates of some other files.
type bundle struct {
	path  string
	parts []string
}

var isBundle = regexp.MustCompile(`/nodes-[0-9a-f]{32}\.pem$`).MatchString

// bundleOf returns the bundle that verifies some servers, or zero if they all have the same file.
func bundleOf(servers []Server, folder string) bundle {
	// OpenSSL may find only the first certificate with a subject. So those of nodes with clients come first.
	var parts []string
	for _, s := range slices.Concat(slice.Filter(servers, func(s Server) bool { return s.GetsClients }), servers) {
		if !slices.Contains(parts, s.CAFile) {
			parts = append(parts, s.CAFile)
		}
	}
	if len(parts) < 2 {
		return bundle{}
	}
	name := fmt.Sprintf("nodes-%.16x.pem", sha256.Sum256(fmt.Append(nil, parts)))
	return bundle{filepath.Join(folder, name), parts}
}

func (c *Config) bundles() []bundle {
	all := slice.Map(c.Backends, func(b *Backend) bundle { return b.bundle })
	return slices.DeleteFunc(all, func(b bundle) bool { return b.path == "" })
}

// write saves the bundle, unless it is current. The host's authorities can change at any time.
func (b bundle) write() error {
	var text []byte
	for _, part := range b.parts {
		certificates, _ := os.ReadFile(part) // a lost file must cost only its own node
		text = append(append(text, certificates...), '\n')
	}
	if old, _ := os.ReadFile(b.path); bytes.Equal(old, text) { // there may be none yet
		return nil
	}
	return atomicfile.WritePublic(b.path, text)
}
