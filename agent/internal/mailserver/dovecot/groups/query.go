package groups

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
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
		text = cmp.Or(set.first("query", "sql_query"), around[db.Kind+"_sql_query"], settingsIn(set["args"])[key])
		q = parseSQL(text)
	case "ldap":
		file, prefix := settingsIn(set["args"]), strings.TrimSuffix(db.Kind, "db")
		q.condition = cmp.Or(set.first("filter", "ldap_filter"), around[db.Kind+"_ldap_filter"], file[prefix+"_filter"])
		fields += file[prefix+"_attrs"]
	case "passwd-file":
		args := set["args"]
		q.condition = cmp.Or(set.first("passwd_file_path", "path"), around["passwd_file_path"], args[strings.LastIndex(args, " ")+1:])
		text = readAll(variable.ReplaceAllString(q.condition, "*"))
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

// readAll returns the text of the files that match a pattern. Dovecot itself reports one that is missing.
func readAll(pattern string) string {
	var all strings.Builder
	paths, _ := filepath.Glob(pattern)
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		all.Write(append(text, '\n'))
	}
	return all.String()
}

var (
	continued = regexp.MustCompile(`\\[ \t]*\n`)
	comment   = regexp.MustCompile(`(?m)(^|[ \t])#.*`)
	included  = regexp.MustCompile(`(?m)^[ \t]*!include(_try)?[ \t]+\S+`)
)

// settingsIn reads a file such as dovecot-sql.conf.ext, and those that it includes itself.
func settingsIn(path string) settings {
	text := included.ReplaceAllStringFunc(readAll(path), func(line string) string {
		pattern := strings.Fields(line)[1]
		if !filepath.IsAbs(pattern) {
			pattern = filepath.Join(filepath.Dir(path), pattern)
		}
		return readAll(pattern)
	})
	text = continued.ReplaceAllString(comment.ReplaceAllString(text, ""), " ")
	set := make(settings)
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(line, "=")
		set[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	return set
}
