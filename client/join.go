package client

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client/identity"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// Joined is what a new party gets for its join token.
type Joined struct {
	*v1.JoinResponse
	// Key is the private key of the certificate, in PEM form. It has not left this host.
	Key []byte
}

// Join exchanges a join token for a certificate. The name is a node's id or a member's
// name. The hosts are in a member's certificate, for other programs. config needs no TLS.
// If it names no members, the token's are used.
func Join(ctx context.Context, config Config, token identity.Token, name string, hosts ...string) (*Joined, error) {
	return join(ctx, config, token, &v1.JoinRequest{Name: name, Hosts: hosts})
}

// JoinAsMember is like Join for a member. If the cluster would not add this member, it
// refuses the request and does not use the token.
func JoinAsMember(ctx context.Context, config Config, token identity.Token, member *v1.JoiningMember, hosts ...string) (*Joined, error) {
	return join(ctx, config, token, &v1.JoinRequest{Name: member.GetRecord().GetName(), Hosts: hosts, Member: member})
}

func join(ctx context.Context, config Config, token identity.Token, request *v1.JoinRequest) (*Joined, error) {
	key, public, err := identity.NewKey()
	if err != nil {
		return nil, err
	}
	if len(config.Members) == 0 {
		config.Members = token.Members
	}
	config.TLS = identity.JoinTLS(token.Cluster, token.Fingerprints)
	c, err := New(config)
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }() // the answer is there already
	request.RequestId, request.Secret, request.Kind, request.PublicKey = c.RequestID(), token.Secret, token.Role.TokenKind(), public
	for {
		response, err := v1.NewCertificateServiceClient(c).Join(ctx, request)
		if err == nil {
			return &Joined{JoinResponse: response, Key: key}, check(response)
		}
		// Another party behind the same address may have tried a wrong token a moment ago.
		if status.Code(err) != codes.ResourceExhausted || !pause.For(ctx, lastPause) {
			return nil, err
		}
	}
}

func check(r *v1.JoinResponse) error {
	if len(r.GetCertificate().GetCertificate()) == 0 || len(r.GetCertificate().GetAuthorities()) == 0 {
		return errors.New("the member accepted the token and sent no certificate")
	}
	return nil
}

// Store writes the certificate and its key to the files of a data folder.
func (j *Joined) Store(dir string) error {
	if err := identity.In(dir).Replace(j.GetCertificate().GetAuthorities(), j.GetCertificate().GetCertificate(), j.Key); err != nil {
		return fmt.Errorf("store the certificate: %w", err)
	}
	return nil
}
