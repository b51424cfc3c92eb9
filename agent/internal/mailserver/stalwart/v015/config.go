package v015

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/google/renameio/v2"

	"roster/agent/internal/mailserver/stalwart/local"
	v1 "roster/proto/roster/v1"
)

const (
	// nodeVariable is an environment variable of each process. The config refers to it and to
	// local.PortVariable, so that two processes with the same file can have different values.
	nodeVariable = "ROSTER_NODE_ID"
	// sourceKey has the hash of the settings that the file was made from.
	sourceKey = "roster.source"
	// changingKey is "true" while changed thread settings have not taken effect
	// yet.
	changingKey = "roster.changing"
	// maxNodeID is the largest node id that an operator may use. Stalwart
	// allows 512 ids, and the second process of node N uses N+256.
	maxNodeID = 255
)

// defaultLocalKeys are the keys that 0.15 reads from the file instead of the
// database, unless config.local-keys lists others.
var defaultLocalKeys = []string{
	"store.*", "directory.*", "tracer.*", "!server.blocked-ip.*", "!server.allowed-ip.*", "server.*", "certificate.*",
	"config.local-keys.*", "authentication.fallback-admin.*", "cluster.*",
	"storage.data", "storage.blob", "storage.lookup", "storage.fts", "storage.directory", "enterprise.license-key",
}

// threads are the settings that switch outbound SMTP on one node, with their
// defaults. The queue for local mailboxes always runs. If it were off, a
// message would wait up to five minutes, because Stalwart does not notify other
// nodes.
var threads = settings{
	"queue.virtual.remote.threads-per-node": "50",
	"queue.virtual.dsn.threads-per-node":    "5",
	"queue.virtual.report.threads-per-node": "5",
}

// threads returns the settings that switch outbound SMTP on or off.
func (s settings) threads(on bool) settings {
	values := make(settings)
	for key, usual := range threads {
		values[key] = "0"
		if on {
			values[key] = cmp.Or(s[key], usual)
		}
	}
	return values
}

// listeners returns the listeners in the file.
func (s settings) listeners() []local.Listener {
	var found []local.Listener
	for _, key := range slices.Sorted(maps.Keys(s)) {
		name, isListener := strings.CutPrefix(key, "server.listener.")
		name, isProtocol := strings.CutSuffix(name, ".protocol")
		if !isListener || !isProtocol {
			continue
		}
		prefix := "server.listener." + name
		found = append(found, local.Listener{
			Name: name, Protocol: s[key], ImplicitTLS: s[prefix+".tls.implicit"] == "true", Bind: s.list(prefix + ".bind"),
		})
	}
	return found
}

func (s settings) addListener(l local.Listener) {
	prefix := "server.listener." + l.Name
	s[prefix+".protocol"] = l.Protocol
	s[prefix+".tls.implicit"] = strconv.FormatBool(l.ImplicitTLS)
	s.set(prefix+".bind", l.Bind)
}

// forRoster returns the operator's settings with the additions that Roster
// needs: ports that two processes can share, a listener for each endpoint, one
// for management, and settings that can be switched for this node alone. open
// are the services to open.
func (s settings) forRoster(services []*v1.ServiceClaim, open []string, sends bool) (settings, error) {
	s = maps.Clone(s)
	s["cluster.node-id"] = "%{env:" + nodeVariable + "}%"

	maps.DeleteFunc(s, func(key, _ string) bool {
		return strings.HasPrefix(key, "server.listener.") && strings.HasSuffix(key, ".socket.reuse-port")
	})
	s["server.socket.reuse-port"] = "true"

	more, err := local.MissingListeners(s.listeners(), services, false)
	if err != nil {
		return nil, err
	}
	for _, l := range more {
		s.addListener(l)
	}
	apart := local.Rules(s.listeners(), services, open)
	for _, l := range local.ClosedListeners(s.listeners(), services, open) {
		s.set("server.listener."+l.Name, nil)
	}
	s.addListener(local.Listener{Name: "roster-management", Protocol: "http", Bind: []string{"127.0.0.1:%{env:" + local.PortVariable + "}%"}})
	if s.has("server.proxy.trusted-networks") {
		// If the operator's trusted networks include loopback, this listener
		// would expect a PROXY header. So it gets a trusted network of its own
		// that matches nothing.
		s["server.listener.roster-management.proxy.trusted-networks"] = "255.255.255.255/32"
	}

	fromFile := s.list("config.local-keys")
	if len(fromFile) == 0 {
		fromFile = defaultLocalKeys
	}
	fromFile = append(slices.Clone(fromFile), "roster.*")
	if local.Serves(services, "jmap") && local.Serves(services, "webdav") && !s.has("http.allowed-endpoint") {
		for i, r := range apart {
			s[fmt.Sprintf("http.allowed-endpoint.%04d.if", i)] = fmt.Sprintf("listener == '%s' && starts_with(url_path, '%s')", r.Listener, r.Path)
			s[fmt.Sprintf("http.allowed-endpoint.%04d.then", i)] = r.Status
		}
		s[fmt.Sprintf("http.allowed-endpoint.%04d.else", len(apart))] = "200"
		fromFile = append(fromFile, "http.allowed-endpoint.*")
	}
	if local.Serves(services, local.Outbound) {
		maps.Copy(s, s.threads(sends))
		fromFile = slices.AppendSeq(fromFile, maps.Keys(threads))
	}
	slices.Sort(fromFile)
	s.set("config.local-keys", slices.Compact(fromFile))
	return s, nil
}

// sum returns a hash of the settings.
func (s settings) sum() (string, error) {
	text, err := s.text()
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8]), err
}

// switched reports whether a key depends on the services that the process
// serves.
func switched(key string) bool {
	return strings.HasPrefix(key, "server.listener.") || strings.HasPrefix(key, "http.allowed-endpoint.") || threads[key] != "" || key == changingKey
}

// refresh writes the config file that Stalwart is started with. If the source has not
// changed, it keeps the changes that were made in Stalwart's web interface.
func refresh(path string, source, now settings, uid, gid int) error {
	sum, err := source.sum()
	if err != nil {
		return err
	}
	if before, err := readSettings(path); err == nil && before[sourceKey] == sum {
		maps.DeleteFunc(before, func(key, _ string) bool { return switched(key) })
		maps.DeleteFunc(now, func(key, _ string) bool { return !switched(key) })
		maps.Copy(now, before)
	}
	now[sourceKey] = sum
	text, err := now.text()
	if err != nil {
		return err
	}
	f, err := renameio.NewPendingFile(path, renameio.WithPermissions(0o600))
	if err != nil {
		return fmt.Errorf("write Stalwart's config: %w", err)
	}
	defer func() { _ = f.Cleanup() }()
	_, err = f.WriteString(text)
	// Stalwart also writes the file, as its own user.
	if err := errors.Join(err, f.Chown(uid, gid)); err != nil {
		return fmt.Errorf("write Stalwart's config: %w", err)
	}
	if err := f.CloseAtomicallyReplace(); err != nil {
		return fmt.Errorf("write Stalwart's config: %w", err)
	}
	return nil
}

func readSettings(path string) (settings, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read Stalwart's config: %w", err)
	}
	s, err := parseSettings(text)
	if err != nil {
		return nil, fmt.Errorf("read Stalwart's config %s: %w", path, err)
	}
	return s, nil
}

// source returns the operator's config.
func (v *Series) source() (settings, error) {
	source, err := readSettings(v.Config.GetConfig())
	source.expand(v.Variables())
	return source, err
}

func (v *Series) file() string { return filepath.Join(v.Spec.Dir, "stalwart.toml") }
