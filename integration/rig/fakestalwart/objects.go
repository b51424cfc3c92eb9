package fakestalwart

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// objects are the settings and the accounts, with the names of 1.x: by type, then by id.
// A type with only one object calls it "singleton".
type objects map[string]map[string]object

type object map[string]any

func (o object) text(key string) string { text, _ := o[key].(string); return text }

// set returns the members of a JSON set, {"a":true,"b":true}, sorted.
func (o object) set(key string) []string {
	members, _ := o[key].(map[string]any)
	return slices.Sorted(maps.Keys(members))
}

// byNumber sorts numbers that are written as text.
func byNumber(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }

func (o object) inner(key string) object { inner, _ := o[key].(map[string]any); return inner }

// create stores an object under a new id.
func (o *objects) create(kind string, value object) (id string) {
	if *o == nil {
		*o = objects{}
	}
	if (*o)[kind] == nil {
		(*o)[kind] = map[string]object{}
	}
	next := 1
	if kind == "x:ClusterRole" { // a deleted role's id is not used again
		next = int(time.Now().UnixMicro())
	}
	for id := range (*o)[kind] {
		if n, err := strconv.Atoi(id); err == nil {
			next = max(next, n+1)
		}
	}
	id = strconv.Itoa(next)
	(*o)[kind][id] = value
	return id
}

// update changes the named fields of an object, if it exists. Singletons always do.
func (o *objects) update(kind, id string, patch object) bool {
	if id == "singleton" && (*o)[kind] == nil {
		if *o == nil {
			*o = objects{}
		}
		(*o)[kind] = map[string]object{id: {}}
	}
	if (*o)[kind][id] == nil {
		return false
	}
	for path, value := range patch {
		at, keys := (*o)[kind][id], strings.Split(path, "/")
		for _, key := range keys[:len(keys)-1] {
			if at.inner(key) == nil {
				at[key] = map[string]any{}
			}
			at = at.inner(key)
		}
		at[keys[len(keys)-1]] = value
	}
	return true
}

// list returns the objects of a type in the order of their ids.
func (o objects) list(kind string) (list []object) {
	for _, id := range slices.SortedFunc(maps.Keys(o[kind]), byNumber) {
		entry := object{"id": id}
		maps.Copy(entry, o[kind][id])
		list = append(list, entry)
	}
	return list
}

// addDefaults creates the limits, the tracer and the listeners of a new database if there are none.
func (o *objects) addDefaults() {
	if len((*o)["x:MtaInboundThrottle"]) == 0 {
		add := func(key string, count int, period time.Duration) {
			o.create("x:MtaInboundThrottle", object{"enable": true, "key": map[string]any{key: true},
				"match": map[string]any{"else": "true"}, "rate": map[string]any{"count": count, "period": period.Milliseconds()}})
		}
		add("remoteIp", 5, time.Second)
		add("senderDomain", 25, time.Hour)
	}
	if len((*o)["x:Tracer"]) == 0 {
		o.create("x:Tracer", object{"@type": "Log", "enable": true, "path": "/var/log/stalwart", "prefix": "stalwart.log"})
	}
	if len((*o)["x:NetworkListener"]) > 0 {
		return
	}
	for _, l := range []struct {
		name, protocol string
		port           int
		implicitTLS    bool
	}{
		{"smtp", "smtp", 25, false}, {"submissions", "smtp", 465, true}, {"imaps", "imap", 993, true}, {"pop3s", "pop3", 995, true},
		{"sieve", "manageSieve", 4190, false}, {"https", "http", 443, true}, {"http", "http", 8080, false},
	} {
		o.create("x:NetworkListener", object{"name": l.name, "protocol": l.protocol, "useTls": true, "implicitTls": l.implicitTLS,
			"bind": map[string]any{fmt.Sprintf("[::]:%d", l.port): true}})
	}
}

// unknownHosts returns the settings that name a host which DNS does not know. A milter counts even if it is off.
func (o objects) unknownHosts() problems {
	const unknown = "failed to lookup address information: Name or service not known"
	found := problems{}
	if pyzor := o["x:SpamPyzor"]["singleton"]; pyzor["enable"] == true && strings.HasSuffix(pyzor.text("host"), ".invalid") {
		found["SpamPyzor"] = "Invalid address: " + unknown
	}
	for _, milter := range o.list("x:MtaMilter") {
		if strings.HasSuffix(milter.text("host"), ".invalid") {
			found["MtaMilter"] = unknown
		}
	}
	return found
}

