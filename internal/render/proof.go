package render

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"roster/proto/atomicfile"
	v1 "roster/proto/roster/v1"
)

// proof is how a balancer verifies a node before it sends the requests that it has decrypted. With the zero
// value, the node needs a certificate for the name in each request.
type proof struct {
	// name must be in the node's certificate.
	name string
	// pin is the path of the only certificate that the node may have. Without it, the host's authorities count.
	pin string
	// selfSigned is the content of pin, in DER. It is empty if the last file has named that path.
	selfSigned string
	// subject and keyID are those by which OpenSSL finds that certificate in a file. keyID may be empty.
	subject, keyID string
}

// isPin matches the path of a pinned certificate.
var isPin = regexp.MustCompile(`/node-[0-9a-f]{32}\.pem$`).MatchString

// pinOf returns the proof for a certificate that signs itself, or zero if the balancer cannot have it.
func pinOf(der []byte, folder string) proof {
	certificate, err := x509.ParseCertificate(der)
	if err != nil || folder == "" {
		return proof{}
	}
	p := proof{pin: filepath.Join(folder, fmt.Sprintf("node-%.16x.pem", sha256.Sum256(der))), selfSigned: string(der)}
	if p.subject = string(certificate.RawSubject); bytes.Equal(certificate.SubjectKeyId, certificate.AuthorityKeyId) {
		p.keyID = string(certificate.SubjectKeyId)
	}
	if names := dialledNames(append(certificate.DNSNames, certificate.Subject.CommonName)); len(names) > 0 {
		p.name = names[0] // nginx compares a name even then
	}
	return p
}

// dialledNames returns a name that a client could dial for each name of a certificate.
func dialledNames(all []string) (names []string) {
	for _, name := range all {
		if name = strings.Replace(name, "*", "mail", 1); isName(name) {
			names = append(names, name)
		}
	}
	return names
}

// reportedAt returns what an agent says about the certificate of an endpoint.
func reportedAt(s *v1.BackendServer, e *v1.Endpoint) (names []string, selfSigned []byte) {
	for _, c := range s.GetCertificates() {
		if !slices.Contains(c.GetPorts(), e.GetPort()) {
			continue
		}
		names = append(names, dialledNames(c.GetNames())...)
		if selfSigned == nil {
			selfSigned = c.GetSelfSigned()
		}
	}
	return names, selfSigned
}

// proofOf returns the proof that has worked last at an endpoint. For an untried one, it follows the agent.
func (j judge) proofOf(s *v1.BackendServer, e *v1.Endpoint, was lastServer) proof {
	if tried := j.o.outcomes[addressOf(e)].proof; tried != (proof{}) {
		return tried
	}
	_, selfSigned := reportedAt(s, e)
	reported := pinOf(selfSigned, j.o.PinFolder)
	if was.proof == (proof{}) || was.proof.pin != "" && was.proof.pin == reported.pin {
		return reported
	}
	return was.proof
}

func (s *Server) setProof(p proof, o Options) {
	s.proof, s.TLSName, s.Pinned, s.CAFile = p, p.name, p.pin != "", p.pin
	if !s.Pinned {
		s.CAFile = o.Host.caFile()
	}
}

// shareName gives the nodes that could not be tried the name that was verified on another one.
func shareName(j judge, all []choice) {
	i := slices.IndexFunc(all, func(node choice) bool { return node.chosen.TLSName != "" && !node.chosen.Pinned })
	if i < 0 {
		return
	}
	usual := all[i].chosen.proof
	for k, node := range all {
		if node.chosen.TLS && node.chosen.proof == (proof{}) {
			all[k].chosen.setProof(usual, j.o)
		}
	}
}

// pins returns the certificates that a config names, in PEM and by their path. The content is empty if the
// last file had it already.
func (c *Config) pins() map[string][]byte {
	all := make(map[string][]byte)
	for _, b := range c.Backends {
		for _, s := range b.Servers {
			if der := s.proof.selfSigned; der != "" {
				all[s.CAFile] = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte(der)})
			} else if _, has := all[s.CAFile]; s.Pinned && !has {
				all[s.CAFile] = nil
			}
		}
	}
	return all
}

// writePins writes the certificates that a file names. A path follows from its content.
func (f File) writePins() error {
	for path, text := range f.pins {
		if _, err := os.Stat(path); err == nil || text == nil {
			continue
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), atomicfile.WritePublic(path, text)); err != nil {
			return fmt.Errorf("save the certificate of a node: %w", err)
		}
	}
	for _, b := range f.bundles {
		if err := b.write(); err != nil {
			return fmt.Errorf("save the certificates of a backend: %w", err)
		}
	}
	return nil
}

// removeOldPins deletes the certificates that an installed file no longer names.
func (f File) removeOldPins() {
	entries, _ := os.ReadDir(f.pinFolder) // most balancers have none
	for _, entry := range entries {
		path := filepath.Join(f.pinFolder, entry.Name())
		_, isUsed := f.pins[path]
		isUsed = isUsed || slices.ContainsFunc(f.bundles, func(b bundle) bool { return b.path == path })
		if (isPin(path) || isBundle(path)) && !isUsed {
			_ = os.Remove(path) // it does no harm if it stays
		}
	}
}
