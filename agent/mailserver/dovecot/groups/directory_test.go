package groups

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const locked, alias = "locked@example.org", "annie@example.org"

// accounts has the user for each name.
var accounts = map[string]string{ann: ann, alias: ann, locked: locked}

func deniesLogins() string {
	return ";deny = yes;" + pick("mechanisms", "mechanisms_filter") + " = plain login"
}

// needs skips a test without a program or a module of Dovecot.
func (n *node) needs(program, module string) {
	found, _ := filepath.Glob("/usr/lib/dovecot/modules/auth/*" + module + ".so")
	if _, err := exec.LookPath(program); err != nil || len(found) == 0 {
		n.t.Skipf("%s or dovecot-%s is not installed; run make setup", program, module)
	}
}

// inSQL stores the accounts, and returns the config of their databases. The userdb renames the alias.
// Without findsAll, the passdb finds only Ann herself.
func inSQL(n *node, findsAll bool) string {
	n.needs("sqlite3", "sqlite")
	script := "CREATE TABLE users(name, user, active);"
	for name, user := range accounts {
		script += fmt.Sprintf("INSERT INTO users VALUES('%s', '%s', %t);", name, user, name == ann)
	}
	must(n.t, exec.Command("sqlite3", n.dir+"/users.db", script).Run())
	users := " FROM users WHERE name = '%{user}'"
	passwords := "SELECT user, '{PLAIN}pw' AS password" + users
	if !findsAll {
		passwords += " AND active"
	}
	users = "SELECT user" + users
	n.put("sql", "driver = sqlite\nconnect = DIR/users.db\npassword_query = "+passwords+"\nuser_query = "+users+"\n")
	return pick("", "sql_driver = sqlite\nsqlite_path = DIR/users.db\nsqlite_journal_mode = delete\n") +
		db("passdb", "sql", pick("driver = sql;args = DIR/sql", "query = "+passwords)+goOn) +
		db("userdb", "sql", pick("driver = sql;args = DIR/sql", "query = "+users)+goOn)
}

// inLDAP is like inSQL. Dovecot tests a password by binding with it.
func inLDAP(n *node, findsAll bool) string {
	n.needs("slapd", "ldap")
	entries := "dn: o=mail\nobjectClass: organization\no: mail\n\n"
	for name, user := range accounts {
		entries += fmt.Sprintf("dn: cn=%s,o=mail\nobjectClass: person\ncn: %[1]s\nsn: %s\ndescription: %t\nuserPassword: pw\n\n", name, user, name == ann)
	}
	n.put("entries", entries)
	n.put("slapd.conf", "include /etc/ldap/schema/core.schema\ndatabase ldif\nsuffix o=mail\ndirectory DIR/entries.d\n")
	must(n.t, os.Mkdir(n.dir+"/entries.d", 0o755))
	must(n.t, exec.Command("slapadd", "-f", n.dir+"/slapd.conf", "-l", n.dir+"/entries").Run())
	address := n.ip + ":1389"
	n.spawn(exec.Command("slapd", "-d", "0", "-f", n.dir+"/slapd.conf", "-h", "ldap://"+address))
	eventually(n.t, "slapd listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	const users, fields = "(cn=%{user})", ";fields {;user = %{ldap:sn};}"
	passwords := users
	if !findsAll {
		passwords = "(&" + users + "(description=true))"
	}
	n.put("ldap", strings.Join([]string{
		"uris = ldap://" + address, "base = o=mail", "auth_bind = yes", "pass_filter = " + passwords, "user_filter = " + users,
		"pass_attrs = sn=user", "user_attrs = sn=user\n",
	}, "\n"))
	return pick("", "ldap_uris = ldap://"+address+"\nldap_base = o=mail\n") +
		db("passdb", "ldap", pick("driver = ldap;args = DIR/ldap", "bind = yes;filter = "+passwords+fields)+goOn) +
		db("userdb", "ldap", pick("driver = ldap;args = DIR/ldap", "filter = "+users+fields)+goOn)
}

// inFile is like inSQL.
func inFile(n *node, findsAll bool) string {
	const line = "%s:{PLAIN}pw::::::user=%s userdb_user=%[2]s\n"
	n.put("names", fmt.Sprintf(line, ann, ann)+fmt.Sprintf(line, alias, ann))
	users := db("userdb", "names", "FILE/names"+goOn)
	if findsAll {
		return db("passdb", "names", "FILE/names"+goOn) + users
	}
	return passdb() + users
}
