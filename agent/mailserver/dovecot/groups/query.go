package groups

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"roster/agent/mailserver/dovecot/doveconf"
)

// query is what the text of a passdb or userdb shows about its answers.
type query struct {
	// condition selects the accounts: SQL after FROM, an LDAP filter, or a file.
	condition string
	// renames is true if the answer may have another name than the question.
	renames bool
	// clientTest is a field that tests the connection itself, or "".
	clientTest string
}

// queries keeps the query of each database, so that one review reads each file once.
type queries map[string]query

var (
	nameField   = regexp.MustCompile(`(?m)(^|[\s,=/])(user|username|domain) *([,=]|$)`)
	clientField = regexp.MustCompile(`allow_real_nets|check_client_\w*fp`)
	variable    = regexp.MustCompile(`%\{[^}]*\}|%[A-Z\d.]*[a-z]`)
)

func (read queries) of(db database, around settings) query {
	key := fmt.Sprint(db)
	if _, known := read[key]; !known {
		read[key] = readQuery(db, around)
	}
	return read[key]
}

// readQuery knows the keys of both series. 2.3 has the queries in the file that args names.
func readQuery(db database, around settings) (q query) {
	set, fields := db.Settings, db.fields()
	var text string
	switch driver := cmp.Or(set["driver"], db.Name); driver {
	case "sql":
		key := map[string]string{"passdb": "password_query", "userdb": "user_query"}[db.Kind]
		text = cmp.Or(set.first("query", "sql_query"), around[db.Kind+"_sql_query"], doveconf.ReadFile(set["args"])[key])
		q = parseSQL(text)
	case "ldap":
		file, prefix := settings(doveconf.ReadFile(set["args"])), strings.TrimSuffix(db.Kind, "db")
		q.condition = cmp.Or(set.first("filter", "ldap_filter"), around[db.Kind+"_ldap_filter"], file[prefix+"_filter"])
		fields += file[prefix+"_attrs"]
	case "passwd-file":
		args := set["args"]
		q.condition = cmp.Or(set.first("passwd_file_path", "path"), around["passwd_file_path"], args[strings.LastIndex(args, " ")+1:])
		text = doveconf.ReadAll(variable.ReplaceAllString(q.condition, "*"))
		q.renames = fileRenames(db.Kind, text)
	case "static":
		fields += set["args"]
	case "lua", "dict", "checkpassword": // the config does not show what they return
		q = query{condition: driver, renames: true}
	}
	q.renames = q.renames || nameField.MatchString(fields)
	if text += fields; strings.Contains(text, "_real_") || strings.Contains(text, "check_client") { // a pattern is slow in a large file
		q.clientTest = clientField.FindString(text)
	}
	return q
}

// fields returns the fields that the config itself adds to an answer, in lines.
func (db database) fields() string {
	text := db.Settings["default_fields"] + "\n" + db.Settings["override_fields"] + "\n"
	for _, key := range slices.Sorted(maps.Keys(db.Settings)) {
		if strings.Contains(key, "fields/") {
			text += key + "\n"
		}
	}
	return text
}

var (
	userdbName = regexp.MustCompile(`[: ]userdb_(user|username|domain)=`)
	passdbName = regexp.MustCompile(`[: ](user|username|domain)=`)
)

// fileRenames reports whether a passwd-file renames a user. As a passdb, it must do so in each line
// that renames for the userdb.
func fileRenames(kind, text string) (renames bool) {
	for line := range strings.Lines(text) {
		hasName := strings.Contains(line, "userdb_user") || strings.Contains(line, "userdb_domain")
		if !hasName || strings.HasPrefix(line, "#") || !userdbName.MatchString(line) {
			continue
		}
		if kind == "passdb" && !passdbName.MatchString(line) {
			return false
		}
		renames = true
	}
	return renames
}
