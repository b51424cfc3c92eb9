package fakestalwart

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"time"
)

// deleteExpiredCertificates deletes each certificate whose file has expired on this host, as each start of
// 0.16 does, also in recovery mode. The default certificate stays, because the system settings refer to it.
func (p *Process) deleteExpiredCertificates() error {
	if !p.is016 {
		return nil
	}
	return edit(p.Store, "objects", func(o *objects) {
		usual := (*o)["x:SystemSettings"]["singleton"].text("defaultCertificateId")
		for id, certificate := range (*o)["x:Certificate"] {
			if id != usual && hasExpired(certificate.inner("certificate").text("filePath")) {
				delete((*o)["x:Certificate"], id)
			}
		}
	})
}

// hasExpired reports whether a file begins with an expired certificate.
func hasExpired(file string) bool {
	text, _ := os.ReadFile(file) // Stalwart keeps a certificate that it cannot read
	block, _ := pem.Decode(text)
	if block == nil {
		return false
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	return err == nil && time.Now().After(certificate.NotAfter)
}
