package groups

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"roster/agent/mailserver/dovecot/doveconf"
	"roster/internal/diagnosis"
	"roster/proto/atomicfile"
)

//go:embed include.tmpl
var includeText string

var includeTemplate = template.Must(template.New("").Parse(includeText))

// refusal is the reason in the answer for a user of another node. The preset's check knows it too.
const refusal = "roster-user-is-on-another-node"

// awayPrefix begins the names of the passdbs that find a user of another node by the name alone.
const awayPrefix = "roster-away-"

// database is a passdb or a userdb.
type database struct {
	Kind, Name string
	Settings   settings
}

func (db database) findsAway() bool { return strings.HasPrefix(db.Name, awayPrefix) }

// isNewer reports whether a database may be missing from the include that a running Dovecot has loaded.
func (db database) isNewer() bool { return db.findsAway() || db.Name == "roster-end" }

// databases returns Roster's passdbs and userdbs. None of them can accept a login, or open a user, that
// the operator's databases have not accepted. Unless they separate the test group, they are those of 0.5.0.
func (s *Server) databases(series string, own netip.AddrPort, separates bool) []database {
	p := own.Port()
	loginPorts := fmt.Sprintf("(%d|%d|%d|%d)", p, p+1, p+2, p+3)
	name, domain, wholeName := "%{user | md5 | hexlify(2)}", "%{user | domain | md5 | hexlify(2)}", "%{user | md5 | hexlify(32)}"
	entry := ".%{protocol}.%{real_local_port | if('~', '^" + loginPorts + "$', 'peer', 'client')}" +
		"%{real_local_port | concat('/', real_remote_ip) | if('~', '^" + loginPorts + "/" + own.Addr().String() + "$', '.self', '')}"
	refuse := settings{"static_allow_all_users": "yes", "userdb_fields/tempfail": "yes", "userdb_fields/reason": refusal}
	protocol := "%{protocol}"
	if series == series23 {
		protocol, wholeName = "%s", "%Mu"
		name, domain, entry = "%2Mu", "%2Md", ".%s.%{if;%{real_lport};~;^"+loginPorts+"$;%{if;%{real_rip};eq;%{real_lip};peer.self;peer};client}"
		refuse = settings{"args": "tempfail allow_all_users=yes reason=" + refusal}
	}
	lookup := func(file, key string) settings {
		if series == series23 {
			return settings{"driver": "passwd-file", "args": "username_format=" + key + " " + s.path(file)}
		}
		return settings{"driver": "passwd-file", "auth_username_format": key, "passwd_file_path": s.path(file), "use_cache": "no"}
	}
	db := func(kind, name string, more settings) database {
		all := settings{"driver": "static", "skip": "notfound", "result_success": "return-ok", "result_failure": "continue", "result_internalfail": "continue"}
		if kind == "passdb" { // they only add fields, and never succeed
			all["skip"], all["result_success"] = "unauthenticated", "return-fail"
		}
		maps.Copy(all, more)
		if series == series23 {
			all["name"] = name
		}
		return database{kind, name, all}
	}
	// An account that cannot log in still gets mail. These passdbs find each name whose group is on another
	// node, so that the later ones route it. They never see a login, or the names of the agent's checks.
	away := func(grouping, group string) database {
		set := lookup(routesFile, grouping+"-"+group+"."+protocol+".away")
		set["skip"], set["result_success"] = "authenticated", "continue-ok"
		set["username_filter"] = "!" + inventedUser + "* !roster-name-* !roster-domain-*"
		if series == series23 {
			set["mechanisms"] = "none,none" // a single "none" would exclude lookups too
		} else {
			set["mechanisms_filter"] = "lookup"
		}
		return db("passdb", awayPrefix+grouping, set)
	}
	end := lookup(routesFile, "end")
	if series != series23 {
		end["mechanisms_filter"] = "login plain" // for CRAM-MD5, 2.4 would take its empty password as the user's
	}
	keyOf := func(kind, grouping, group string) string {
		if separates {
			group += suffixField(series, kind, grouping)
		}
		return grouping + "-" + group
	}
	suffixes := lookup(ownedFile, testsKey(series))
	suffixes["result_success"] = "continue-ok"
	all := []database{
		db("userdb", testsDatabase, suffixes),
		db("userdb", "roster-name", lookup(ownedFile, "roster-"+keyOf("userdb", "name", name))),
		db("userdb", "roster-domain", lookup(ownedFile, "roster-"+keyOf("userdb", "domain", domain))),
		db("userdb", "roster-refuse", refuse),
		away("name", name),
		away("domain", domain),
		away("test", wholeName),
		db("passdb", testsDatabase, lookup(routesFile, testsKey(series))),
		db("passdb", "roster-name", lookup(routesFile, keyOf("passdb", "name", name)+entry)),
		db("passdb", "roster-domain", lookup(routesFile, keyOf("passdb", "domain", domain)+entry)),
		// The last passdb must not return noauthenticate: 2.3 would fail each login, and 2.4 would report an internal
		// error if a master user names an unknown user. This one leaves the result as it is.
		// A static one would not: for CRAM-MD5, it replaces the password.
		db("passdb", "roster-end", end),
	}
	if separates {
		return all
	}
	return slices.DeleteFunc(all, func(db database) bool { return db.Name == testsDatabase || db.Name == awayPrefix+"test" })
}

// writeInclude writes Roster's part of Dovecot's config, unless the file has it.
func (s *Server) writeInclude(installed doveconf.Program) error {
	own, err := parseAddress(s.cfg.Address)
	if err != nil || s.cfg.ReadOnly {
		return err
	}
	ports := make(map[string]int)
	for i, p := range protocols {
		ports[p.service] = int(own.Port()) + i
	}
	series, separates := installed.Series, s.includeSeparates()
	values := map[string]any{"Series": series, "Host": own.Addr(), "Ports": ports, "Databases": s.databases(series, own, separates)}
	if separates { // so the include of 0.5.0 changes only once
		values["Peers"], values["KeepsSessions"] = s.peersFile(), installed.KeepsSessions
	}
	if err := s.createPeersFile(series); err != nil {
		return err
	}
	var text strings.Builder
	if err := includeTemplate.Execute(&text, values); err != nil {
		return err
	}
	quotaPath := filepath.Join(filepath.Dir(s.cfg.Include), quotaInclude)
	return cmp.Or(writeConfig(quotaPath, quotaIncludeText(series, own)), writeConfig(s.cfg.Include, text.String()))
}

func writeConfig(path, text string) error {
	if was, _ := os.ReadFile(path); string(was) == text {
		return nil
	}
	if err := atomicfile.WritePublic(path, []byte(text)); err != nil {
		return diagnosis.Errorf("write Roster's part of Dovecot's config: %w; fix: let the agent write to its data folder", err)
	}
	return nil
}

// Lines returns what the operator must add to Dovecot's config. Both series take the same lines.
func (s *Server) Lines(context.Context) []string {
	return []string{
		"# In each passdb and each userdb (in a master passdb, write continue):",
		"result_success = continue-ok",
		"# With several, add skip = authenticated to the later passdbs, and skip = found to the later userdbs.",
		"# In a new file doveadm-password.conf of mode 0600, with one secret for all nodes:",
		"doveadm_password = SECRET",
		"# At the end of dovecot.conf:",
		"!include_try doveadm-password.conf",
		"!include " + s.cfg.Include,
	}
}
