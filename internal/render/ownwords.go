package render

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	v1 "roster/proto/roster/v1"
)

// ownWords has the words of a file from an operator's template, whose syntax is unknown. It also has an address
// for each host and port that stand together as two words.
type ownWords map[string]bool

// readOwnFile reads a file from an operator's template.
func readOwnFile(text []byte, in *v1.Traffic) lastFile {
	divides := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-:[]", r)
	}
	words := strings.FieldsFunc(string(text), divides)
	f := lastFile{exists: len(text) > 0, words: make(ownWords)}
	for _, word := range slices.Concat(words, addressesAmong(words, in)) {
		f.words[word] = true
	}
	return f
}

// addressesAmong joins each host of a node to the port after it. If the last host has no port after it, the
// template writes the ports first.
func addressesAmong(words []string, in *v1.Traffic) (all []string) {
	hosts, ports := make(map[string]bool), make(map[string]uint32)
	for _, b := range in.GetBackends() {
		for _, s := range b.GetServers() {
			for _, e := range s.GetEndpoints() {
				hosts[e.GetHost()], ports[strconv.Itoa(int(e.GetPort()))] = true, e.GetPort()
			}
		}
	}
	known := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return !hosts[word] && ports[word] == 0 })
	if len(known) > 0 && hosts[known[len(known)-1]] {
		slices.Reverse(known)
	}
	for i := 1; i < len(known); i++ {
		if host, port := known[i-1], ports[known[i]]; hosts[host] && port != 0 {
			all = append(all, addressOf(&v1.Endpoint{Host: host, Port: port}))
		}
	}
	return all
}

// has reports whether the file leads to an endpoint. A host alone does not show that a port with the header is in use.
func (w ownWords) has(e *v1.Endpoint) bool {
	return w[addressOf(e)] || w[e.GetHost()] && e.GetProxyProtocol() == 0
}
