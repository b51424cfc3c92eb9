package dovecot

import (
	"cmp"
	"slices"
	"strings"

	"roster/agent/mailserver/dovecot/doveconf"
	"roster/internal/health/checkpart"
	"roster/internal/slice"
)

// databaseSetup has the operator's databases, as the agent's lookups meet them. A lookup without a login runs
// code that many platforms never use. It may always fail there, or crash a process, so the config decides what
// is asked.
type databaseSetup struct {
	// Socket is the path of auth-userdb.
	Socket           string
	passdbs, userdbs []database
	hasCache         bool
}

// database is a passdb or a userdb.
type database struct {
	driver string
	// takesAnyName is true for a static userdb with allow_all_users.
	takesAnyName bool
	// onlyAdds is true for a userdb that is skipped for a name that no earlier one has.
	onlyAdds bool
	// onlyBinds is true if a login binds to LDAP without a search.
	onlyBinds bool
	// file is the path of a passwd-file. It may have variables.
	file string
	// servers has the places at which its MySQL or MariaDB may listen.
	servers []sqlServer
}

// readDatabases returns the setup of a config. In Dovecot 2.3, it also reads the files of the databases.
func readDatabases(socket string, config *doveconf.Section) databaseSetup {
	hasCache := strings.ContainsAny(config.Get("auth_cache_size"), "123456789")
	return databaseSetup{Socket: socket, passdbs: readKind(config, "passdb"), userdbs: readKind(config, "userdb"), hasCache: hasCache}
}

// cachesPasswords reports whether Dovecot remembers the answers of a passdb. It never does for a passwd-file.
func (s databaseSetup) cachesPasswords() bool {
	return s.hasCache && slices.ContainsFunc(s.passdbs, func(db database) bool { return db.driver != "passwd-file" })
}

func readKind(config *doveconf.Section, kind string) (all []database) {
	blocks := config.Each(kind)
	for _, filter := range config.Each("protocol") {
		if protocol, negated := strings.CutPrefix(filter.Name, "!"); (protocol == "doveadm") != negated {
			blocks = slices.Concat(filter.Each(kind), blocks)
		}
	}
	for _, block := range blocks {
		isOfRoster := strings.HasPrefix(cmp.Or(block.Name, block.Get("name")), "roster-") // the guard of `users`
		if !isOfRoster && block.Get("master") != "yes" {
			all = append(all, readDatabase(config, block))
		}
	}
	return all
}

func readDatabase(config, block *doveconf.Section) database {
	db := database{driver: cmp.Or(block.Get("driver"), block.Name)} // in 2.4, the default is the block's name
	args := block.Get("args")                                       // only 2.3 has it
	db.onlyAdds = block.Get("skip") == "notfound"
	switch db.driver {
	case "static":
		words := strings.Fields(strings.ToLower(args))
		db.takesAnyName = slices.Contains(words, "allow_all_users=yes") || slices.Contains(words, "allow_all_users") ||
			setting(config, block, "userdb_static_allow_all_users") == "yes"
	case "passwd-file":
		db.file = setting(config, block, "passwd_file_path")
		if words := strings.Fields(args); len(words) > 0 {
			db.file = words[len(words)-1]
		}
	case "ldap":
		db.onlyBinds = cmp.Or(doveconf.ReadFile(args)["auth_bind_userdn"], setting(config, block, "passdb_ldap_bind_userdn")) != ""
	case "sql":
		db.servers = slices.Concat(serversInFile(doveconf.ReadFile(args)), serversInBlocks(config, block))
	}
	return db
}

// setting returns a setting of Dovecot 2.4. A block may leave out the first words of its name.
func setting(config, block *doveconf.Section, name string) string {
	for short, more := name, true; more; _, short, more = strings.Cut(short, "_") {
		if value := block.Get(short); value != "" {
			return value
		}
	}
	return config.Get(name)
}

