package render

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"text/template"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// A port that needs the PROXY header ends each session that lacks it. No trial shows what the program behind an
// operator's template sends. So the renderer finds that out from the texts that the template writes.

// headerlessBackends returns the names of the backends to which a template's program sends no PROXY header.
func headerlessBackends(t *template.Template, in *v1.Traffic, o Options, can abilities) map[string]bool {
	o.outcomes = nil // the answer must not depend on trials
	config, _, err := execute(t, in, o, can)
	if err != nil { // the caller gets it too
		return nil
	}
	headerless := make(map[string]bool)
	for _, b := range config.Backends {
		if !ignoresHeader(t, config, b) {
			continue
		}
		write := func(isHeaderless bool) []byte {
			headerless[b.Name] = isHeaderless
			o.headerless = headerless
			_, text, _ := execute(t, in, o, can) // a text that fails is empty
			return text
		}
		headerless[b.Name] = !hadHeaderPorts(o.Last, b, write)
	}
	return headerless
}

// ignoresHeader reports whether a backend has a port with the header, and a template writes its ports without
// regard to .Proxy.
func ignoresHeader(t *template.Template, config *Config, b *Backend) bool {
	i := slices.IndexFunc(b.Servers, func(s Server) bool { return s.Proxy != 0 })
	if i < 0 || !writesPorts(t, config, b) {
		return false
	}
	version := b.Servers[i].Proxy
	return textWith(t, config, func(s *Server) { s.Proxy = 0 }, b) == textWith(t, config, func(s *Server) { s.Proxy = version }, b)
}

// writesPorts reports whether a template's text depends on the ports of the servers of some backends.
func writesPorts(t *template.Template, config *Config, backends ...*Backend) bool {
	return textWith(t, config, nil) != textWith(t, config, func(s *Server) { s.Port, s.Address = 0, s.Host }, backends...)
}

// textWith returns what a template would write after a change of each server of some backends.
func textWith(t *template.Template, config *Config, change func(*Server), backends ...*Backend) string {
	for _, b := range backends {
		defer func(servers []Server) { b.Servers = servers }(b.Servers)
		b.Servers = slices.Clone(b.Servers)
		for i := range b.Servers {
			change(&b.Servers[i])
		}
	}
	var text bytes.Buffer
	_ = t.Execute(&text, config) // a text that ends early differs
	return text.String()
}

// hadHeaderPorts reports whether the last file leads to a backend's ports with the header. Its template then sends
// the header to all servers, and need not read .Proxy. A number in that file may mean something else, so the texts
// for both kinds of ports are compared with it.
func hadHeaderPorts(last []byte, b *Backend, write func(isHeaderless bool) []byte) bool {
	numbers := numbersIn(last)
	if !slices.ContainsFunc(b.Servers, func(s Server) bool { return s.Proxy != 0 && numbers[strconv.Itoa(int(s.Port))] > 0 }) {
		return false
	}
	without := write(true)
	return without == nil || distance(last, write(false)) < distance(last, without)
}

var number = regexp.MustCompile(`[0-9.]+`)

// numbersIn counts each number of a text. An IPv4 address is one number.
func numbersIn(text []byte) map[string]int {
	counts := make(map[string]int)
	for _, found := range number.FindAll(text, -1) {
		counts[string(found)]++
	}
	return counts
}

// distance counts the numbers that only one of two texts has.
func distance(a, b []byte) (sum int) {
	counts := numbersIn(a)
	for found, count := range numbersIn(b) {
		counts[found] -= count
	}
	for _, count := range counts {
		sum += max(count, -count)
	}
	return sum
}

// withoutHeader returns the endpoints of a node that need no header, if another host can reach one of them.
// Otherwise it returns all.
func withoutHeader(all []*v1.Endpoint) []*v1.Endpoint {
	rest := slice.Filter(all, func(e *v1.Endpoint) bool { return e.GetProxyProtocol() == 0 })
	if len(rest) == 0 || isLocal(rest[0]) && !isLocal(all[0]) { // those on loopback come last
		return all
	}
	return rest
}
