package session

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

func (c *conn) handshake() error {
	// crypto/tls verifies for one name only, so VerifyConnection does its work.
	config := &tls.Config{ServerName: c.client.ServerName, InsecureSkipVerify: true}
	if c.client.mustVerify() {
		config.VerifyConnection = c.client.verifyCertificate
	}
	_, err := c.Handshake(config)
	return err
}

func (c *Client) verifyCertificate(state tls.ConnectionState) error {
	leaf := state.PeerCertificates[0]
	options := x509.VerifyOptions{Roots: c.Trust.Roots, Intermediates: x509.NewCertPool()}
	for _, intermediate := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	if _, err := leaf.Verify(options); err != nil {
		answer := strings.TrimPrefix(err.Error(), "x509: ")
		if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
			answer += "; fix: let the server send its whole chain, or name the authority with --tls-ca"
		}
		return &Error{Obstacle: untrusted, Answer: answer}
	}
	if slices.ContainsFunc(c.Names, func(name string) bool { return leaf.VerifyHostname(name) == nil }) {
		return nil
	}
	if len(leaf.DNSNames) == 0 {
		return &Error{Obstacle: untrusted, Answer: "the certificate has no DNS name, and its CN does not count; fix: issue one with a subjectAltName"}
	}
	answer := fmt.Sprintf("the certificate is for %q, not for %s", leaf.DNSNames[:min(len(leaf.DNSNames), 3)], c.ServerName)
	if c.Node != "" {
		answer += "; fix: if that name is yours, give it as --tls-name"
	}
	return &Error{Obstacle: untrusted, Answer: answer}
}
