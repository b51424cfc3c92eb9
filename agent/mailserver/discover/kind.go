package discover

import (
	"context"
	"fmt"
	"net/netip"

	v1 "roster/proto/roster/v1"
)

// Kind knows what is special about one mail server.
type Kind interface {
	// Runs reports whether a process with this executable and these arguments is the server.
	Runs(program string, argv []string) bool
	// Discover completes d, and says what its ports offer. It must not run a program that it found in the
	// process table, since any user can start a process with such a name.
	Discover(_ context.Context, _ Process, d *Daemon) (Offers, error)
}

// ByNetwork is a Kind that only asks ports. It needs no tool on the host, so it may run in a container.
type ByNetwork interface {
	// TryEndpoints corrects the endpoints of a daemon by what they answer.
	TryEndpoints(*Daemon)
}

// Contained is a Kind that needs more than `driver: external` in a container.
type Contained interface {
	// ContainerEntry returns an entry of `daemons` for the operator to complete, as YAML.
	ContainerEntry() string
}

// Instances is a Kind that often runs several times on a host.
type Instances interface {
	// Instance returns a name by which they are sorted. The first one gets a service that several have.
	Instance(Process) string
}

// Unreadable returns the error of Discover for settings that the daemon's tool refuses.
func Unreadable(err error) error {
	return fmt.Errorf("%w\n  fix: correct the daemon's config, or write the agent's config yourself", err)
}

// Offer is a service at a port.
type Offer struct {
	Service string
	TLS     v1.Tls
	Proxy   v1.ProxyProtocol
	Path    string
	// LeftOut says why a port that answers has no service.
	LeftOut string
}

// UsualSMTP has the SMTP ports whose number says what they are for.
var UsualSMTP = map[uint16]string{25: "smtp-inbound", 465: "submission", 587: "submission"}

// Offers returns the services at an address where a daemon listens.
type Offers func(netip.AddrPort) []Offer
