package sender

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"roster/internal/diagnosis"
	"roster/proto/readable"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Teller knows how a daemon sends. An unspecified address leaves the choice to
// the kernel. The result is nil if the daemon does not answer. An error beside a result says what
// the result may lack.
type Teller interface {
	Sender(context.Context) (*filev1.SenderConfig, error)
}

// settings is an answer of a daemon.
type settings struct {
	*filev1.SenderConfig
	Unknown string `json:"unknown"`
}

var (
	anyAddress = []string{"0.0.0.0", "::"}
	carrierNAT = netip.MustParsePrefix("100.64.0.0/10")
)

// ask returns the daemon's settings, or the last ones if it does not answer.
func (c Config) ask(ctx context.Context, last *settings) *settings {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	usual := &filev1.SenderConfig{Addresses: anyAddress}
	found, err := usual, error(nil)
	if c.Daemon != nil {
		found, err = c.Daemon.Sender(ctx)
	}
	if found == nil && last != nil {
		return last
	} else if found == nil { // the error's own text may differ each time
		found, err = usual, errors.New("the daemon has never told its settings, so the host's addresses are checked")
	}
	if err != nil {
		return &settings{found, err.Error()}
	}
	return &settings{SenderConfig: found}
}

// identity returns the addresses and names of a daemon.
func identity(given *filev1.SenderConfig, found *settings) *v1.Sender {
	s := &v1.Sender{
		Helo:      readable.Line(cmp.Or(given.GetHelo(), found.GetHelo()), mostName),
		RelayHost: readable.Line(cmp.Or(given.GetRelayHost(), found.GetRelayHost()), mostName),
	}
	if s.GetRelayHost() != "" {
		return s
	}
	all, why := slices.Clone(given.GetAddresses()), ""
	if len(all) == 0 {
		all, why = public(found.GetAddresses())
		why = cmp.Or(why, found.Unknown)
	}
	slices.Sort(all)
	if all = slices.Compact(all); len(all) > mostAddresses {
		why = fmt.Sprintf("only %d of its %d addresses are checked", mostAddresses, len(all))
	}
	if s.Addresses = first(mostAddresses, all); why != "" {
		noteUnknown(s, why, "set `sender.addresses` or `sender.relay_host` in the agent's config")
	} else if s.GetHelo() == "" {
		noteUnknown(s, "the HELO name is unknown", "set `sender.helo` in the agent's config")
	}
	return s
}

// noteUnknown records the first thing that is unknown about a sender.
func noteUnknown(s *v1.Sender, cause, fix string) {
	if s.GetUnknown() == "" {
		s.Unknown, s.UnknownDiagnosis = diagnosis.Text{Cause: cause, Fix: fix}.Stored()
	}
}

// public returns the addresses that receivers see, and why some are unknown.
func public(bound []string) (all []string, unknown string) {
	for _, text := range bound {
		ip, _ := netip.ParseAddr(text)
		if ip.IsUnspecified() {
			ip = routed(ip)
		}
		if ip.IsPrivate() || carrierNAT.Contains(ip) {
			unknown = cmp.Or(unknown, fmt.Sprintf("it sends from the private address %s, and receivers see another", ip))
		} else if ip.IsGlobalUnicast() {
			all = append(all, ip.String())
		}
	}
	if len(all) == 0 {
		unknown = cmp.Or(unknown, "it has no address with a route to the internet")
	}
	return all, unknown
}

// routed returns the source address of a family's default route, or the zero value. Connecting
// a UDP socket sends no packet.
func routed(family netip.Addr) netip.Addr {
	far := "203.0.113.1:25"
	if family.Is6() {
		far = "[2001:db8:ffff::1]:25"
	}
	conn, err := net.Dial("udp", far)
	if err != nil {
		return netip.Addr{}
	}
	defer func() { _ = conn.Close() }()
	local, _ := netip.ParseAddrPort(conn.LocalAddr().String())
	return local.Addr()
}