// config makes the config of a process with these variables.
func (o objects) config(env func(string) string) (*config, problems) {
	role := env("STALWART_ROLE")
	errors := o.unknownHosts()
	addresses := func(kind string) (all []string) {
		for _, entry := range o.list(kind) {
			all = append(all, entry.text("address"))
		}
		return all
	}
	http, system := o["x:Http"]["singleton"], o["x:SystemSettings"]["singleton"]
	systemName, _ := os.Hostname()
	c := &config{
		hostname:     cmp.Or(system.text("defaultHostname"), env("STALWART_HOSTNAME"), systemName),
		noRoles:      len(o["x:Authentication"]["singleton"].set("defaultUserRoleIds")) == 0,
		allowed:      errors.networks("x:AllowedIp", addresses("x:AllowedIp")),
		blocked:      errors.networks("x:BlockedIp", addresses("x:BlockedIp")),
		trusted:      errors.networks("x:SystemSettings", system.set("proxyTrustedNetworks")),
		clearLogin:   o["x:Imap"]["singleton"]["allowPlainTextAuth"] == true,
		outbound:     true,
		metrics:      o["x:Metrics"]["singleton"].inner("prometheus").text("@type") == "Enabled",
		imapSessions: 16,
		idleTimeout:  30 * time.Minute,
		blobFolder:   o["x:BlobStore"]["singleton"].text("path"),
		tracers:      o.list("x:Tracer"),
	}
	if certificate := o["x:Certificate"][system.text("defaultCertificateId")]; certificate != nil {
		cert, _ := os.ReadFile(certificate.inner("certificate").text("filePath")) // without them, it makes its own
		key, _ := os.ReadFile(certificate.inner("privateKey").text("filePath"))
		c.cert, c.key = string(cert), string(key)
	}
	if m := o["x:Metrics"]["singleton"].inner("prometheus"); m.text("authUsername") != "" {
		c.metricsLogin = m.text("authUsername") + ":" + m.inner("authSecret").text("secret")
	}
	if ms, set := o["x:Imap"]["singleton"]["idleTimeout"].(float64); set {
		c.idleTimeout = time.Duration(ms) * time.Millisecond
	}
	shards, _ := o["x:Jmap"]["singleton"]["pushShardsTotal"].(float64)
	c.pushShards = int(shards)
	if value, set := o["x:Imap"]["singleton"]["maxConcurrentConnections"]; set {
		most, _ := value.(float64) // null means no limit
		c.imapSessions = int(most)
	}
	c.admin.Name, c.admin.Secret, c.admin.Admin = strings.Cut(env("STALWART_RECOVERY_ADMIN"), ":")
	c.admin.ID = recoveryAccount
	for _, limit := range o.list("x:MtaInboundThrottle") {
		if limit["enable"] == true {
			if limit.inner("key")["remoteIp"] == true {
				c.ipLimit, c.ipLimitIf = true, limit.inner("match").text("else")
			}
			if limit.inner("key")["senderDomain"] == true {
				c.senderLimit, c.senderLimitIf = true, limit.inner("match").text("else")
			}
		}
	}
	c.exchange = o["x:Exchange"]["singleton"]["enable"] == true
	match := http.inner("allowedEndpoints").inner("match")
	for _, index := range slices.SortedFunc(maps.Keys(match), byNumber) {
		entry := match.inner(index)
		c.endpoints = append(c.endpoints, rule{entry.text("if"), entry.text("then")})
	}
	for _, route := range o.list("x:MtaRoute") {
		if route.text("@type") == "Relay" {
			c.smarthost = fmt.Sprintf("%s:%v", route.text("host"), route["port"])
		}
	}

	if env("STALWART_RECOVERY_MODE") == "1" {
		c.listeners = []listener{{name: "http-recovery", protocol: "http", bind: []string{"[::]:" + env("STALWART_RECOVERY_MODE_PORT")}}}
		c.trusted, c.endpoints, c.outbound = nil, nil, false
		c.tracers, c.tasks = toStdout, object{"@type": "DisableAll"}
		return c, errors
	}
	opens := func(string) bool { return true } // also if the role does not exist
	for _, r := range o.list("x:ClusterRole") {
		if r.text("name") == role {
			c.tasks = r.inner("tasks")
			c.outbound = c.performs("outboundMta")
			opens = func(id string) bool { return selects(r.inner("listeners"), "listenerIds", id) }
		}
	}
	if role != "" && c.tasks == nil { // a start only logs this, and a reload fails
		errors["ClusterRole"] = fmt.Sprintf("The role %q does not exist", role)
	}
	for _, l := range o.list("x:NetworkListener") {
		if opens(l.text("id")) {
			c.listeners = append(c.listeners, listener{name: l.text("name"), protocol: strings.ToLower(l.text("protocol")),
				bind: l.set("bind"), implicitTLS: l["implicitTls"] == true, trusted: errors.networks("x:NetworkListener", l.set("overrideProxyTrustedNetworks"))})
		}
	}
	return c, errors
}

// selects reports whether a group of a role, such as EnableSome, has a member.
func selects(group object, key, member string) bool {
	named := slices.Contains(group.set(key), member)
	switch group.text("@type") {
	case "EnableSome":
		return named
	case "DisableSome":
		return !named
	}
	return group.text("@type") != "DisableAll"
}

// directory lists the accounts and domains.
func (o objects) directory() (d directory) {
	domains := map[string]string{}
	for _, domain := range o.list("x:Domain") {
		domains[domain.text("id")] = domain.text("name")
		d.Domains = append(d.Domains, domain.text("name"))
	}
	d.Default = domains[o["x:SystemSettings"]["singleton"].text("defaultDomainId")]
	for _, a := range o.list("x:Account") {
		if a.text("@type") == "Group" {
			continue
		}
		email := a.text("name") + "@" + domains[a.text("domainId")]
		secret := a.inner("credentials").inner("0").text("secret")
		d.Accounts = append(d.Accounts, account{ID: a.text("id"), Name: email, Secret: secret, Emails: []string{email},
			Admin: a.inner("roles").text("@type") == "Admin", From: a.inner("credentials").inner("0").set("allowedIps"),
			Denied: a.inner("permissions").set("disabledPermissions")})
	}
	return d
}

func (p *Process) directory() (directory, error) {
	o, err := load[objects](p.Store, "objects")
	return o.directory(), err
}
