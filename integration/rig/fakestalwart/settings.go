package fakestalwart

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// settings are the keys and values of 0.15, all flat: server.hostname, and
// http.allowed-endpoint.0000.if for the first entry of a list.
type settings map[string]string

// defaultLocalKeys are the patterns of the keys that belong to the file, unless the
// file has its own patterns.
var defaultLocalKeys = []string{"store.*", "directory.*", "tracer.*", "!server.blocked-ip.*", "!server.allowed-ip.*",
	"server.*", "certificate.*", "config.local-keys.*", "authentication.fallback-admin.*", "cluster.*",
	"storage.data", "storage.blob", "storage.lookup", "storage.fts", "storage.directory"}

// defaults are written to the database at every start, until version.spam-filter exists there.
var defaults = settings{
	"queue.limiter.inbound.ip.enable":       "true",
	"queue.limiter.inbound.sender.enable":   "true",
	"queue.virtual.local.threads-per-node":  "25",
	"queue.virtual.remote.threads-per-node": "50",
	"queue.virtual.dsn.threads-per-node":    "5",
	"queue.virtual.report.threads-per-node": "5",
}

var tableHeader = regexp.MustCompile(`(?m)^[ \t]*\[\w`)

func readSettings(path string) (settings, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	flat := settings{}
	// Stalwart accepts a table that a dotted key has begun, and TOML does not. So each table is read alone.
	for table := range strings.SplitSeq(tableHeader.ReplaceAllString(string(text), "\x00$0"), "\x00") {
		var tree map[string]any
		if err := toml.Unmarshal([]byte(table), &tree); err != nil {
			return nil, err
		}
		own := settings{}
		own.add("", tree)
		for key, value := range own {
			if _, repeated := flat[key]; repeated {
				return nil, fmt.Errorf("duplicate key %q", key)
			}
			flat[key] = value
		}
	}
	return flat, nil
}

func (s settings) add(key string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for name, inner := range value {
			s.add(strings.TrimPrefix(key+"."+name, "."), inner)
		}
	case []any:
		for i, inner := range value {
			s.add(fmt.Sprintf("%s.%04d", key, i), inner)
		}
	default:
		s[key] = fmt.Sprint(value)
	}
}

// write replaces the file as Stalwart does: one line for each key, comments are lost.
func (s settings) write(path string) error {
	var text bytes.Buffer
	for _, key := range slices.Sorted(maps.Keys(s)) {
		value := s[key]
		if !bareValue.MatchString(value) {
			value = strconv.Quote(value)
		}
		fmt.Fprintf(&text, "%s = %s\n", quoteKey(key), value)
	}
	return os.WriteFile(path, text.Bytes(), 0o600)
}

var (
	bareKey   = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)
	bareValue = regexp.MustCompile(`^(true|false|0|[1-9][0-9]*)$`)
)

func quoteKey(key string) string {
	if bareKey.MatchString(key) {
		return key
	}
	return fmt.Sprintf("%q", key)
}

// under returns the keys below a prefix, without the prefix.
func (s settings) under(prefix string) settings {
	found := settings{}
	for key, value := range s {
		if rest, ok := strings.CutPrefix(key, prefix); ok {
			found[rest] = value
		}
	}
	return found
}

// list returns the only value of a key, or the values of a list in order.
func (s settings) list(key string) []string {
	if value, ok := s[key]; ok {
		return []string{value}
	}
	entries := s.under(key + ".")
	var values []string
	for _, index := range slices.Sorted(maps.Keys(entries)) {
		values = append(values, entries[index])
	}
	return values
}

// groups returns the names directly below a prefix, sorted.
func (s settings) groups(prefix string) []string {
	names := map[string]bool{}
	for key := range s.under(prefix) {
		name, _, _ := strings.Cut(key, ".")
		names[name] = true
	}
	return slices.Sorted(maps.Keys(names))
}

