package groups

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// This file keeps the test accounts apart from the other users of their groups, without a reload.
//
// Both data files have one line that all users look up first. It computes a suffix from the user's hash,
// and the next lookups add that to their key. If the test group has an account of the group 8b, the key is
// name-8b.split.test for that account, and name-8b.split for the others. The file "owned" then has no key
// name-8b. So a Dovecot that computes no suffix refuses the whole group, and never opens the account.

const (
	// testsDatabase is the name of the passdb and of the userdb that look that line up.
	testsDatabase = "roster-tests"
	splitSuffix   = ".split"
	testSuffix    = ".test"
)

// testsKey returns the key of that line. Each series has its own, since their variables differ.
func testsKey(series string) string { return "roster-name-tests-" + series }

// testsLines returns that line for each series. prefix is that of the fields for a userdb.
func testsLines(by v1.Grouping, tests usergroup.Tests, fields, prefix string) string {
	var text strings.Builder
	for _, series := range []string{series23, series24} {
		name, domain := suffixOf(series, by, tests), ""
		if by == v1.Grouping_GROUPING_BY_DOMAIN {
			name, domain = domain, name
		}
		fmt.Fprintf(&text, "%s:::::::%s%sroster_name=%s %[3]sroster_domain=%[5]s\n", testsKey(series), fields, prefix, name, domain)
	}
	return text.String()
}

// suffixOf returns the variables that compute the suffix of a user.
func suffixOf(series string, by v1.Grouping, tests usergroup.Tests) string {
	var text strings.Builder
	ifHashBegins := func(digits, suffix string) {
		short, long := "u", "user"
		if by == v1.Grouping_GROUPING_BY_DOMAIN {
			short, long = "d", "user|domain"
		}
		if series == series23 {
			fmt.Fprintf(&text, "%%{if;%%%dM%s;eq;%s;%s;}", len(digits), short, digits, suffix)
		} else {
			fmt.Fprintf(&text, "%%{%s|md5|hexlify(%d)|if('eq','%s','%s','')}", long, len(digits), digits, suffix)
		}
	}
	for home := range tests.Homes().Groups() {
		ifHashBegins(fmt.Sprintf("%02x", home), splitSuffix)
	}
	for _, hash := range tests.Hashes() {
		ifHashBegins(hash, testSuffix)
	}
	return text.String()
}

// suffixField returns the variable with the suffix that a passdb or a userdb has computed for a grouping.
func suffixField(series, kind, grouping string) string {
	if series == series23 {
		return fmt.Sprintf("%%{%s:roster_%s}", kind, grouping)
	}
	return fmt.Sprintf("%%{%s:roster_%s | default}", kind, grouping)
}

// part is a key in the data files, with the group of the users who look it up.
type part struct {
	key   string
	group int
}

// parts returns the keys that the users with some hash look up, if Dovecot computes the suffix.
func parts(by v1.Grouping, tests usergroup.Tests, group int) []part {
	plain := key(by, group)
	if !tests.Homes().Has(group) {
		return []part{{plain, group}}
	}
	return []part{{plain + splitSuffix, group}, {plain + splitSuffix + testSuffix, usergroup.Test}}
}

// separatesIn reports whether a chain of databases computes the suffix.
func separatesIn(chain []database) bool {
	return slices.ContainsFunc(chain, func(db database) bool { return db.Name == testsDatabase })
}

// includeSeparates reports whether the include should compute the suffix. The agent of 0.5.0 would stop a
// Dovecot that does. So the include of that release stays until a table asks for the test group, which is
// after the last chance to go back.
func (s *Server) includeSeparates() bool {
	text, err := os.ReadFile(s.cfg.Include)
	return err != nil || s.wantsTests.Load() || strings.Contains(string(text), testsDatabase)
}

// hasReadInclude reports whether a running Dovecot has been reloaded since the include last changed.
func (s *Server) hasReadInclude(in instance) bool {
	socket, noSocket := os.Stat(in.base + "/config") // a reload makes new sockets
	include, noInclude := os.Stat(s.cfg.Include)
	return noSocket == nil && noInclude == nil && !include.ModTime().After(socket.ModTime())
}
