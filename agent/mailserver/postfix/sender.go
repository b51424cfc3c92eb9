package postfix

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"strings"

	"roster/agent/mailserver/postfix/postconf"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
)

// Sender implements sender.Teller. It reads the settings of the default transport.
func (s *Server) Sender(ctx context.Context) (*filev1.SenderConfig, error) {
	main, err := s.conf().Main(ctx)
	if err != nil {
		return nil, err
	}
	master, err := s.conf().Services(ctx)
	if err != nil {
		return nil, err
	}
	name, next, _ := strings.Cut(main["default_transport"], ":")
	transport := master.Find(name, "unix")
	client, err := s.conf().Of(ctx, transport)
	if err != nil {
		return nil, err
	}
	found := &filev1.SenderConfig{Helo: client["smtp_helo_name"]}
	if found.Addresses, err = boundAddresses(client); transport.Program != "smtp" {
		return found, errors.New("the default_transport of Postfix is not SMTP")
	}
	if found.RelayHost = cmp.Or(next, main["relayhost"]); main["sender_dependent_default_transport_maps"] != "" {
		err = errors.New("the transport of Postfix depends on the sender, and only the default one is checked")
	}
	return found, err
}

// boundAddresses returns the address to which Postfix binds in each family. Without
// smtp_bind_address, it is that of inet_interfaces, if there is only one and it is not loopback.
func boundAddresses(client postconf.Values) (all []string, err error) {
	const loopback = "127.0.0.1 ::1"
	var interfaces []netip.Addr
	for word := range strings.FieldsSeq(strings.NewReplacer(",", " ", "localhost", loopback, "loopback-only", loopback).Replace(client["inet_interfaces"])) {
		if ip, bad := netip.ParseAddr(strings.Trim(word, "[]")); bad == nil {
			interfaces = append(interfaces, ip)
		} else if word != "all" {
			err = errors.New("inet_interfaces of Postfix has a name, so it may send from another address")
		}
	}
	for _, family := range []struct{ name, key, address string }{{"ipv4", "smtp_bind_address", "0.0.0.0"}, {"ipv6", "smtp_bind_address6", "::"}} {
		own := slice.Filter(interfaces, func(ip netip.Addr) bool { return ip.Is4() == (family.name == "ipv4") })
		if len(own) == 1 && !own[0].IsLoopback() {
			family.address = own[0].String()
		}
		if protocols := strings.ToLower(client["inet_protocols"]); protocols == "all" || strings.Contains(protocols, family.name) {
			all = append(all, cmp.Or(strings.Trim(client[family.key], "[]"), family.address))
		}
	}
	return all, err
}
