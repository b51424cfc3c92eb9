package admin

import (
	"encoding/json"
	"net/netip"
	"strings"
)

// Request is a call that the operator makes, such as one that lifts a ban.
type Request struct {
	Method, Path string
	Body         any
}

// Command returns a request as a shell command. curl asks for the password.
func (c Client) Command(r Request) string {
	line := []string{"curl", "-u", c.user, c.base + r.Path}
	if strings.HasPrefix(c.base, "https:") {
		line = append(line, "--insecure") // the certificate is not for the address of this host
	}
	if r.Body != nil {
		text, _ := json.Marshal(r.Body)
		line = append(line, "--json", "'"+string(text)+"'")
	}
	return strings.Join(line, " ")
}

// ParseNetwork parses an address or a network. It returns nothing for other text.
func ParseNetwork(text string) []netip.Prefix {
	if p, err := netip.ParsePrefix(text); err == nil {
		return []netip.Prefix{p}
	}
	if ip, err := netip.ParseAddr(text); err == nil {
		return []netip.Prefix{netip.PrefixFrom(ip, ip.BitLen())}
	}
	return nil
}
