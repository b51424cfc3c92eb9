package postfix

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/agent/host/formerunit"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver"
	"roster/agent/mailserver/setup"
	"roster/internal/slice"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// Postfix believes the PROXY header of any host. A stranger who reached such a port could name an address in
// mynetworks, and relay mail. So a firewall rule admits only the balancers and this host.
//
// The rule and its unit need nothing of Roster, since the ports stay when Roster is removed.

// stranger is a loopback address that the rule refuses. So an agent without root's rights can test the rule.
const stranger = "127.0.0.99"

const rulesFormat = `# Roster writes this file. Postfix believes the PROXY header of any host that reaches these ports.
%[4]stable inet %[1]s
delete table inet %[1]s
table inet %[1]s {
  chain incoming {
    type filter hook input priority -10; policy accept;
    tcp dport { %[2]s } tcp flags & (syn|ack) == syn jump balancers
  }
  chain balancers {
    iif "lo" ip saddr != ` + stranger + ` accept
    iif "lo" meta nfproto ipv6 accept
%[3]s    meta l4proto tcp reject with tcp reset
  }
}
`

// nftables.service deletes the rules of everybody when it starts or reloads, so this unit follows it.
const unitFormat = `# Roster writes this file.
[Unit]
Description=Firewall rule for the ports at which Postfix takes the PROXY header
After=nftables.service
PartOf=nftables.service
ReloadPropagatedFrom=nftables.service
Before=%[3]s

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=%[1]s -f %[2]s
ExecReload=%[1]s -f %[2]s

[Install]
WantedBy=multi-user.target nftables.service
`

// firewall is the rule of one instance.
type firewall struct {
	// name is that of the table, and of the unit that loads file before the units of Postfix.
	name, file string
	before     []string
}

func (s *Server) firewall() firewall {
	folder := s.conf().Folder()
	f := firewall{name: "roster-proxy-header", file: filepath.Join(folder, "roster-proxy-header.nft")}
	if folder != mainInstance {
		f.name += fmt.Sprintf("-%08x", crc32.ChecksumIEEE([]byte(folder)))
	}
	f.before = slices.Compact([]string{"roster-agent.service", "postfix.service", cmp.Or(s.daemon.Config.GetSystemd().GetUnit(), "postfix.service")})
	return f
}

// plan returns the step that puts the rule in force, unless it is. isMissing says that the kernel lacks it.
func (f firewall) plan(ctx context.Context, ports []uint32, balancers []netip.Addr, isMissing bool) ([]setup.Step, error) {
	slices.Sort(ports)
	numbers := strings.Join(slice.Map(slices.Compact(ports), func(port uint32) string { return fmt.Sprint(port) }), ", ")
	admitted := ""
	for _, ip := range balancers {
		admitted += fmt.Sprintf("    %s saddr %s accept\n", map[bool]string{true: "ip", false: "ip6"}[ip.Is4()], ip)
	}
	rules := fmt.Sprintf(rulesFormat, strings.ReplaceAll(f.name, "-", "_"), numbers, admitted, mailserver.BalancersComment(balancers))
	if _, err := hosttool.RunNft(ctx, []byte(rules), "--check", "-f", "-"); err != nil {
		return nil, fmt.Errorf("the ports with the header need a firewall rule: %w", err)
	}
	files := []setup.File{{Path: f.file, Text: rules}}
	text := fmt.Sprintf("Admit only the balancers and this host to port %s, with the nftables rules in %s.", numbers, f.file)
	_, noSystemd := os.Stat("/run/systemd/system")
	if noSystemd == nil {
		unit := fmt.Sprintf(unitFormat, hosttool.Path("nft"), f.file, strings.Join(f.before, " "))
		files = append(files, setup.File{Path: "/etc/systemd/system/" + f.name + ".service", Text: unit})
		text += " The new unit " + f.name + " loads them at each boot."
	}
	if !isMissing && !slices.ContainsFunc(files, setup.File.Differs) {
		return nil, nil
	}
	return []setup.Step{{Text: text, Do: func(ctx context.Context) error {
		return setup.WriteChecked(files, func() error {
			if err := f.load(ctx); err != nil || noSystemd != nil {
				return err
			}
			return errors.Join(formerunit.Systemctl(ctx, "daemon-reload"), formerunit.Systemctl(ctx, "enable", "--now", f.name+".service"))
		})
	}}}, nil
}

var guardedPorts = regexp.MustCompile(`dport \{ (.*) \}`)

// has reports whether the saved rule is for a port.
func (f firewall) has(port uint32) bool {
	text, _ := os.ReadFile(f.file) // there may be none yet
	found := guardedPorts.FindSubmatch(text)
	return found != nil && slices.Contains(strings.Split(string(found[1]), ", "), fmt.Sprint(port))
}

func (f firewall) load(ctx context.Context) error {
	_, err := hosttool.RunNft(ctx, nil, "-f", f.file)
	return err
}

// GuardPorts implements trusted.PortGuard.
func (s *Server) GuardPorts(ctx context.Context) error { return s.firewall().load(ctx) }

// UnguardedPorts implements trusted.PortGuard. It dials each port as a stranger.
func (s *Server) UnguardedPorts(ctx context.Context) []uint32 {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(stranger)}, Timeout: time.Second}
	return slice.Filter(s.headerPorts(), func(port uint32) bool {
		return slices.ContainsFunc(s.daemon.Spec.Endpoints(nil), func(e *v1.Endpoint) bool {
			if e.GetPort() != port {
				return false
			}
			conn, err := dialer.DialContext(ctx, "tcp4", hostport.Join(e.GetHost(), port))
			if err == nil {
				_ = conn.Close()
			}
			return err == nil
		})
	})
}