// asksPassdbs reports whether a userdb finds out whether a name exists by a lookup of its password.
func (db database) asksPassdbs() bool { return db.driver == "static" && !db.takesAnyName }

// hasUsers reports whether a userdb has users of its own.
func (db database) hasUsers() bool { return db.driver != "static" && db.driver != "prefetch" }

const useLogin = "to try logins, write `user` and `password_file` under `check`, or run `roster verify`"

// UserLookup returns nil if an invented name tests the userdbs. Otherwise it returns a checkpart.ErrNotTried.
func (s databaseSetup) UserLookup(asRoot bool) error {
	asked := slice.Filter(s.userdbs, func(db database) bool { return !db.onlyAdds })
	switch {
	case !slices.ContainsFunc(asked, database.hasUsers):
		return checkpart.NotTried("no userdb has users of its own, so only the passdbs know them; %s", useLogin)
	case slices.ContainsFunc(asked, database.asksPassdbs):
		return checkpart.NotTried("a static userdb would look up a password for each new name; %s", useLogin)
	case !asRoot && slices.ContainsFunc(asked, func(db database) bool { return db.takesAnyName }):
		return checkpart.NotTried("a static userdb knows every name, and tells only root; that needs an active agent that runs as root")
	}
	return nil
}

// MayLookUpRealUser reports whether the userdbs describe a user without a login, and without asking a passdb.
func (s databaseSetup) MayLookUpRealUser() bool {
	describes := func(db database) bool { return db.hasUsers() || db.takesAnyName }
	return slices.ContainsFunc(s.userdbs, describes) && !slices.ContainsFunc(s.userdbs, database.asksPassdbs)
}

// HasManyFiles reports whether the name decides which passwd-file is read.
func (s databaseSetup) HasManyFiles() bool {
	return slices.ContainsFunc(slices.Concat(s.passdbs, s.userdbs), func(db database) bool { return strings.Contains(db.file, "%") })
}

// MayFailForOneDomain reports whether a lookup in another domain says more about a failure. It does not with one
// file for all: after a failure, Dovecot may answer from its memory for the rest of the second.
func (s databaseSetup) MayFailForOneDomain() bool {
	hasFile := slices.ContainsFunc(slices.Concat(s.passdbs, s.userdbs), func(db database) bool { return db.file != "" })
	return !hasFile || s.HasManyFiles()
}

// MayList reports whether a listing of the users may succeed.
func (s databaseSetup) MayList() bool {
	return !slices.ContainsFunc(s.userdbs, func(db database) bool { return db.driver == "static" })
}

var (
	// answering are the passdbs that are known to answer without a login. SQL is not among them: Dovecot 2.3.19
	// crashes in that lookup while its server is away.
	answering = []string{"passwd-file", "ldap", "passwd", "shadow"}
	// idle are those that ask nothing without a login.
	idle = []string{"pam", "bsdauth", "imap", "oauth2", "static"}
)

// PasswordLookup returns nil if an invented name tests all passdbs, and a checkpart.ErrPartly if it tests
// some. Otherwise it returns a checkpart.ErrNotTried.
func (s databaseSetup) PasswordLookup(asRoot bool) error {
	var tested, untested string
	for _, db := range s.passdbs {
		switch {
		case slices.Contains(idle, db.driver):
			untested = db.driver
		case slices.Contains(answering, db.driver) && !db.onlyBinds:
			tested = db.driver
		default:
			return checkpart.NotTried("the passdb %s may fail or crash in a lookup without a login; %s", db.driver, useLogin)
		}
	}
	switch {
	case tested == "":
		return checkpart.NotTried("no passdb answers without a login; %s", useLogin)
	case !asRoot: // Dovecot would log an error each time
		return checkpart.NotTried("that needs an active agent that runs as root")
	case untested != "":
		return checkpart.Partly("the passdb %s answers, and %s answers only a login", tested, untested)
	}
	return nil
}
