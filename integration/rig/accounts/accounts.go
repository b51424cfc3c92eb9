// Package accounts has the users and aliases that the real mail servers of all tests know, as SQL
// and as LDIF. It starts no server.
package accounts

import (
	"fmt"
	"strings"
)

const (
	// Domain is the domain of all accounts.
	Domain = "example.test"
	// Password is the password of each account.
	Password = "test-word"
	// Numbered is the number of the accounts user0, user1 and so on.
	Numbered = 1000
	// Full has no room for a message.
	Full = "full@" + Domain
	// Locked gets mail, but cannot log in.
	Locked = "locked@" + Domain
)

// User returns the address of a numbered account. After the last one, it begins again.
func User(number int) string { return fmt.Sprintf("user%d@%s", number%Numbered, Domain) }

// Alias returns the second address of an account.
func Alias(user string) string { return "alias-" + user }

// All returns the addresses of all accounts.
func All() []string {
	var all []string
	for _, name := range []string{"ann", "ben", "zoe", "check", "postmaster"} {
		all = append(all, name+"@"+Domain)
	}
	for number := range Numbered {
		all = append(all, User(number))
	}
	return append(all, Full, Locked)
}

// quota returns the bytes that a user may store.
func quota(user string) int {
	if user == Full {
		return 1
	}
	return 1 << 30
}

// SQL returns the statements that make the tables users and aliases, in PostgreSQL or SQLite.
func SQL() string {
	var users, aliases []string
	for _, user := range All() {
		users = append(users, fmt.Sprintf("('%s', '{PLAIN}%s', %d, %t)", user, Password, quota(user), user != Locked))
		aliases = append(aliases, fmt.Sprintf("('%s', '%s')", Alias(user), user))
	}
	return fmt.Sprintf(`CREATE TABLE users (email text PRIMARY KEY, password text, quota bigint, active boolean);
CREATE TABLE aliases (source text PRIMARY KEY, destination text);
INSERT INTO users VALUES %s;
INSERT INTO aliases VALUES %s;
`, strings.Join(users, ",\n"), strings.Join(aliases, ",\n"))
}

// The standard schemas have no attributes for a quota and a lock. roomNumber and employeeType hold them.
const entry = `dn: mail=%[1]s,o=mail
objectClass: inetOrgPerson
objectClass: inetLocalMailRecipient
cn: user
sn: user
mail: %[1]s
mailLocalAddress: %[2]s
userPassword: %[3]s
roomNumber: %[4]d
employeeType: %[5]s

`

// LDIF returns the entries of a directory with the suffix o=mail.
func LDIF() string {
	var text strings.Builder
	text.WriteString("dn: o=mail\nobjectClass: organization\no: mail\n\n")
	for _, user := range All() {
		state := "active"
		if user == Locked {
			state = "locked"
		}
		fmt.Fprintf(&text, entry, user, Alias(user), Password, quota(user), state)
	}
	return text.String()
}
