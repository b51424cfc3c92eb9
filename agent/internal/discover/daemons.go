package discover

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	v1 "roster/proto/roster/v1"
)

func byPort(ports map[int]offer) offers {
	return func(address netip.AddrPort) []offer {
		if o, known := ports[int(address.Port())]; known {
			return []offer{o}
		}
		return nil
	}
}

// asRoot refuses the settings of a process that root did not start: the daemon's tools
// would read them with the rights of root.
func (p process) asRoot() error {
	if uid, _ := p.owner(); uid != 0 && int(uid) != os.Geteuid() {
		return fmt.Errorf("it runs as user %d, not as root\n  fix: write the agent's config yourself", uid)
	}
	return nil
}

func (p process) owner() (uid, gid uint32) {
	if info, err := os.Stat(fmt.Sprintf("/proc/%d", p.PID)); err == nil {
		if stat, ok := info.Sys().(*syscall.Stat_t); ok {
			return stat.Uid, stat.Gid
		}
	}
	return 0, 0
}

func readDovecot(ctx context.Context, p process, _ *Daemon) (offers, error) {
	var args []string
	if file := p.flag("-c"); file != "" {
		if err := p.asRoot(); err != nil {
			return nil, err
		}
		args = append(args, "-c", file)
	}
	return askDoveconf(ctx, args...)
}

func askDoveconf(ctx context.Context, args ...string) (offers, error) {
	// Dovecot 2.4 prints the default ports only for a section that is named.
	text, err := output(ctx, "doveconf", append(args, "ssl", "service")...)
	return byPort(dovecotPorts(text)), err
}

var dovecotServices = map[string]string{
	"imap-login": "imap", "pop3-login": "pop3", "managesieve-login": "managesieve", "submission-login": "submission", "lmtp": "lmtp",
}

// dovecotPorts reads the output of doveconf.
func dovecotPorts(text string) map[int]offer {
	ports, starttls := map[int]offer{}, !strings.Contains("\n"+text, "\nssl = no\n")
	var blocks []string
	var listener map[string]string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		inListener := len(blocks) == 2 && strings.HasPrefix(blocks[1], "inet_listener")
		switch key, value, isSetting := strings.Cut(line, " = "); {
		case isSetting && inListener:
			listener[strings.TrimPrefix(key, "inet_listener_")] = value
		case !isSetting && strings.HasSuffix(line, "{"):
			if blocks = append(blocks, strings.TrimSuffix(line, " {")); len(blocks) == 2 {
				listener = map[string]string{}
			}
		case line == "}" && len(blocks) > 0:
			o := offer{service: dovecotServices[strings.TrimPrefix(blocks[0], "service ")]}
			if port, _ := strconv.Atoi(listener["port"]); inListener && o.service != "" {
				if listener["ssl"] == "yes" {
					o.tls = v1.Tls_TLS_IMPLICIT
				} else if starttls && o.service != "lmtp" {
					o.tls = v1.Tls_TLS_STARTTLS
				}
				if listener["haproxy"] == "yes" {
					o.proxy = v1.ProxyProtocol_PROXY_PROTOCOL_V2
				}
				ports[port] = o
			}
			blocks = blocks[:len(blocks)-1]
		}
	}
	return ports
}

func readCyrus(context.Context, process, *Daemon) (offers, error) {
	return func(address netip.AddrPort) []offer { return listenerAt(address).ask("/dav/calendars") }, nil
}

func readRadicale(context.Context, process, *Daemon) (offers, error) {
	return func(address netip.AddrPort) []offer { return listenerAt(address).ask("/") }, nil
}

var apachePath = regexp.MustCompile(`(?im)^\s*(?:Alias|<Location)\s+"?(/[^\s">]*)`)

// readApache asks for WebDAV at the paths that files with `Dav On` name.
func readApache(context.Context, process, *Daemon) (offers, error) {
	var paths []string
	davOn := regexp.MustCompile(`(?im)^\s*Dav\s+(On|filesystem)\b`)
	for _, pattern := range []string{"/etc/apache2/*.conf", "/etc/apache2/*-enabled/*", "/etc/httpd/conf*/*.conf"} {
		files, _ := filepath.Glob(pattern) // the patterns are valid
		for _, file := range files {
			if text, _ := os.ReadFile(file); davOn.Match(text) {
				for _, m := range apachePath.FindAllSubmatch(text, -1) {
					paths = append(paths, string(m[1]))
				}
				paths = append(paths, "/")
			}
		}
	}
	return func(address netip.AddrPort) []offer {
		if len(paths) == 0 {
			return nil
		}
		return slices.DeleteFunc(listenerAt(address).ask(paths...), func(o offer) bool { return o.service != "webdav" })
	}, nil
}
