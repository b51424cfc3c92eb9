package link

import (
	"context"
	"crypto/tls"
	"fmt"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"roster/client"
	"roster/client/identity"
	v1 "roster/proto/roster/v1"
)

// newCredentials returns the credentials for sessions. It refuses a certificate that
// belongs to another node or role.
func (l *Link) newCredentials() (credentials.TransportCredentials, error) {
	if l.cfg.TLS.IsZero() {
		return insecure.NewCredentials(), nil
	}
	who, err := l.cfg.TLS.Identity()
	if err != nil {
		return nil, err
	}
	if who.Role != identity.Agent || who.Name != l.cfg.Node {
		return nil, fmt.Errorf("certificate %s is for %s, this is the agent of node %s: issue one with role agent and that name", l.cfg.TLS.Cert, who.URI(), l.cfg.Node)
	}
	config, err := l.clientTLS()
	if err != nil {
		return nil, err
	}
	return credentials.NewTLS(config), nil
}

// newRenewal returns the renewal of the agent's certificate. It returns nil if the
// certificate comes from an external authority.
func (l *Link) newRenewal() *client.Renewal {
	if l.cfg.TLS != identity.In(l.cfg.Dir) {
		return nil
	}
	r := client.NewRenewal(l.cfg.TLS)
	r.Ask, r.Logger = l.askForCertificate, l.log
	// The session compares this counter at its next acknowledgement, and reconnects.
	r.Renewed = func() { l.renewals.Add(1) }
	return r
}

func (l *Link) askForCertificate(ctx context.Context, publicKey []byte) (*v1.Certificate, error) {
	tlsConfig, err := l.clientTLS()
	if err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{Members: l.membership.candidates(), TLS: tlsConfig, ClusterID: l.membership.clusterID(), Dial: l.cfg.Dial})
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }() // an error here does not affect the result
	return c.RenewCertificate(ctx, publicKey)
}

// trust returns the trust hash of the certificate files, which the agent sends in its
// Hello. It returns 0 if the agent does not renew its certificate.
func (l *Link) trust() uint32 {
	if l.renewal == nil {
		return 0
	}
	return l.cfg.TLS.TrustHash()
}

// clientTLS returns the configuration of all connections to members.
func (l *Link) clientTLS() (*tls.Config, error) {
	config, err := identity.ClientTLS(l.cfg.TLS, "")
	if err != nil {
		return nil, err
	}
	return identity.RefuseRevoked(config, l.membership.revokedAt), nil
}
