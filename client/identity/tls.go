package identity

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"
)

// ServerTLS returns the configuration of a listener of the given cluster. The listener
// shows the certificate in the files, which must belong to a member. It accepts only
// clients with a certificate of the cluster. If there are roles, it accepts only those.
// The Raft port passes Member, so that no agent can speak Raft.
//
// If cluster is empty, the cluster in the certificate is used. FromTLS returns the
// identity of the client.
func ServerTLS(files Files, cluster string, roles ...Role) (*tls.Config, error) {
	return serverTLS(files, cluster, tls.RequireAndVerifyClientCert, nil, roles)
}

// JoinableTLS does the same as ServerTLS for the API port. A client that connects with
// JoinServerName needs no certificate, and then has no identity. The API port lets such
// a client do nothing but join.
func JoinableTLS(files Files, cluster string) (*tls.Config, error) {
	config, err := ServerTLS(files, cluster)
	if err != nil {
		return nil, err
	}
	s, err := newStore(files)
	if err != nil {
		return nil, err
	}
	usual := config.GetConfigForClient
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if hello.ServerName != JoinServerName {
			return usual(hello)
		}
		return &tls.Config{
			MinVersion:             tls.VersionTLS13,
			Certificates:           []tls.Certificate{s.now().forJoining()},
			SessionTicketsDisabled: true,
		}, nil
	}
	return config, nil
}

// WebTLS does the same as ServerTLS for an HTTP port. A client may also connect without
// a certificate, and then has no identity. The HTTP port decides what such a client may
// see.
func WebTLS(files Files, cluster string) (*tls.Config, error) {
	return serverTLS(files, cluster, tls.VerifyClientCertIfGiven, []string{"h2", "http/1.1"}, nil)
}

func serverTLS(files Files, cluster string, clients tls.ClientAuthType, protocols []string, roles []Role) (*tls.Config, error) {
	s, cluster, err := open(files, cluster)
	if err != nil {
		return nil, fmt.Errorf("server's certificate: %w", err)
	}
	if s.good.identity.Role != Member {
		return nil, fmt.Errorf("server's certificate %s: %w: it says %s, a server shows a member's",
			files.Cert, ErrWrongRole, s.good.identity)
	}
	want := trust{cluster: cluster, roles: roles, usage: x509.ExtKeyUsageClientAuth}
	base := &tls.Config{MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true}
	base.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		now := s.now()
		return &tls.Config{
			MinVersion:   tls.VersionTLS13,
			Certificates: []tls.Certificate{*now.cert},
			ClientAuth:   clients,
			NextProtos:   protocols,
			ClientCAs:    now.roots,
			// A resumed session would keep trust that a rotation has removed.
			SessionTicketsDisabled: true,
			VerifyConnection: func(cs tls.ConnectionState) error {
				if clients == tls.VerifyClientCertIfGiven && len(cs.PeerCertificates) == 0 {
					return nil
				}
				_, err := want.check(cs.PeerCertificates, now.roots)
				return err
			},
		}, nil
	}
	return base, nil
}

// AgentServerName is the TLS server name with which agents connect. Members use it before
// an agent has proven its identity: other callers do not wait for the handshakes of agents.
const AgentServerName = "agent.roster"

// ClientTLS returns the configuration of a client of the given cluster. The client
// shows the certificate in the files, which may have any role. It accepts only members
// of the cluster. It ignores host names, and checks the identity instead.
//
// If cluster is empty, the cluster in the certificate is used.
func ClientTLS(files Files, cluster string) (*tls.Config, error) {
	s, cluster, err := open(files, cluster)
	if err != nil {
		return nil, fmt.Errorf("own certificate: %w", err)
	}
	want := trust{cluster: cluster, roles: []Role{Member}, usage: x509.ExtKeyUsageServerAuth}
	name := ""
	if s.good.identity.Role == Agent {
		name = AgentServerName
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		ServerName: name,
		// crypto/tls would compare host names. VerifyConnection checks the chain
		// against the authority and the identity instead; it runs on every
		// handshake and cannot be skipped.
		InsecureSkipVerify: true, // replaced by VerifyConnection
		VerifyConnection: func(cs tls.ConnectionState) error {
			if _, err := want.check(cs.PeerCertificates, s.now().roots); err != nil {
				return fmt.Errorf("server is not trusted: %w", err)
			}
			return nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			cert := s.now().cert
			if err := checkValidity(cert.Leaf, time.Now()); err != nil {
				// Report the fault here. The server's alert would not name this certificate.
				return nil, fmt.Errorf("own certificate %s: %w", files.Cert, err)
			}
			return cert, nil
		},
	}, nil
}

// open reads the files, and returns the name of the cluster that they are used for.
func open(files Files, cluster string) (*store, string, error) {
	s, err := newStore(files)
	if err != nil {
		return nil, "", err
	}
	id := s.good.identity
	cluster = cmp.Or(cluster, id.Cluster)
	if err := ValidateCluster(cluster); err != nil {
		return nil, "", err
	}
	if id.Cluster != cluster {
		return nil, "", fmt.Errorf("%s: %w: it says %s, this is cluster %q", files.Cert, ErrWrongCluster, id, cluster)
	}
	return s, cluster, nil
}

// checkValidity returns an error unless a certificate is valid at a time.
func checkValidity(leaf *x509.Certificate, now time.Time) error {
	if leaf == nil {
		return errors.New("certificate was not parsed")
	}
	if now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return expiredError(leaf)
	}
	return nil
}
