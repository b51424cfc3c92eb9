package sender

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"

	"blitiri.com.ar/go/spf"

	"roster/internal/slice"
	"roster/proto/naming"
)

// allowed checks that the SPF record of a domain allows an address.
func (c checker) allowed(ctx context.Context, ip net.IP, domain string) (string, error) {
	term := byFamily(ip, "ip4:", "ip6:") + ip.String()
	if c.include != "" {
		term = "include:" + strings.TrimSuffix(c.include, ".")
	}
	switch verdict, why := c.evaluate(ctx, ip, "postmaster@"+domain); verdict {
	case spf.Pass:
		return "", nil
	case spf.TempError:
		return "", errNoAnswer
	case spf.None:
		return fmt.Sprintf("create the record `%s TXT \"v=spf1 %s ~all\"`", naming.Absolute(domain), term), nil
	case spf.PermError:
		return fmt.Sprintf("correct the SPF record of %s, or one that it includes (%v)", domain, why), nil
	default:
		return fmt.Sprintf("add `%s` to the SPF record of %s", term, domain), nil
	}
}

func (c checker) evaluate(ctx context.Context, ip net.IP, from string) (spf.Result, error) {
	return spf.CheckHostWithSender(ip, c.helo, from, spf.WithContext(ctx), spf.WithResolver(strict{c.dns, ip}))
}

// The grammar of RFC 7208, section 12, in lower case. A backslash is how DNS shows other bytes than ASCII.
const (
	macro      = `%(\{[slodiphv]\d*r?[-.+,/_=]*\}|[%_-])`
	macroText  = `(` + macro + `|[!-$&-[\]-~])*`
	domainSpec = macroText + `(` + macro + `|\.([a-z\d]*[a-z][a-z\d]*|[a-z\d]+-[a-z\d-]*[a-z\d])\.?)`
	length     = `/(0|[1-9]\d*)`
)

var (
	knownTerm = regexp.MustCompile(`^([-+?~]?(all|(include|exists):` + domainSpec + `|ptr(:` + domainSpec + `)?|(a|mx)(:` + domainSpec + `)?(` + length + `)?(/` + length + `)?` +
		`|(ip4:\d+(\.\d+){3}|ip6:[\da-f:.]+)(` + length + `)?)|(redirect|exp)=` + domainSpec + `)?$`)
	modifier = regexp.MustCompile(`^([a-z][\w.-]*)=` + macroText + `$`)
)

// strict makes the library as strict as receivers are.
type strict struct {
	Resolver
	sender net.IP
}

// The library does not say for which mechanism it looks a name up. So the name after `exists` gets
// existsMark at its end, where the grammar allows no such character.
const existsMark = "!"

var existsTerm = regexp.MustCompile(`(?i) [-+?~]?exists:\S+`)

// LookupIPAddr asks only for the sender's family, so that a name without it counts as one of the two
// empty answers that RFC 7208 allows. `exists` always asks for IPv4.
func (s strict) LookupIPAddr(ctx context.Context, name string) ([]net.IPAddr, error) {
	if name, isExists := strings.CutSuffix(name, existsMark); isExists {
		return addressesLike(ctx, s.Resolver, net.IPv4zero, name)
	}
	return addressesLike(ctx, s.Resolver, s.sender, name)
}

// LookupTXT refuses SPF records with wrong syntax. The library reads a record only up to its first match.
func (s strict) LookupTXT(ctx context.Context, name string) ([]string, error) {
	texts, err := s.Resolver.LookupTXT(ctx, name)
	if unlessMissing(err) != nil {
		return nil, errNoAnswer
	}
	for _, text := range texts {
		if text = strings.ToLower(text); !strings.HasPrefix(text, "v=spf1 ") {
			continue
		} else if strings.Count(text, " exp=") > 1 {
			return nil, errors.New("`exp` appears twice")
		}
		for term := range strings.SplitSeq(text, " ") {
			if m := modifier.FindStringSubmatch(term); !knownTerm.MatchString(term) && (m == nil || m[1] == "exp" || m[1] == "redirect") {
				return nil, fmt.Errorf("`%s` is not valid", term)
			}
		}
	}
	return slice.Map(texts, func(text string) string { return existsTerm.ReplaceAllString(text, "${0}"+existsMark) }), err
}
