package fakestalwart

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// defaults has the properties of some kinds in 1.x, each with the value of an object that does not set it.
// The fake refuses other properties in these kinds, and takes any in other kinds.
var defaults = mustParse(`{
	"x:Account": {"@type": "User", "name": "", "domainId": "", "description": null, "roles": {"@type": "User"},
		"credentials": {}, "permissions": {"@type": "Inherit"}, "memberTenantId": null},
	"x:BlobStore": {"@type": "Default", "path": null},
	"x:Certificate": {"certificate": null, "privateKey": null, "subjectAlternativeNames": {}, "notValidAfter": null},
	"x:ClusterRole": {"name": "", "description": null, "tasks": {"@type": "EnableAll"}, "listeners": {"@type": "EnableAll"}},
	"x:Coordinator": {"@type": "Disabled", "url": null, "addresses": null},
	"x:Domain": {"name": "", "certificateManagement": {"@type": "Manual"}, "dkimManagement": null},
	"x:Http": {"allowedEndpoints": {"match": {}, "else": "200"}, "rateLimitAnonymous": null, "rateLimitAuthenticated": null},
	"x:Imap": {"allowPlainTextAuth": false, "maxConcurrentConnections": 16, "idleTimeout": 1800000},
	"x:IndexQueueStatus": {"partition": 0, "queuedUpdates": 0, "queuedDeletions": 0},
	"x:InMemoryStore": {"@type": "Default", "url": null},
	"x:Jmap": {"pushShardsTotal": 1, "pushThrottle": 1000},
	"x:MtaConnectionStrategy": {"name": "", "ehloHostname": null, "localIps": {}},
	"x:MtaInboundThrottle": {"enable": true, "description": "", "key": {}, "match": {"match": {}, "else": "true"}, "rate": null},
	"x:MtaMilter": {"host": "", "port": 11332, "stages": {}, "enable": {"match": {}, "else": "true"}},
	"x:MtaOutboundStrategy": {"route": {"match": {}, "else": "'mx'"}, "connection": {"match": {}, "else": "'default'"}},
	"x:MtaRoute": {"@type": "Mx", "name": "", "ipLookupStrategy": "v4ThenV6", "host": "", "port": 25, "protocol": "smtp",
		"implicitTls": false, "allowInvalidCerts": false, "auth": null},
	"x:MtaStageRcpt": {"allowRelaying": {"match": {}, "else": "!is_empty(authenticated_as)"}},
	"x:NetworkListener": {"name": "", "protocol": "smtp", "bind": {}, "useTls": true, "implicitTls": false, "overrideProxyTrustedNetworks": {}},
	"x:SpamPyzor": {"enable": false, "host": "public.pyzor.org"},
	"x:SystemSettings": {"defaultHostname": "", "defaultDomainId": null, "defaultCertificateId": null, "proxyTrustedNetworks": {}}
}`)

// namesOf016 has, by kind, the names that 0.16 has for properties at any depth.
var namesOf016 = map[string]map[string]string{
	"x:Imap":                  {"maxConcurrentConnections": "maxConcurrent", "idleTimeout": "timeoutIdle"},
	"x:MtaConnectionStrategy": {"localIps": "sourceIps", "localIp": "sourceIp"},
	"x:MtaMilter":             {"host": "hostname"},
	"x:MtaRoute":              {"host": "address", "auth": "authSecret"},
	"x:NetworkListener":       {"implicitTls": "tlsImplicit"},
}

var unknownProperty = object{"type": "invalidPatch", "description": "Invalid key for object"}

func mustParse(text string) (all map[string]object) {
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		panic(err)
	}
	return all
}

func isSingleton(kind string) bool {
	return slices.Contains(strings.Fields("x:BlobStore x:Coordinator x:Exchange x:Http x:Imap x:InMemoryStore x:Jmap x:MtaOutboundStrategy x:MtaStageRcpt x:SpamPyzor x:SystemSettings"), kind)
}

// names returns the names that this process has for the properties of a kind, where they differ from 1.x.
func (p *Process) names(kind string) map[string]string {
	switch {
	case kind == "x:NetworkListener" && p.has(RenamedListeners):
		return map[string]string{"implicitTls": "tlsMode"}
	case p.is016:
		return namesOf016[kind]
	}
	return nil
}

// shown returns an object as a get has it: with defaults, with this process's names, and with only the
// properties that were asked for. As in Stalwart, an unknown name is no error.
func (p *Process) shown(kind string, o object, properties []string) object {
	all := object{}
	maps.Copy(all, defaults[kind])
	for key, value := range o {
		usual, inner := all.inner(key), o.inner(key)
		if _, isExpression := usual["else"]; isExpression && inner != nil {
			value = map[string]any{"match": orEmpty(inner.inner("match")), "else": inner["else"]}
		}
		all[key] = value
	}
	all = renamed(all, p.names(kind))
	for _, address := range all.inner(cmp.Or(p.names(kind)["localIps"], "localIps")) {
		if address, is := address.(map[string]any); is && address["ehloHostname"] == nil {
			address["ehloHostname"] = nil
		}
	}
	if properties != nil {
		maps.DeleteFunc(all, func(key string, _ any) bool { return key != "id" && !slices.Contains(properties, key) })
	}
	return all
}

func orEmpty(o object) map[string]any {
	if o == nil {
		return map[string]any{}
	}
	return o
}

// stored returns a new object or a patch with the names of 1.x. It returns nil for a name that this process lacks.
func (p *Process) stored(kind string, o object) object {
	known, back := renamed(defaults[kind], p.names(kind)), map[string]string{}
	for path := range o {
		key, _, _ := strings.Cut(path, "/")
		if _, has := known[key]; !has && len(known) > 0 {
			return nil
		}
	}
	for name, own := range p.names(kind) {
		back[own] = name
	}
	return renamed(o, back)
}

// renamed returns a copy of an object with other names for some properties.
func renamed(o object, names map[string]string) object {
	next := object{}
	for key, value := range o {
		if inner, is := value.(map[string]any); is {
			value = map[string]any(renamed(inner, names))
		}
		next[cmp.Or(names[key], key)] = value
	}
	return next
}
