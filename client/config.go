package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"roster/proto/hostport"
	"time"
)

// Config says how to reach a cluster.
type Config struct {
	// Members are API addresses, host:port, at least one. One member that can be reached
	// is enough. More addresses help when members fail.
	Members []string
	// Learned are the members that an earlier client has learned, see Client.FollowMembers.
	// They are tried too. Addresses that the client must not use are ignored.
	Learned []string
	// TLS has the client's certificate and checks the members' certificates, see
	// identity.ClientTLS. If it is nil, the client uses no TLS, and may call only
	// loopback addresses.
	TLS *tls.Config
	// ClusterID, if not empty, is sent with every call. Members of another cluster refuse
	// the call.
	ClusterID string
	// GiveUp ends a unary call that has reached no member for that long. It also ends a
	// read if no reached member knows a leader. It is for people, who want a quick
	// answer. If it is 0, a call continues until its context ends, which suits agents and
	// members.
	GiveUp time.Duration
	// Dial opens a connection. If it is nil, the client uses TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Logger gets a debug message for each member that could not be reached. If it is
	// nil, nothing is logged.
	Logger *slog.Logger
}

// ErrPlainNotLoopback means that a connection without TLS would leave the machine.
var ErrPlainNotLoopback = errors.New("without certificates only loopback addresses are allowed")

// Validate reports everything that is wrong with the configuration.
func (c Config) Validate() error {
	var errs []error
	if len(c.Members) == 0 {
		errs = append(errs, errors.New("no member is named: give the API address of at least one"))
	}
	for _, m := range c.Members {
		errs = append(errs, c.checkMember(m))
	}
	return errors.Join(errs...)
}

// checkMember returns an error if the client must not connect to an address.
func (c Config) checkMember(address string) error {
	if err := hostport.Check(address); err != nil {
		return fmt.Errorf("member %w", err)
	}
	if c.TLS == nil && !hostport.IsLoopback(address) {
		return fmt.Errorf("member %q: %w: give a certificate, its key and the authority's", address, ErrPlainNotLoopback)
	}
	return nil
}
