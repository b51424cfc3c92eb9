package sender

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"strings"

	"roster/agent/internal/handover"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
)

// askPostfix is like teller.Sender. It reads the settings of the default transport.
func (c Config) askPostfix(ctx context.Context) (_ *filev1.SenderConfig, err error) {
	c.Runner.Spec.Dir = "/" // the daemon's folder may not exist yet
	postconf := func(args ...string) map[string]string {
		text, failed := handover.Postfix{Runner: c.Runner, Folder: c.Postfix}.Tool(ctx, "postconf", args...)
		err = cmp.Or(err, failed)
		values := map[string]string{}
		for line := range strings.Lines(text) {
			name, value, _ := strings.Cut(line, " =")
			values[name] = strings.TrimSpace(value)
		}
		return values
	}
	main := postconf("-x", "default_transport", "relayhost", "sender_dependent_default_transport_maps")
	transport, next, _ := strings.Cut(main["default_transport"], ":")
	program, _, _ := strings.Cut(postconf("-F")[transport+"/unix/command"], " ")
	var options []string
	for key, value := range postconf("-P") {
		if name, applies := strings.CutPrefix(key, transport+"/unix/"); applies {
			options = append(options, "-o", name+"="+value)
		}
	}
	client := postconf(append(options, "-x", "smtp_helo_name", "smtp_bind_address", "smtp_bind_address6", "inet_protocols", "inet_interfaces")...)
	if err != nil {
		return nil, err
	}
	found := &filev1.SenderConfig{Helo: client["smtp_helo_name"]}
	if found.Addresses, err = postfixAddresses(client); program != "smtp" {
		return found, errors.New("the default_transport of Postfix is not SMTP")
	}
	if found.RelayHost = cmp.Or(next, main["relayhost"]); main["sender_dependent_default_transport_maps"] != "" {
		err = errors.New("the transport of Postfix depends on the sender, and only the default one is checked")
	}
	return found, err
}

// postfixAddresses returns the address to which Postfix binds in each family. Without
// smtp_bind_address, it is that of inet_interfaces, if there is only one and it is not loopback.
func postfixAddresses(client map[string]string) (all []string, err error) {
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
