package config

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"roster/internal/diagnosis"
	traits "roster/internal/mail/service"
	"roster/proto/hostport"
	"roster/proto/naming"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/spelling"
	"roster/proto/strictyaml"
)

// Validate returns all mistakes of the config at once, as strictyaml.Errors
// with paths.
func (c Config) Validate() error { return c.findings().Err() }

// checker collects the mistakes of a config.
type checker struct {
	Config
	strictyaml.Findings
}

func (c *checker) add(at strictyaml.Path, fix, message string, args ...any) {
	c.Add("", at, fmt.Sprintf(message, args...), fix)
}

func (c Config) findings() strictyaml.Findings {
	f := &checker{Config: c}
	root := strictyaml.Path{}
	f.named(root.To("node"), naming.NodeID, c.Node)
	if c.Dir == "" {
		f.add(root.To("dir"), "give a folder that survives reboots, as `dir: /var/lib/roster/agent`", "no data folder")
	}
	if !c.TLS.IsZero() {
		if err := c.TLS.Validate(); err != nil {
			f.add(root.To("tls"), "give all of `ca`, `cert` and `key`", "%v", err)
		}
	}
	f.members()
	f.location()
	f.balancer()
	f.users()
	f.daemons()
	if limits := c.limitFindings(); len(limits) > 0 && !RanBefore(c) {
		f.addNew(limits)
	}
	return f.Findings
}

// named adds a mistake if a name breaks a naming rule.
func (c *checker) named(at strictyaml.Path, rule func(string) (message, fix string), name string) {
	if message, fix := rule(name); message != "" {
		c.Add("", at, message, fix)
	}
}

func (c *checker) members() {
	root := strictyaml.Path{"members"}
	// A host without a certificate has not joined yet. Joining also stores the members.
	const join = "run `roster agent join -` first, with a token from `roster token create agent`"
	if len(c.Members) == 0 {
		fix := "list some members' API addresses, as `members: [10.0.0.1:7401]`"
		if c.TLS.IsZero() {
			fix = join + "; if the cluster has no authority of its own, " + fix
		}
		c.add(root, fix, "no member to talk to")
	}
	for i, m := range c.Members {
		if err := hostport.Check(m); err != nil {
			why := diagnosis.Read(err.Error(), nil).OrFix("write host:port")
			c.add(root.Item(i), why.Fix, "%s", why.Cause)
			continue
		}
		if c.TLS.IsZero() && !hostport.IsLoopback(m) {
			c.add(root.Item(i), join+"; with an external authority, give `tls` with ca, cert and key (`roster certs` makes them)", "%s is not on this host and there is no TLS", m)
		}
	}
}

// location checks the region, zone and labels, which a pool's `where` can select.
func (c *checker) location() {
	root := strictyaml.Path{}
	for _, one := range []struct{ key, value string }{{"region", c.Claims.GetRegion()}, {"zone", c.Claims.GetZone()}} {
		if one.value != "" {
			c.named(root.To(one.key), naming.LabelValue, one.value)
		}
	}
	for key, value := range c.Claims.GetLabels() {
		at := root.To("labels").To(key)
		if message, fix := naming.NodeLabelKey(key); message != "" {
			c.AddKey("", at, message, fix)
		}
		c.named(at, naming.LabelValue, value)
	}
}

func (c *checker) daemons() {
	root := strictyaml.Path{"daemons"}
	names, services, taken := make(map[string]bool), make(map[string]bool), make(map[string]owner)
	for i, d := range c.Daemons {
		at, name := root.Item(i), NameOf(d)
		switch {
		case names[name]:
			c.add(at.To("name"), "give each a `name`; do not change it later, since the agent's records of the daemon go by it", "two daemons have the name %q", name)
		case name != "":
			c.named(at.To("name"), naming.Plain, name)
		}
		names[name] = true
		if len(d.GetServices()) == 0 {
			c.add(at.To("services"), "list what it can serve, as `services: [{name: imap, endpoints: [{host: ADDRESS, port: 143}]}]`", "daemon %s has no service", name)
		}
		c.preset(d, at)
		c.routesMail(d, at)
		c.checkParts(d, at)
		c.driver(d, at)
		c.configFiles(d, at)
		c.certificate(d, at)
		c.sender(d, at.To("sender"))
		for j, s := range d.GetServices() {
			at := at.To("services").Item(j)
			switch {
			case s.GetName() == "smtp":
				c.add(at.To("name"), "name smtp-inbound and smtp-outbound, each with its endpoints", "`smtp` stands for two services")
			case services[s.GetName()]:
				c.add(at.To("name"), "list it in one daemon, once, with all of its endpoints", "service %s is listed twice", s.GetName())
			default:
				c.named(at.To("name"), naming.Plain, s.GetName())
			}
			services[s.GetName()] = true
			c.endpoints(d, s, at, taken)
			c.metrics(s, at)
		}
	}
	c.needs()
	c.neverStop(slices.Sorted(maps.Keys(services)))
}

