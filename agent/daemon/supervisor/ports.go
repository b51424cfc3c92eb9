package supervisor

import (
	"fmt"
	"slices"
	"sync"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
	v1 "roster/proto/roster/v1"
)

// listening returns the sockets that listen on the ports of the named services, or of
// all services if services is nil.
func (d *Driver) listening(services []string) ([]sockets.Socket, error) {
	open, err := sockets.At(sockets.Listening, d.control.Spec.Endpoints(services))
	if err != nil {
		return nil, fmt.Errorf("look for listeners: %w", err)
	}
	return open, nil
}

// heldBy returns those of the sockets that an instance has open. If the
// instance's process is unknown, it returns all.
func heldBy(i Instance, open []sockets.Socket) []sockets.Socket {
	if i.PID == 0 {
		return open
	}
	family := sync.OnceValue(i.Family)
	return slices.DeleteFunc(slices.Clone(open), func(s sockets.Socket) bool {
		holds := func(id procfs.ID) bool { return sockets.Held(id.PID, []sockets.Socket{s}) }
		return (!i.Alive() || !holds(i.ID)) && !slices.ContainsFunc(family(), holds)
	})
}

// covers reports whether the sockets listen on all ports of the endpoints.
func covers(open []sockets.Socket, endpoints []*v1.Endpoint) bool {
	return !slices.ContainsFunc(endpoints, func(e *v1.Endpoint) bool {
		return len(sockets.Among(open, []*v1.Endpoint{e})) == 0
	})
}

// listensEverywhere reports whether an instance listens on all ports of its services.
func (d *Driver) listensEverywhere(i Instance) (bool, error) {
	open, err := d.listening(i.Services)
	return err == nil && covers(heldBy(i, open), d.control.Spec.Endpoints(i.Services)), err
}

// listensSomewhere reports whether an instance listens on any port of the
// daemon. It returns true if the daemon has no port.
func (d *Driver) listensSomewhere(i Instance) (bool, error) {
	open, err := d.listening(nil)
	return len(d.control.Spec.Endpoints(nil)) == 0 || len(heldBy(i, open)) > 0, err
}

// portsTaken returns an error if a process listens on a port of the services. If own is
// not nil, the processes of that instance are ignored.
func (d *Driver) portsTaken(services []string, own *Instance) error {
	open, err := d.listening(services)
	if err != nil {
		return err
	}
	if own != nil {
		held := heldBy(*own, open)
		open = slices.DeleteFunc(open, func(s sockets.Socket) bool { return slices.Contains(held, s) })
	}
	if len(open) > 0 {
		return fmt.Errorf("%s: %w; it is left alone. Stop it, or give the service another port", open[0].Address(), daemon.ErrPortTaken)
	}
	return nil
}
