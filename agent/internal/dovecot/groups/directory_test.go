package groups

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// The passdbs below do not find the locked account. The denied one is in a list of denied users.
const locked, denied, full, alias = "locked@example.org", "denied@example.org", "full@example.org", "annie@example.org"

// accounts has the user for each name.
var accounts = map[string]string{ann: ann, alias: ann, locked: locked, denied: denied, full: full}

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

// inSQL stores the accounts, and returns the config of their databases.
func inSQL(n *node) string {
	n.needs("sqlite3", "sqlite")
	script := "CREATE TABLE users(name, user, active);"
	for name, user := range accounts {
		script += fmt.Sprintf("INSERT INTO users VALUES('%s', '%s', %t);", name, user, name != locked)
	}
	must(n.t, exec.Command("sqlite3", n.dir+"/users.db", script).Run())
	users := " FROM users WHERE name = '%{user}'"
	passwords := "SELECT user, '{PLAIN}pw' AS password" + users + " AND active"
	users = "SELECT user" + users
	n.put("sql", "driver = sqlite\nconnect = DIR/users.db\npassword_query = "+passwords+"\nuser_query = "+users+"\n")
	return pick("", "sql_driver = sqlite\nsqlite_path = DIR/users.db\nsqlite_journal_mode = delete\n") +
		db("passdb", "sql", pick("driver = sql;args = DIR/sql", "query = "+passwords)+goOn) +
		db("userdb", "sql", pick("driver = sql;args = DIR/sql", "query = "+users)+goOn)
}

// inLDAP is like inSQL. Dovecot tests a password by binding with it.
func inLDAP(n *node) string {
	n.needs("slapd", "ldap")
	entries := "dn: o=mail\nobjectClass: organization\no: mail\n\n"
	for name, user := range accounts {
		entries += fmt.Sprintf("dn: cn=%s,o=mail\nobjectClass: person\ncn: %[1]s\nsn: %s\ndescription: %t\nuserPassword: pw\n\n", name, user, name != locked)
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
	const users, passwords, fields = "(cn=%{user})", "(&(cn=%{user})(description=true))", ";fields {;user = %{ldap:sn};}"
	n.put("ldap", strings.Join([]string{
		"uris = ldap://" + address, "base = o=mail", "auth_bind = yes", "pass_filter = " + passwords, "user_filter = " + users,
		"pass_attrs = sn=user", "user_attrs = sn=user\n",
	}, "\n"))
	return pick("", "ldap_uris = ldap://"+address+"\nldap_base = o=mail\n") +
		db("passdb", "ldap", pick("driver = ldap;args = DIR/ldap", "bind = yes;filter = "+passwords+fields)+goOn) +
		db("userdb", "ldap", pick("driver = ldap;args = DIR/ldap", "filter = "+users+fields)+goOn)
}