func (c *checker) neverStop(services []string) {
	for i, name := range c.NeverStop {
		at := strictyaml.Path{"never_stop"}.Item(i)
		if !slices.Contains(services, name) {
			c.add(at, orNearest(name, services, "name services of this file"), "there is no service %q in this file", name)
		} else if slices.Index(c.NeverStop, name) < i {
			c.add(at, "keep one of them", "service %s is listed twice", name)
		}
	}
}

// preset checks the name of the preset, and the settings that a preset cannot
// provide.
func (c *checker) preset(d *filev1.DaemonConfig, at strictyaml.Path) {
	names := PresetNames()
	switch {
	case d.GetPreset() == "":
	case !slices.Contains(names, d.GetPreset()):
		c.add(at.To("preset"), orNearest(d.GetPreset(), names, "use one of "+strings.Join(names, ", ")+", or leave it out"), "there is no preset %q", d.GetPreset())
	case d.GetStorage() == "" && keepsMailboxes(d):
		c.lacksStorage(d, at)
	}
}

// lacksStorage adds the mistake of a daemon that has mailboxes, and no `storage`.
func (c *checker) lacksStorage(d *filev1.DaemonConfig, at strictyaml.Path) {
	c.add(at.To("storage"), "say `storage: local` where mailboxes are on this host alone, else give the store that other nodes reach too a name, as `storage: nfs-1`",
		"daemon %s does not say where its mailboxes are", NameOf(d))
}

// needsStorage reports whether one of the agent's drivers runs a daemon with real mailboxes.
func (c Config) needsStorage(d *filev1.DaemonConfig) bool {
	_, isKnown := driverKinds[d.GetDriver()]
	isReal := isKnown && d.GetDriver() != DriverBuiltin && c.Drivers[NameOf(d)] == nil
	return isReal && slices.ContainsFunc(d.GetServices(), func(s *filev1.ServiceConfig) bool { return traits.Of(s.GetName()).HasMailboxes() })
}

// driver checks the driver of a daemon and the driver's section.
func (c *checker) driver(d *filev1.DaemonConfig, at strictyaml.Path) {
	if c.Drivers[NameOf(d)] != nil {
		return
	}
	names := slices.Sorted(maps.Keys(driverKinds))
	kind, ok := driverKinds[d.GetDriver()]
	switch {
	case d.GetDriver() == "" && d.GetPreset() != "": // preset has reported the unknown name
		return
	case d.GetDriver() == "":
		c.add(at.To("driver"), "say `driver: process`", "daemon %s has no driver", NameOf(d))
		return
	case !ok:
		c.add(at.To("driver"), orNearest(d.GetDriver(), names, "use one of "+strings.Join(names, ", ")), "there is no driver %q", d.GetDriver())
		return
	case kind.check != nil && section(d, d.GetDriver()) == nil:
		c.add(at.To(d.GetDriver()), "give it with at least "+kind.need, "daemon %s has no `%s`", NameOf(d), d.GetDriver())
	case kind.check != nil:
		c.Under(at.To(d.GetDriver()), kind.check(d))
		c.queue(d, at)
	case d.GetDriver() == DriverExternal:
		c.queue(d, at)
	}
	c.otherSections(d, at)
}

