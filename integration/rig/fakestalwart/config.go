package fakestalwart

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"time"
)

// config has the settings that a process uses until the next reload.
type config struct {
	// idleTimeout ends IMAP IDLE in sessions that begin now. 0 means never.
	idleTimeout time.Duration
	// imapSessions is how many IMAP sessions a user may have in one process. 0 means any number.
	imapSessions int
	// pushShards is the number of shards for push. 0 means 1.
	pushShards int
	// tasks are those of the process's role. nil means all.
	tasks object
	// tracers say where the log goes.
	tracers []object
	// noRoles is true if the process has read no default roles. It then refuses all accounts.
	noRoles bool
	// metricsLogin is user:password for the metrics, or empty.
	metricsLogin string

	hostname  string
	listeners []listener // read once, at start

	allowed []netip.Prefix // never banned
	blocked []netip.Prefix
	trusted []netip.Prefix // proxies that send a PROXY header

	ipLimit       bool   // 5 SMTP connections a second from one address
	ipLimitIf     string // the condition of that limit
	blobFolder    string // of a separate blob store
	senderLimit   bool   // 25 messages an hour from one domain to one recipient
	senderLimitIf string // the condition of that limit

	endpoints []rule // which HTTP requests are refused
	exchange  bool   // the Exchange protocols are on

	outbound   bool // this process has a queue runner; read once, at start
	smarthost  string
	metrics    bool
	clearLogin bool // IMAP LOGIN without TLS
	admin      account
	cert, key  string // PEM; empty: the process makes its own
}

type listener struct {
	trusted        []netip.Prefix // proxies; nil means those of the config
	name, protocol string
	bind           []string
	implicitTLS    bool
}

// problems are the errors of a reload by key. With one of them, no setting is applied.
type problems map[string]string

// networks reads addresses and networks.
func (p problems) networks(key string, values []string) (all []netip.Prefix) {
	for _, value := range values {
		network, err := netip.ParsePrefix(value)
		if address, e := netip.ParseAddr(value); e == nil {
			network, err = netip.PrefixFrom(address, address.BitLen()), nil
		}
		if err != nil {
			p[key] = fmt.Sprintf("Invalid IP address or network %q", value)
			continue
		}
		all = append(all, network)
	}
	return all
}

func contains(networks []netip.Prefix, address netip.Addr) bool {
	for _, network := range networks {
		if network.Contains(address) {
			return true
		}
	}
	return false
}

// rule refuses HTTP requests that meet a condition.
type rule struct{ condition, status string }

// endpointStatus returns the status that the first matching rule gives to a request.
func endpointStatus(rules []rule, variables map[string]string) string {
	for _, rule := range rules {
		if holds(rule.condition, variables) {
			return rule.status
		}
	}
	return "200"
}

// holds evaluates the conditions that Roster writes: terms joined by &&, each of the
// form starts_with(VARIABLE, 'text'), matches('pattern', path), or a comparison by == or !=. An empty
// condition is true.
func holds(condition string, variables map[string]string) bool {
	for term := range strings.SplitSeq(condition, "&&") {
		term = strings.TrimSpace(term)
		if inner, ok := strings.CutPrefix(term, "starts_with("); ok {
			name, text, _ := strings.Cut(strings.TrimSuffix(inner, ")"), ",")
			if !strings.HasPrefix(variables[strings.TrimSpace(name)], unquote(text)) {
				return false
			}
		} else if inner, ok := strings.CutPrefix(term, "matches("); ok {
			if !regexp.MustCompile(unquote(strings.TrimSuffix(inner, ", path)"))).MatchString(variables["path"]) {
				return false
			}
		} else if name, text, ok := strings.Cut(term, "!="); ok {
			if variables[strings.TrimSpace(name)] == unquote(text) {
				return false
			}
		} else if name, text, ok := strings.Cut(term, "=="); ok {
			if variables[strings.TrimSpace(name)] != unquote(text) {
				return false
			}
		}
	}
	return true
}

func unquote(text string) string { return strings.Trim(strings.TrimSpace(text), `'"`) }