// isLocal reports whether a key belongs to the file and not to the database. The
// first pattern that matches decides.
func (s settings) isLocal(key string) bool {
	patterns := s.list("config.local-keys")
	if len(patterns) == 0 {
		patterns = defaultLocalKeys
	}
	for _, pattern := range patterns {
		pattern, except := strings.CutPrefix(pattern, "!")
		prefix, wild := strings.CutSuffix(pattern, "*")
		if key == pattern || wild && strings.HasPrefix(key, prefix) {
			return !except
		}
	}
	return false
}

var macro = regexp.MustCompile(`%\{(env|file):([^}]*)\}%`)

// expand replaces %{env:NAME}% and %{file:PATH}%.
func expand(value string, env func(string) string) string {
	return macro.ReplaceAllStringFunc(value, func(text string) string {
		parts := macro.FindStringSubmatch(text)
		if parts[1] == "env" {
			return env(parts[2])
		}
		content, err := os.ReadFile(parts[2])
		if err != nil {
			fmt.Fprintln(os.Stderr, "ERROR", err) // the process continues with its current settings
		}
		return string(content)
	})
}

// config makes a process's config from its file and the database. If both have a key,
// the file's value counts.
func (s settings) config(database settings, env func(string) string) (*config, problems) {
	errors := problems{}
	all := settings{}
	for key, value := range database {
		if !s.isLocal(key) {
			all[key] = value
		}
	}
	maps.Copy(all, s)
	for key, value := range all {
		all[key] = expand(value, env)
	}
	c := &config{
		tracers:     toStdout,
		hostname:    all["server.hostname"],
		reusePort:   all["server.socket.reuse-port"] == "true",
		allowed:     errors.networks("server.allowed-ip", slices.Collect(maps.Keys(all.under("server.allowed-ip.")))),
		blocked:     errors.networks("server.blocked-ip", slices.Collect(maps.Keys(all.under("server.blocked-ip.")))),
		trusted:     errors.networks("server.proxy.trusted-networks", all.list("server.proxy.trusted-networks")),
		ipLimit:     all["queue.limiter.inbound.ip.enable"] == "true",
		ipLimitIf:   all["queue.limiter.inbound.ip.match"],
		senderLimit: all["queue.limiter.inbound.sender.enable"] == "true",
		outbound:    true,
		localMail:   all["queue.virtual.local.threads-per-node"] != "0",
		remoteMail:  all["queue.virtual.remote.threads-per-node"] != "0",
		retry:       errors.durations("queue.schedule.remote.retry", all.list("queue.schedule.remote.retry")),
		metrics:     all["metrics.prometheus.enable"] == "true",
		clearLogin:  all["imap.auth.allow-plain-text"] == "true",
		requireAuth: all["session.auth.require"] != "false",
		admin:       account{Name: all["authentication.fallback-admin.user"], Secret: all["authentication.fallback-admin.secret"], Admin: true},
		cert:        all["certificate.default.cert"],
		key:         all["certificate.default.private-key"],
	}
	for _, name := range all.groups("server.listener.") {
		at := "server.listener." + name + "."
		c.listeners = append(c.listeners, listener{name: name, protocol: all[at+"protocol"], bind: all.list(at + "bind"),
			implicitTLS: all[at+"tls.implicit"] == "true"})
	}
	for _, entry := range all.groups("http.allowed-endpoint.") {
		at := "http.allowed-endpoint." + entry + "."
		status := all[at+"then"] + all[at+"else"]
		c.endpoints = append(c.endpoints, rule{all[at+"if"], status})
	}
	for _, name := range all.groups("queue.route.") {
		at := "queue.route." + name + "."
		if all[at+"type"] == "relay" {
			c.smarthost = all[at+"address"] + ":" + all[at+"port"]
		}
	}
	for _, queue := range []string{"local", "remote", "dsn", "report"} {
		if len(all.under("queue.virtual."+queue+".")) == 0 {
			errors["queue.schedule."+queue+".queue-name"] = fmt.Sprintf("Virtual queue '%s' does not exist", queue)
		}
	}
	return c, errors
}
