package dev

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"

	"roster/internal/thishost"
)

// These ports are below the range that the kernel uses for outgoing
// connections, so that no such connection can take one of them.
const (
	portLow  = 20000
	portHigh = 32000
	apiPort  = 7401
	lockPort = 7400 // members use it by default, but `roster dev` does not
)

// ports finds free loopback ports.
type ports struct {
	next int
	// lock listens on lockPort while this cluster may use the default ports. It is nil in
	// all other clusters of this machine, which may start at the same time.
	lock net.Listener
	// claims has a UDP socket on the number of each taken port. Most ports have no listener
	// until their service starts, so another cluster would find them free.
	claims []net.PacketConn
}

func newPorts() *ports {
	p := &ports{next: portLow + rand.IntN(portHigh-portLow)}
	if lock, err := net.Listen("tcp", loopback(lockPort)); err == nil {
		p.lock = lock
	}
	return p
}

func (p *ports) close() {
	if p.lock != nil {
		_ = p.lock.Close() // it was only a lock
	}
	for _, claim := range p.claims {
		_ = claim.Close() // it carried no data
	}
}

// take returns a free port, which no other cluster gets until close.
func (p *ports) take() (int, error) {
	for range portHigh - portLow {
		port := p.next
		if p.next++; p.next >= portHigh {
			p.next = portLow
		}
		if free(port) && p.claim(port) {
			return port, nil
		}
	}
	return 0, fmt.Errorf("no free port on loopback from %d to %d: is something holding them?", portLow, portHigh-1)
}

func (p *ports) claim(port int) bool {
	claim, err := net.ListenPacket("udp", loopback(port))
	if err == nil {
		p.claims = append(p.claims, claim)
	}
	return err == nil
}

func free(port int) bool {
	_, err := thishost.FreePort(loopback(port))
	return err == nil
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// member returns the addresses of member i for gRPC and HTTP. The first member gets the ports of the
// manual if they are free, so that commands in a second shell need no flags.
func (p *ports) member(i int) (api, web string, err error) {
	if api, err = p.prefer(apiPort + 2*i); err != nil {
		return "", "", err
	}
	web, err = p.prefer(apiPort + 2*i + 1)
	return api, web, err
}

// prefer returns an address with this port, or else with any free one.
func (p *ports) prefer(port int) (string, error) {
	if p.lock != nil && free(port) {
		return loopback(port), nil
	}
	other, err := p.take()
	return loopback(other), err
}