// otherSections checks the sections that do not belong to the driver of a daemon.
func (c *checker) otherSections(d *filev1.DaemonConfig, at strictyaml.Path) {
	own := softwareOf(d)
	for _, name := range slices.Sorted(maps.Keys(driverKinds)) {
		if own.wraps && name == own.name {
			c.Under(at.To(name), driverKinds[name].check(d))
		} else if name != d.GetDriver() && section(d, name) != nil {
			c.add(at.To(name), "say `driver: "+name+"`, or remove `"+name+"`", "driver %q does not read it", d.GetDriver())
		}
	}
}

// queue requires a command that counts queued mail. Without it, Roster could
// stop a daemon that still has mail to deliver.
func (c *checker) queue(d *filev1.DaemonConfig, at strictyaml.Path) {
	queuesMail := slices.ContainsFunc(d.GetServices(), func(s *filev1.ServiceConfig) bool { return traits.Of(s.GetName()).Queues })
	if !queuesMail || softwareOf(d).wraps || IsSharedStorage(d.GetStorage()) {
		return
	}
	if d.GetDriver() == DriverExternal {
		c.add(at.To("driver"), "use `driver: exec` with `queue`; `roster agent discover` prints such an entry for a Postfix in a container", "nothing counts the messages that wait in daemon %s", NameOf(d))
	} else if command, has := Commands(d)["queue"]; has && len(command) == 0 {
		c.add(at.To(d.GetDriver()), "give `queue`, a command that prints their number; for a server that never keeps mail, `queue: [echo, \"0\"]`",
			"nothing counts the messages that wait in daemon %s, so Roster could stop it with mail in its queue", NameOf(d))
	}
}

// owner is the daemon, service and path that use an address.
type owner struct{ daemon, service, path string }

func (c *checker) endpoints(d *filev1.DaemonConfig, s *filev1.ServiceConfig, at strictyaml.Path, taken map[string]owner) {
	web := traits.Of(s.GetName()).Web
	for i, e := range s.GetEndpoints() {
		at := at.To("endpoints").Item(i)
		ip := net.ParseIP(e.GetHost())
		switch {
		case net.ParseIP(strings.Trim(e.GetHost(), "[]")) != nil && ip == nil:
			c.add(at.To("host"), "write "+strings.Trim(e.GetHost(), "[]"), "%q has brackets, which only host:port needs", e.GetHost())
		case e.GetHost() == "" || strings.ContainsAny(e.GetHost(), " /[]:") && ip == nil:
			c.add(at.To("host"), "give the address or the name that clients dial", "%q is not a host", e.GetHost())
		case ip != nil && ip.IsUnspecified():
			c.add(at.To("host"), "give the address that clients dial, not the one that the daemon binds", "%s is every address", e.GetHost())
		}
		if e.GetPort() == 0 || e.GetPort() > 65535 {
			c.add(at.To("port"), "use 1 to 65535", "%d is not a port", e.GetPort())
		}
		address := hostport.Join(e.GetHost(), e.GetPort())
		// Two services of one daemon may share a port if their paths differ.
		if other, ok := taken[address]; ok && (other.daemon != NameOf(d) || other.path == e.GetPath() || d.GetDriver() == DriverBuiltin) {
			c.add(at, "give each endpoint an address of its own, or a path of its own in the same daemon", "%s is an endpoint of %s already", address, other.service)
		}
		taken[address] = owner{NameOf(d), s.GetName(), e.GetPath()}
		if e.GetPath() != "" && (!web || !strings.HasPrefix(e.GetPath(), "/")) {
			c.add(at.To("path"), "only jmap, webdav and exchange have one, and it begins with /", "path %q", e.GetPath())
		}
		if e.GetTls() == v1.Tls_TLS_STARTTLS && web {
			c.add(at.To("tls"), "use implicit or none", "HTTP has no STARTTLS")
		}
		if d.GetDriver() == DriverBuiltin && c.Drivers[NameOf(d)] == nil && e.GetTls() > v1.Tls_TLS_NONE {
			c.add(at.To("tls"), "remove it", "the builtin driver's servers speak no TLS")
		}
	}
}

// orNearest puts "did you mean X?" before fix, if a candidate X is similar to word.
func orNearest(word string, candidates []string, fix string) string {
	if near, ok := spelling.Nearest(strings.ToLower(word), candidates); ok {
		return "did you mean " + near + "? Else " + fix
	}
	return fix
}
