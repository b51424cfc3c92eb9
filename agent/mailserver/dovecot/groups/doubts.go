package groups

import (
	"errors"
	"slices"
	"strings"

	"roster/internal/diagnosis"
)

// A doubt is a gap that exists only if some account or client uses it, which the config does not show.
var (
	errLocks     = errors.New("keeps mail for locked accounts from reaching their node")
	errRenames   = errors.New("can rename users that the passdb does not rename, so an alias would miss its node")
	errNodeLogin = errors.New("would test the node that passes a login on, and not the client")
	errOtherUser = errors.New("opens mailboxes without asking for their node")
)

// doubts returns the first doubt that each rule finds.
func doubts(all map[string]settings, read queries) []error {
	return firstOfEach(all, judgeLocks, read.judgeRenames, read.judgeClientTests, judgeRemoteQuota, judgeWorkers)
}

// judgeLocks checks that the lookups of LMTP reach Roster's passdbs, also for a user who cannot log in.
func judgeLocks(set settings, view string) error {
	if view != "lmtp" {
		return nil
	}
	for _, db := range set.operators("passdb") {
		if key := db.locksBy(); key != "" && db.seesLookups() {
			return diagnosis.Errorf("the passdb %.60s of Dovecot %w; fix: remove its `%s`, or set `mechanisms_filter = plain login` in it (`mechanisms` in 2.3)",
				db.Name, errLocks, key)
		}
	}
	return nil
}

// locksBy returns the setting with which a passdb makes a lookup fail for good, or "".
func (db database) locksBy() string {
	set := db.Settings
	switch {
	case set.on("deny"):
		return "deny"
	case strings.HasSuffix(set["result_success"], "-fail"):
		return "result_success"
	case set["result_failure"] == "return", strings.HasSuffix(set["result_failure"], "-fail"):
		return "result_failure"
	}
	return ""
}

func (db database) seesLookups() bool {
	filter := slices.Concat(db.Settings.list("mechanisms"), db.Settings.list("mechanisms_filter"))
	passes := len(filter) == 0 || slices.Contains(filter, "none") || slices.Contains(filter, "lookup")
	return passes && !db.Settings.on("master")
}

// judgeRenames checks that the route and the guard see the same name. A route follows the passdbs,
// and the guard follows the userdbs.
func (read queries) judgeRenames(set settings, view string) error {
	if view != "lmtp" {
		return nil
	}
	for _, db := range set.operators("userdb") {
		if users := read.of(db, set); users.renames && !read.passdbsRename(set, users) {
			return diagnosis.Errorf("the userdb %.40s of Dovecot %w; fix: remove its field `user` and keep aliases in Postfix, "+
				"or return `user` from a passdb with the same condition", db.Name, errRenames)
		}
	}
	return nil
}

// passdbsRename reports whether a passdb finds all names of a userdb, and none finds them without renaming.
func (read queries) passdbsRename(set settings, users query) bool {
	findsAll := false
	for _, db := range set.operators("passdb") {
		passwords := read.of(db, set)
		if db.Settings.on("master") || db.Settings.on("deny") || !strings.Contains(passwords.condition, users.condition) {
			continue
		}
		if !passwords.renames {
			return false
		}
		if passwords.condition == users.condition && db.seesLookups() {
			findsAll = true
		}
	}
	return findsAll
}

// userdbRenames reports whether a name that no passdb finds may be the alias of a user in another group.
func (read queries) userdbRenames(set settings) bool {
	return slices.ContainsFunc(set.operators("userdb"), func(db database) bool { return read.of(db, set).renames })
}

// judgeClientTests finds tests of the connection itself. The user's node repeats them.
func (read queries) judgeClientTests(set settings, _ string) error {
	if set.on("auth_ssl_username_from_cert") {
		return diagnosis.Errorf("auth_ssl_username_from_cert %w; fix: remove it", errNodeLogin)
	}
	for _, db := range set.operators("passdb") {
		if field := read.of(db, set).clientTest; field != "" {
			return diagnosis.Errorf("the field %s of the passdb %.60s %w; fix: remove it, or use allow_nets", field, db.Name, errNodeLogin)
		}
	}
	return nil
}

// judgeWorkers finds services that open any user on the node where they run.
func judgeWorkers(set settings, _ string) error {
	switch {
	case set.on("imap_urlauth_host"):
		return diagnosis.Errorf("URLAUTH %w; fix: remove `imap_urlauth_host`", errOtherUser)
	case slices.Contains(set.list("mail_plugins"), "replication"):
		return diagnosis.Errorf("replication %w; fix: remove it from `mail_plugins`", errOtherUser)
	}
	return nil
}
