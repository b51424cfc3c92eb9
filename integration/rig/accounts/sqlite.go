package accounts

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// A user logs in with or without the domain. All mail belongs to nobody.
const dovecotQueries = `driver = sqlite
connect = DIR/users.db
password_query = SELECT password FROM users WHERE email = '%n@` + Domain + `' AND active
user_query = SELECT 'DIR/mail/%u' AS home, 'nobody' AS uid, 'nogroup' AS gid FROM users WHERE email = '%n@` + Domain + `'
iterate_query = SELECT substr(email, 1, instr(email, '@') - 1) AS user FROM users
`

// Postfix puts the mail of all users into one Maildir.
const postfixQuery = `dbpath = DIR/users.db
query = SELECT 'inbox/' FROM users WHERE email = '%s'
`

// WriteSQLite is for daemons outside the platform. It puts a database into a folder, with the queries
// dovecot-sql.conf.ext and postfix-users.cf. seenAs is the folder's path for the daemons.
func WriteSQLite(dir, seenAs string) error {
	cmd := exec.Command("sqlite3", "-bail", filepath.Join(dir, "users.db"))
	cmd.Stdin = strings.NewReader("PRAGMA synchronous = OFF; DROP TABLE IF EXISTS users; DROP TABLE IF EXISTS aliases;\n" + SQL())
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("make the user database: %w: %s", err, out)
	}
	write := func(name, text string) error {
		return os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "DIR", seenAs)), 0o644)
	}
	return errors.Join(write("dovecot-sql.conf.ext", dovecotQueries), write("postfix-users.cf", postfixQuery))
}
