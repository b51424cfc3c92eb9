package agent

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
func (a *Agent) newCredentials() (credentials.TransportCredentials, error) {
	if a.cfg.TLS.IsZero() {
		return insecure.NewCredentials(), nil
	}
	who, err := a.cfg.TLS.Identity()
	if err != nil {
		return nil, err
	}
	if who.Role != identity.Agent || who.Name != a.cfg.Node {
		return nil, fmt.Errorf("certificate %s is for %s, this is the agent of node %s: issue one with role agent and that name", a.cfg.TLS.Cert, who.URI(), a.cfg.Node)
	}
	for _, path := range identity.Exposed(a.cfg.TLS.Key) {
		a.log.Warn("everybody on this host can read or change a secret key; fix: chmod 600 "+path, "file", path)
	}
	config, err := a.clientTLS()
	if err != nil {
		return nil, err
	}
	return credentials.NewTLS(config), nil
}

// newRenewal returns the renewal of the agent's certificate. It returns nil if the
// certificate comes from an external authority.
func (a *Agent) newRenewal() *client.Renewal {
	if a.cfg.TLS != identity.In(a.cfg.Dir) {
		return nil
	}
	r := client.NewRenewal(a.cfg.TLS)
	r.Ask, r.Logger = a.askForCertificate, a.log
	// The session compares this counter at its next acknowledgement, and reconnects.
	r.Renewed = func() { a.renewals.Add(1) }
	return r
}

func (a *Agent) askForCertificate(ctx context.Context, publicKey []byte) (*v1.Certificate, error) {
	tlsConfig, err := a.clientTLS()
	if err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{Members: a.membership.candidates(), TLS: tlsConfig, ClusterID: a.membership.clusterID(), Dial: a.cfg.Dial})
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }() // an error here does not affect the result
	return c.RenewCertificate(ctx, publicKey)
}

// trust returns the trust hash of the certificate files, which the agent sends in its
// Hello. It returns 0 if the agent does not renew its certificate.
func (a *Agent) trust() uint32 {
	if a.renewal == nil {
		return 0
	}
	return a.cfg.TLS.TrustHash()
}

// clientTLS returns the configuration of all connections to members.
func (a *Agent) clientTLS() (*tls.Config, error) {
	config, err := identity.ClientTLS(a.cfg.TLS, "")
	if err != nil {
		return nil, err
	}
	return identity.RefuseRevoked(config, a.membership.revokedAt), nil
}
