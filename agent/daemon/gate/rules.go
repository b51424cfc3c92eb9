package gate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"text/template"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/host/hosttool"
	"roster/internal/diagnosis"
)

// closedAddresses maps each closed address to the daemon that it is closed for.
type closedAddresses map[address]string

// covers reports whether connections to an address are refused.
func (c closedAddresses) covers(p address) bool {
	_, here := c[p]
	_, everywhere := c[netip.AddrPortFrom(netip.Addr{}, p.Port())]
	return here || everywhere
}

// The chain uses the prerouting hook, because an input chain does not see ports that the
// host forwards to containers. The rules recognize new connections by their TCP flags.
// Connection tracking, when first enabled, would treat existing sessions as new.
var rules = template.Must(template.New("").Parse(`# Written by the Roster agent, which replaces it.
table inet {{.Name}}
delete table inet {{.Name}}
table inet {{.Name}} {
  set closed {
    type inet_service{{.Timeout}}
{{- with .Ports}}
    elements = { {{.}} }
{{- end}}
  }
  set closed_ipv4 {
    type ipv4_addr . inet_service{{.Timeout}}
{{- with .IPv4}}
    elements = { {{.}} }
{{- end}}
  }
  set closed_ipv6 {
    type ipv6_addr . inet_service{{.Timeout}}
{{- with .IPv6}}
    elements = { {{.}} }
{{- end}}
  }
  chain incoming {
    type filter hook prerouting priority -150; policy accept;
    iif "lo" accept
    tcp flags & (fin|syn|rst|ack) == syn ip daddr . tcp dport @closed_ipv4 counter reject with tcp reset
    tcp flags & (fin|syn|rst|ack) == syn ip6 daddr . tcp dport @closed_ipv6 counter reject with tcp reset
    tcp flags & (fin|syn|rst|ack) == syn tcp dport @closed fib daddr type local counter reject with tcp reset
  }
}
`))

const ruleCount = 4

// rules returns the nft commands that replace the table in one transaction.
func (c closedAddresses) rules(name string) []byte { return c.expiringRules(name, 0) }

// expiringRules is like rules, but the kernel opens the addresses after lasts, unless that is 0.
func (c closedAddresses) expiringRules(name string, lasts time.Duration) []byte {
	timeout := ""
	if lasts > 0 {
		timeout = fmt.Sprintf("; timeout %dms", lasts.Milliseconds())
	}
	var ports, ipv4, ipv6 []string
	for p, daemon := range c {
		switch {
		case !p.Addr().IsValid():
			ports = append(ports, fmt.Sprintf("%d comment %q", p.Port(), daemon))
		case p.Addr().Is4():
			ipv4 = append(ipv4, fmt.Sprintf("%s . %d comment %q", p.Addr(), p.Port(), daemon))
		default:
			ipv6 = append(ipv6, fmt.Sprintf("%s . %d comment %q", p.Addr(), p.Port(), daemon))
		}
	}
	list := func(elements []string) string {
		slices.Sort(elements)
		return strings.Join(elements, ", ")
	}
	var text bytes.Buffer
	if err := rules.Execute(&text, map[string]string{"Name": name, "Timeout": timeout, "Ports": list(ports), "IPv4": list(ipv4), "IPv6": list(ipv6)}); err != nil {
		panic(err)
	}
	return text.Bytes()
}

// list reads the closed addresses from the kernel. It returns nil if the table
// is missing, or if another program changed it so that it must be replaced.
func (t *Table) list(ctx context.Context) (closedAddresses, error) {
	text, err := hosttool.RunNft(ctx, nil, "-j", "list", "table", "inet", t.name)
	if err != nil {
		// nft has no exit code for a missing table, so list the tables.
		tables, otherwise := hosttool.RunNft(ctx, nil, "-j", "list", "tables", "inet")
		if otherwise != nil || bytes.Contains(tables, []byte(`"`+t.name+`"`)) {
			return nil, err
		}
		return nil, nil
	}
	var list struct {
		Nftables []struct {
			Rule *struct{}
			Set  *struct{ Elem []element }
		}
	}
	if json.Unmarshal(text, &list) != nil {
		return nil, nil // another program changed the table
	}
	closed := make(closedAddresses)
	count := 0
	for _, object := range list.Nftables {
		if object.Rule != nil {
			count++
		}
		if object.Set != nil {
			for _, e := range object.Set.Elem {
				closed[e.address] = e.daemon
			}
		}
	}
	if count != ruleCount {
		return nil, nil
	}
	return closed, nil
}

// element is an element of an nftables set in nft's JSON: a port, or an address
// and a port, with or without a comment.
type element struct {
	address address
	daemon  string
}

func (e *element) UnmarshalJSON(text []byte) error {
	var commented struct {
		Elem struct {
			Val     json.RawMessage
			Comment string
		}
	}
	if json.Unmarshal(text, &commented) == nil && commented.Elem.Val != nil {
		text, e.daemon = commented.Elem.Val, commented.Elem.Comment
	}
	var port uint16
	if json.Unmarshal(text, &port) == nil {
		e.address = netip.AddrPortFrom(netip.Addr{}, port)
		return nil
	}
	var pair struct{ Concat [2]json.RawMessage }
	if err := json.Unmarshal(text, &pair); err != nil {
		return err
	}
	var ip netip.Addr
	err := errors.Join(json.Unmarshal(pair.Concat[0], &ip), json.Unmarshal(pair.Concat[1], &port))
	e.address = netip.AddrPortFrom(ip, port)
	return err
}

// Works returns nil if this package can refuse connections on this host, or
// else the reason with a fix. It changes nothing.
func Works(ctx context.Context) error {
	// With --check, the kernel validates the rules but does not apply them.
	if _, err := hosttool.RunNft(ctx, make(closedAddresses).rules(hosttool.UsualNftTable+"_check"), "--check", "-f", "-"); err != nil {
		return diagnosis.Errorf("%w; fix: run the agent as root or with CAP_NET_ADMIN, on Linux 5.9 or later, or write `change_mode: overlap`", err)
	}
	return sockets.CanDestroy()
}
