package nameserver

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
)

// The headings of the recipes.
const (
	BIND = "BIND"
	Knot = "Knot"
	NSD  = "NSD"
)

// relay is the address of the Knot that gets the zone for BIND.
const relay = netns.Hub + ":5300"

// These settings come before a recipe. They keep a server's files in the test's folder.
const (
	namedConf = `options {
  directory "DIR"; pid-file none; session-keyfile none;
  listen-on { 10.0.0.53; }; listen-on-v6 { none; };
  recursion no; dnssec-validation no; notify no;
};
controls { };
`
	knotConf = `server:
  rundir: DIR
database:
  storage: DIR
template:
  - id: default
    storage: DIR/knot
log:
  - target: stderr
    any: info
`
	nsdConf = `server:
  username: ""
  pidfile: ""
  database: ""
  zonelistfile: DIR/zone.list
  xfrdfile: DIR/xfrd.state
  xfrdir: DIR
  verbosity: 2
remote-control:
  control-enable: no
`
)

// Flags returns the flags of a member with a DNS address.
func (s *Servers) Flags(address string) []string {
	notify := Secondary
	if s.recipe == BIND {
		notify += "," + relay
	}
	return []string{"--dns-listen", address, "--dns-tsig-key", filepath.Join(s.dir, "roster.key"), "--dns-notify", notify}
}

// Serve runs the recipe for the members on these hosts, and the resolver.
func (s *Servers) Serve(members [3]string) {
	s.t.Helper()
	here := strings.NewReplacer("10.0.0.53", netns.Hub, "10.0.0.1", members[0], "10.1.0.1", members[1], "10.2.0.1", members[2],
		"SECRET", s.secret, "DIR", s.dir, "/var/lib/nsd", s.dir).Replace
	switch s.recipe {
	case Knot:
		s.run(Secondary, "knotd", "-c", s.file("knot.conf", here(knotConf+s.block(Knot))))
	case NSD:
		s.run(Secondary, "nsd", "-d", "-c", s.file("nsd.conf", here(nsdConf+s.block(NSD))))
	case BIND:
		s.run(relay, "knotd", "-c", s.file("knot.conf", here(knotConf+strings.Replace(s.block(Knot), "@53\n", "@5300\n", 1))))
		s.run(Secondary, "named", "-g", "-4", "-n", "1", "-c", s.file("named.conf", here(namedConf+s.block(BIND))))
	}
	s.run(Resolver, "unbound", "-d", "-c", s.file("unbound.conf", fmt.Sprintf(unboundConf, s.dir, netns.Hub, Zone)))
}

// block returns the first code block below a heading of the manual's page.
func (s *Servers) block(heading string) string {
	s.t.Helper()
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		s.t.Fatal(err)
	}
	page := manual.Read(s.t, filepath.Dir(string(module)), "docs/operate/dns.md")
	at := slices.IndexFunc(page.Prose, func(l manual.Line) bool { return l.Text == "### "+heading })
	for _, b := range page.Blocks {
		if at >= 0 && b.Number > page.Prose[at].Number {
			return b.Text + "\n"
		}
	}
	s.t.Fatalf("%s has no recipe for %s", page.Path, heading)
	return ""
}
