package postfix

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"

	"roster/agent/host/hosttool"
	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/watch/trusted"
	"roster/internal/mail/trust"
	v1 "roster/proto/roster/v1"
)

// errUnlisted means that a list has an entry whose addresses the agent cannot know.
var errUnlisted = errors.New("a list has a name, or a table that cannot be asked about each balancer")

var (
	// listEntry matches one entry of a list. That of an inline table has spaces between its braces.
	listEntry = regexp.MustCompile(`(?:[^\s,{}]|\{(?:[^{}]|\{[^{}]*\})*\})+`)
	// permits matches the results of an access table that let a client pass.
	permits = regexp.MustCompile(`(?i)^\s*(ok|permit|\d+$)`)
	// everybody is each address.
	everybody = []string{"0.0.0.0/0", "::/0"}
)

// Trusted implements trusted.Teller.
func (s *Server) Trusted(ctx context.Context, e *v1.Endpoint, balancers []netip.Prefix) ([]trusted.List, error) {
	port, err := s.conf().At(ctx, e.GetHost(), e.GetPort())
	if err != nil {
		return nil, err
	}
	r := listReader{balancers: balancers, lookUp: func(table, key string) (string, error) { return s.lookUp(ctx, port.Values, table, key) }}
	return r.lists(port)
}

// listReader turns the lists of Postfix into networks.
type listReader struct {
	balancers []netip.Prefix
	// lookUp returns what a table has for a key, or "".
	lookUp func(table, key string) (string, error)
}

// lists returns all lists that give a client of a port more rights than a stranger has. Those that only lift
// a limit do not count: a balancer without the header needs that.
func (r listReader) lists(port postconf.Port) (all []trusted.List, failure error) {
	add := func(setting string, networks []string, err error) {
		all, failure = append(all, trusted.List{Setting: setting, Networks: networks}), errors.Join(failure, err)
	}
	rules := clientRules(port)
	settings := []string{"smtpd_authorized_xclient_hosts", "smtpd_authorized_xforward_hosts"}
	if slices.Contains(rules, "permit_mynetworks") {
		settings = append([]string{"mynetworks"}, settings...)
	}
	for _, setting := range settings {
		networks, err := r.networks(port.Values[setting], 0)
		add(setting, networks, err)
	}
	for i, rule := range rules {
		if isTable(rule) && i > 0 && rules[i-1] == "check_client_access" {
			networks, err := r.balancersIn(rule, accessKeys, permits.MatchString)
			add("check_client_access", networks, err)
		}
	}
	if port.Program != "postscreen" {
		return all, failure
	}
	for _, table := range listEntry.FindAllString(port.Values["postscreen_access_list"], -1) {
		if isTable(table) {
			networks, err := r.balancersIn(table, wholeAddress, permits.MatchString)
			add("postscreen_access_list", networks, err)
		}
	}
	return all, failure
}

// clientRules returns the words of all restrictions that a port can apply to a client.
func clientRules(port postconf.Port) (words []string) {
	lists := port.List("smtpd_restriction_classes")
	for _, stage := range []string{"client", "helo", "sender", "relay", "recipient", "data", "end_of_data"} {
		lists = append(lists, "smtpd_"+stage+"_restrictions")
	}
	if port.Program == "postscreen" {
		lists = append(lists, "postscreen_access_list")
	}
	for _, name := range lists {
		for _, word := range listEntry.FindAllString(port.Values[name], -1) {
			if !isTable(word) {
				word = strings.ToLower(word)
			}
			words = append(words, word)
		}
	}
	return words
}

func isTable(entry string) bool {
	return strings.Contains(entry, ":") && !strings.HasPrefix(entry, "[")
}

// networks returns the networks of a list such as mynetworks. depth counts the files that have led to it.
func (r listReader) networks(list string, depth int) (all []string, failure error) {
	for _, entry := range listEntry.FindAllString(list, -1) {
		text, isException := strings.CutPrefix(entry, trust.Not)
		networks, err := r.networksOfEntry(text, depth)
		failure = errors.Join(failure, err)
		for _, network := range networks {
			if isException {
				network = trust.Not + strings.TrimPrefix(network, trust.Not)
			}
			all = append(all, network)
		}
	}
	return all, failure
}

func (r listReader) networksOfEntry(entry string, depth int) ([]string, error) {
	const deepest = 4
	if network, valid := trust.Network(strings.NewReplacer("[", "", "]", "").Replace(entry)); valid {
		return []string{network.String()}, nil
	}
	switch {
	case entry == "localhost":
		return []string{"127.0.0.1/32", "::1/128"}, nil
	case strings.HasPrefix(entry, "static:"):
		return everybody, nil
	case strings.HasPrefix(entry, "/") && depth < deepest:
		text, err := os.ReadFile(entry)
		if err != nil {
			return nil, err
		}
		return r.networks(tableComment.ReplaceAllString(string(text), ""), depth+1)
	case isTable(entry):
		return r.balancersIn(entry, wholeAddress, func(string) bool { return true })
	}
	return nil, errUnlisted
}

// balancersIn returns the balancers for which the first result of a table counts.
func (r listReader) balancersIn(table string, keysOf func(netip.Addr) []string, counts func(result string) bool) (found []string, failure error) {
	if len(r.balancers) == 0 {
		return nil, errUnlisted
	}
	for _, balancer := range r.balancers {
		if !balancer.IsSingleIP() {
			failure = errUnlisted // only its first address is asked
		}
		result, err := r.firstResult(table, keysOf(balancer.Addr()))
		failure = errors.Join(failure, err)
		if result != "" && counts(result) {
			found = append(found, balancer.String())
		}
	}
	return found, failure
}

func (r listReader) firstResult(table string, keys []string) (string, error) {
	for _, key := range keys {
		if result, err := r.lookUp(table, key); result != "" || err != nil {
			return result, err
		}
		if kind, _, _ := strings.Cut(table, ":"); slices.Contains([]string{"cidr", "regexp", "pcre", "tcp"}, kind) {
			break // such a table gets only the whole address
		}
	}
	return "", nil
}

func wholeAddress(ip netip.Addr) []string { return []string{ip.String()} }

// accessKeys returns the keys with which an access table is asked about a client: 10.0.0.9, 10.0.0, and so on.
func accessKeys(ip netip.Addr) (keys []string) {
	for key := ip.String(); key != ""; key = key[:max(0, strings.LastIndexAny(key, ".:"))] {
		keys = append(keys, key)
	}
	return keys
}

// lookUp returns what a table has for a key, or "". It opens its own connection to a database; see takeProxiedSQL.
func (s *Server) lookUp(ctx context.Context, port postconf.Values, table, key string) (string, error) {
	const missing = "roster-found-nothing" // postmap fails alike for a missing key and for a broken table
	table = strings.TrimPrefix(table, "proxy:")
	_, path, _ := strings.Cut(table, ":")
	question := table + " " + key + " " + hosttool.Stamp(path, path+".db", path+".lmdb", path+".cdb")
	return s.clients.Get(ctx, hosttool.Stamp(s.conf().Files()...), question, func() (string, error) {
		ctx, cancel := context.WithTimeout(ctx, tablesWithin)
		defer cancel()
		result, err := s.postmap(ctx, port, nil, key, table, "static:"+missing)
		return strings.TrimSpace(strings.Replace(result, missing, "", 1)), err
	})
}
