package postconf

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Values are parameters by name.
type Values map[string]string

// On reports whether a parameter is yes.
func (v Values) On(name string) bool { return strings.EqualFold(v[name], "yes") }

// Int returns a parameter as a number, or 0.
func (v Values) Int(name string) int64 {
	n, _ := strconv.ParseInt(v[name], 10, 64)
	return n
}

var timeUnits = map[string]time.Duration{
	"": time.Second, "s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour, "w": 7 * 24 * time.Hour,
}

// Duration returns a time whose default unit is seconds, or 0.
func (v Values) Duration(name string) time.Duration {
	digits := strings.TrimRight(v[name], "smhdw")
	count, _ := strconv.Atoi(digits)
	return time.Duration(count) * timeUnits[v[name][len(digits):]]
}

// List returns the words of a parameter.
func (v Values) List(name string) []string {
	return strings.Fields(strings.ReplaceAll(v[name], ",", " "))
}

var socketTable = regexp.MustCompile(`\b(socketmap:unix:)([^:\s,{}]+)`)

// ForTools returns a list of tables as a tool such as postmap must name them. Postfix's daemons run in its
// queue folder, and often have that as their root. A tool does not, and would miss a socket there.
func (v Values) ForTools(tables string) string {
	return socketTable.ReplaceAllStringFunc(tables, func(table string) string {
		match := socketTable.FindStringSubmatch(table)
		kind, path := match[1], match[2]
		inQueue := filepath.Join(v["queue_directory"], path)
		if _, err := os.Stat(inQueue); err != nil && filepath.IsAbs(path) {
			return table
		}
		return kind + inQueue
	})
}

func parseValues(text string) Values {
	values := Values{}
	for line := range strings.Lines(text) {
		if name, value, found := strings.Cut(line, " ="); found {
			values[name] = strings.TrimSpace(value)
		}
	}
	return values
}

// Service is an entry of master.cf.
type Service struct {
	// ProcessLimit is "-" for the default.
	Name, Type, ProcessLimit, Program string
	// Command is the program with its expanded arguments.
	Command string
	// Options are the arguments -o. They are not expanded; see Reader.Of.
	Options Values
}

// Services are the entries of master.cf, in its order.
type Services []Service

// parseServices reads the output of `postconf -M`. options have the keys SERVICE/TYPE/NAME.
func parseServices(entries string, options Values) (all Services) {
	for line := range strings.Lines(entries) {
		f := strings.Fields(line)
		if len(f) < 8 {
			continue
		}
		s := Service{Name: f[0], Type: f[1], ProcessLimit: f[6], Program: f[7], Command: strings.Join(f[7:], " "), Options: Values{}}
		for key, value := range options {
			if name, isOwn := strings.CutPrefix(key, s.Name+"/"+s.Type+"/"); isOwn {
				s.Options[name] = value
			}
		}
		all = append(all, s)
	}
	return all
}

// Find returns the service with a name and a type, or zero. As in Postfix, the last entry counts.
func (all Services) Find(name, kind string) (found Service) {
	for _, s := range all {
		if s.Name == name && s.Type == kind {
			found = s
		}
	}
	return found
}

// at returns the service that listens at an address, or zero. An entry that names the address comes
// first, and one for this host alone comes last.
func (all Services) at(ip netip.Addr, port uint32) (found Service) {
	for _, s := range all {
		if s.Type != "inet" {
			continue
		}
		colon := strings.LastIndex(s.Name, ":")
		if own, err := net.LookupPort("tcp", s.Name[colon+1:]); err != nil || own != int(port) {
			continue
		}
		host := strings.Trim(s.Name[:max(0, colon)], "[]")
		bound, _ := netip.ParseAddr(host)
		bothKnown := bound.IsValid() && !bound.IsUnspecified() && ip.IsValid()
		isLocal := bound.IsLoopback() || host == "localhost"
		if bothKnown && bound == ip {
			return all.Find(s.Name, s.Type)
		}
		if !bothKnown && (found.Name == "" || !isLocal) {
			found = s
		}
	}
	return found
}
