package sockets

import (
	"maps"
	"net/netip"
	"slices"

	"roster/agent/host/procfs"
	"roster/internal/mail/service"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Ports returns the ports at which a daemon may serve s, which is one of its services: those of
// its endpoints, and its usual ports unless another service has them.
func Ports(s *v1.ServiceClaim, services []*v1.ServiceClaim) []uint32 {
	ports := slice.Map(s.GetEndpoints(), (*v1.Endpoint).GetPort)
	for _, port := range service.Of(s.GetName()).OwnPorts() {
		if len(ports) > 0 && !slices.ContainsFunc(endpointsOf(services), func(e *v1.Endpoint) bool { return e.GetPort() == port }) {
			ports = append(ports, port)
		}
	}
	return ports
}

// Complete returns the services of a daemon with an endpoint for each further address at
// which the daemon listens for them. Loopback addresses are left out. pid is the daemon's
// process, or 0 if that is unknown. Addresses that the services of other daemons name are left
// out too. ok is false if the daemon listens at no endpoint.
func Complete(services []*v1.ServiceClaim, pid int, others ...*v1.ServiceClaim) (all []*v1.ServiceClaim, ok bool) {
	listening, _ := All(Listening) // without the list, the config is all that is known
	listed := Among(listening, endpointsOf(services))
	if len(listed) == 0 {
		return services, false
	}
	var held map[string]bool
	for _, s := range services {
		whole := &v1.ServiceClaim{Name: s.GetName(), Endpoints: slices.Clone(s.GetEndpoints())}
		for _, port := range slices.Compact(slices.Sorted(slices.Values(Ports(s, services)))) {
			here := slices.DeleteFunc(slices.Clone(listening), func(l Socket) bool { return l.Port != port || l.IP.IsLoopback() })
			own := here
			// Reading the open files of a process is slow, and most hosts do not need it.
			if slices.ContainsFunc(here, func(l Socket) bool {
				return !slices.Contains(listed, l) || l.IP.IsUnspecified() != here[0].IP.IsUnspecified()
			}) {
				if held == nil {
					held = heldWith(listed, pid)
				}
				own = slices.DeleteFunc(slices.Clone(here), func(l Socket) bool { return !held[l.Inode] })
			}
			for _, ip := range further(s, slices.Concat(services, others), port, here, own) {
				whole.Endpoints = append(whole.Endpoints, &v1.Endpoint{Host: ip.String(), Port: port})
			}
		}
		all = append(all, whole)
	}
	return all, true
}

// further returns the addresses at which a daemon listens for s at a port, and that no endpoint
// names. here are all listeners at that port, and own are those of the daemon.
func further(s *v1.ServiceClaim, services []*v1.ServiceClaim, port uint32, here, own []Socket) []netip.Addr {
	named := func(in ...*v1.ServiceClaim) (ips []netip.Addr) {
		for _, e := range endpointsOf(in) {
			if e.GetPort() == port {
				ips = append(ips, Addresses(e.GetHost())...)
			}
		}
		return ips
	}
	if len(own) == 0 {
		return nil
	}
	mine, taken := named(s), named(services...)
	shared := len(own) < len(here) || slices.ContainsFunc(taken, func(ip netip.Addr) bool { return !slices.Contains(mine, ip) })
	var ips []netip.Addr
	for _, l := range own {
		switch {
		case !l.IP.IsUnspecified():
			ips = append(ips, l.IP)
		case !shared:
			return []netip.Addr{netip.IPv6Unspecified()} // also addresses that the host gets later
		default:
			ips = append(ips, slices.DeleteFunc(localAddresses(), func(ip netip.Addr) bool {
				return ip.Is6() && l.IP.Is4() || slices.ContainsFunc(here, func(other Socket) bool {
					return !slices.Contains(own, other) && (other.IP == ip || other.IP.IsUnspecified() && other.IP.Is4() == ip.Is4())
				})
			})...)
		}
	}
	return slices.DeleteFunc(ips, func(ip netip.Addr) bool { return slices.Contains(taken, ip) })
}

// Unlisted returns the addresses at which a daemon listens, apart from loopback addresses and
// the ports of its services. pid is as for Complete.
func Unlisted(services []*v1.ServiceClaim, pid int) (addresses []string) {
	listening, _ := All(Listening) // without the list, nothing is known
	held := heldWith(Among(listening, endpointsOf(services)), pid)
	for _, l := range listening {
		if held[l.Inode] && !l.IP.IsLoopback() && !slices.ContainsFunc(services, func(s *v1.ServiceClaim) bool { return slices.Contains(Ports(s, services), l.Port) }) {
			addresses = append(addresses, l.Address())
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// heldWith returns the inodes of all sockets of the processes that hold one of the listeners.
// If the process pid holds one, it looks at no other process.
func heldWith(listeners []Socket, pid int) map[string]bool {
	all := make(map[string]bool)
	add := func(pid int) bool {
		held := HeldBy(pid)
		holds := slices.ContainsFunc(listeners, func(l Socket) bool { return held[l.Inode] })
		if holds {
			maps.Copy(all, held)
		}
		return holds
	}
	if len(listeners) == 0 || add(pid) {
		return all
	}
	for _, other := range procfs.PIDs() {
		if other != 1 { // systemd holds the listeners of many daemons
			add(other)
		}
	}
	return all
}

func endpointsOf(services []*v1.ServiceClaim) (all []*v1.Endpoint) {
	for _, s := range services {
		all = append(all, s.GetEndpoints()...)
	}
	return all
}
